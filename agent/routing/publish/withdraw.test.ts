/** How a leader withdraws from its Services, and how it reports that it cannot publish them. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createFakePublishTarget } from "../../../test/samples/publishTargets";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { PublishEndpointsRequest } from "../../../api/wire/publish";
import { sampleLeaderState, samplePeerState, MEMBER_A, MEMBER_B } from "../../../test/samples/raft";
import { createFakeRaftTopology } from "../../../test/samples/topology";
import { silentLog } from "../../runtime/log";
import type { StoredEndpointSlice } from "./conditionalWrite";
import { createEndpointPublisher, type EndpointPublisher } from "./publisher";

const self = { instance: "x-0", pod: "x-0-0", ip: "10.0.0.1" };
const WAIT_OPTIONS = { timeout: 10_000 };

let stored: Map<string, StoredEndpointSlice>;
let writeError: string | undefined;
let publisher: EndpointPublisher;
const state = sampleLeaderState({
  peers: { [MEMBER_A]: samplePeerState(MEMBER_A), [MEMBER_B]: samplePeerState(MEMBER_B) },
});
const { term } = state.durable;

beforeEach(() => {
  [stored, writeError] = [new Map(), undefined];
  let version = 0;
  const target = createFakePublishTarget({
    read: (service) => Promise.resolve(stored.get(service)),
    write(request: PublishEndpointsRequest, before) {
      if (writeError !== undefined) return Promise.reject(new Error(writeError));
      if (stored.get(request.service)?.version !== before) return Promise.resolve("conflict" as const);
      const ips = request.endpoints.map(({ ip }) => ip);
      version += 1;
      const slice = { term: request.term, clusterId: request.clusterId, version: String(version), ips };
      stored.set(request.service, slice);
      return Promise.resolve(slice);
    },
  });
  const now = (): number => performance.now();
  publisher = createEndpointPublisher({
    self,
    target,
    log: silentLog,
    refreshIntervalMs: 60_000,
    now,
    topology: createFakeRaftTopology(() => state, { now }),
    intent: () => ({ members: [{ name: "x-0", role: "voter" }] }) as unknown as ClusterIntent,
    publishViaPeer: () => Promise.reject(new Error("not expected")),
  });
});
afterEach(() => publisher.close());

const getIps = (service: string): readonly string[] | undefined => stored.get(service)?.ips;
const published = (): Promise<void> =>
  vi.waitFor(() => expect(getIps("primary")).toEqual([self.ip]), WAIT_OPTIONS);

test("a leader that terminates without a replacement empties its slices and keeps their term", async () => {
  publisher.publishPrimary(term);
  await published();
  await vi.waitFor(() => expect(publisher.getPublishError()).toBeUndefined(), WAIT_OPTIONS);
  stored.set("replicas", { term, version: "80", ips: [self.ip] });
  await publisher.withdraw();
  expect(stored.get("primary")).toMatchObject({ term, ips: [] });
  expect(stored.get("replicas")).toMatchObject({ term, ips: [] });
});

test("withdrawing leaves slices that list other members unchanged", async () => {
  publisher.publishPrimary(term);
  await published();
  stored.set("primary", { term: term + 1, version: "90", ips: ["10.0.0.2"] });
  stored.set("replicas", { term, version: "91", ips: [self.ip, "10.0.0.3"] });
  await publisher.withdraw();
  expect(getIps("primary")).toEqual(["10.0.0.2"]);
  expect(getIps("replicas")).toEqual([self.ip, "10.0.0.3"]);
});

test("a member that was never the leader withdraws nothing", async () => {
  stored.set("replicas", { term, version: "91", ips: [self.ip] });
  await publisher.withdraw();
  expect(getIps("replicas")).toEqual([self.ip]);
});

test("an unavailable API server does not block pod termination", async () => {
  publisher.publishPrimary(term);
  await published();
  writeError = "no answer";
  await publisher.withdraw();
  expect(getIps("primary")).toEqual([self.ip]);
});

test("a leader reports the API server's error until its slice is published", async () => {
  writeError = "403: endpoint address 10.0.0.1 is not allowed";
  publisher.publishPrimary(term);
  await vi.waitFor(() => expect(publisher.getPublishError()).toBe(writeError), WAIT_OPTIONS);
  writeError = undefined;
  await published();
  await vi.waitFor(() => expect(publisher.getPublishError()).toBeUndefined(), WAIT_OPTIONS);
});
