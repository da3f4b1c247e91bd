/** An EndpointSlice with the cluster's name but another owner is never overwritten, and is reported once. */
import { afterEach, expect, test, vi } from "vitest";
import { createFakePublishTarget } from "../../../test/samples/publishTargets";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { PublishEndpointsRequest } from "../../../api/wire/publish";
import { sampleLeaderState } from "../../../test/samples/raft";
import { createFakeRaftTopology } from "../../../test/samples/topology";
import { silentLog, type AgentLogger } from "../../runtime/log";
import type { KubernetesEventText } from "../../topology/dependencies";
import type { StoredEndpointSlice } from "./conditionalWrite";
import { createEndpointPublisher } from "./publisher";
import { buildEndpointSlice, parseEndpointSlice } from "./endpointSlice";

const self = { instance: "shop-0", pod: "shop-0-0", ip: "10.0.0.1" };
const request: PublishEndpointsRequest = {
  service: "primary",
  term: 3,
  leader: "shop-0.a",
  endpoints: [self],
};
const context = { cluster: "shop", namespace: "retail", podIp: self.ip };
const WAIT_OPTIONS = { timeout: 10_000 };

const findConflict = (metadata: object): string | undefined =>
  parseEndpointSlice({ metadata: { name: "shop-primary", resourceVersion: "1", ...metadata } }, "shop")
    .ownershipConflict;
const cluster = (name: string) => ({ "porpoise.dev/cluster": name });
const owned = (name: string) => [{ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", name, uid: "u" }];

test("a slice written by one of the cluster's agents belongs to the cluster, whatever its cluster ID", () => {
  for (const clusterId of [undefined, "before", "after"])
    expect(
      parseEndpointSlice(buildEndpointSlice({ ...request, clusterId }, context, "1"), "shop")
        .ownershipConflict,
    ).toBeUndefined();
});

test.each([
  { name: "labelled manually for adoption", metadata: { labels: cluster("shop") } },
  {
    name: "no cluster label, but a term annotation",
    metadata: { annotations: { "porpoise.dev/term": "2" } },
  },
  {
    name: "no cluster label, but the managed-by label",
    metadata: { labels: { "endpointslice.kubernetes.io/managed-by": "porpoise-agent" } },
  },
  { name: "no cluster label, but an owner reference", metadata: { ownerReferences: owned("shop") } },
])("adopts a slice with any ownership marker: $name", ({ metadata }) => {
  expect(findConflict(metadata)).toBeUndefined();
});

test.each([
  {
    name: "created manually",
    metadata: { labels: { "kubernetes.io/service-name": "shop-primary" } },
    expectedMessage:
      /^EndpointSlice shop-primary is not managed by Porpoise \(it has no label porpoise.dev\/cluster: shop\) and was not modified.* Delete it/,
  },
  {
    name: "owned by a cluster that has a pool of this name",
    metadata: { labels: cluster("sho"), annotations: { "porpoise.dev/term": "2" } },
    expectedMessage:
      /belongs to cluster sho and was not modified.* Use a different name for one of the two clusters/,
  },
  {
    name: "has another owner reference",
    metadata: { ownerReferences: owned("other") },
    expectedMessage: /is not managed by Porpoise/,
  },
])("reports an ownership conflict for a slice: $name", ({ metadata, expectedMessage }) => {
  expect(findConflict(metadata)).toMatch(expectedMessage);
});

afterEach(() => void vi.useRealTimers());

test("leaves a foreign slice unchanged, reports it once and publishes as soon as it is deleted", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  let stored: StoredEndpointSlice | undefined = {
    term: 0,
    version: "1",
    ips: ["10.9.9.9"],
    ownershipConflict: "not ours",
  };
  const written: PublishEndpointsRequest[] = [];
  const events: KubernetesEventText[] = [];
  const logged: object[] = [];
  const target = createFakePublishTarget({
    read: (service) => Promise.resolve(service === "primary" ? stored : undefined),
    write(request) {
      written.push(request);
      return Promise.resolve((stored = { term: request.term, version: "2", ips: [self.ip] }));
    },
  });
  target.recordEvent = (event) => Promise.resolve(void events.push(event));
  const log: AgentLogger = { ...silentLog, warn: (fields) => void logged.push(fields) };
  const state = sampleLeaderState();
  const publisher = createEndpointPublisher({
    self,
    target,
    log,
    now: () => 0,
    refreshIntervalMs: 1_000,
    topology: createFakeRaftTopology(() => state, { now: () => 0 }),
    intent: () => ({ members: [{ name: "shop-1", role: "voter" }] }) as unknown as ClusterIntent,
    publishViaPeer: () => Promise.reject(new Error("nobody else may write it either")),
  });
  publisher.onMemberChange();
  publisher.publishPrimary(state.durable.term);
  await vi.waitFor(() => expect(logged).toEqual([{ term: 7, reason: "not ours" }]), WAIT_OPTIONS);
  await vi.advanceTimersByTimeAsync(1_000);
  await vi.waitFor(() => expect(logged).toHaveLength(2), WAIT_OPTIONS);
  expect(events).toEqual([{ type: "Warning", reason: "Refused", message: "not ours" }]);
  expect(written).toEqual([]);
  stored = undefined;
  await vi.advanceTimersByTimeAsync(1_000);
  await vi.waitFor(() => expect(written).toMatchObject([{ service: "primary", term: 7 }]), WAIT_OPTIONS);
  publisher.close();
});
