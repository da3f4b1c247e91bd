/** A dual-stack Service has one slice per IP family, and both route to the same pods. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { startPublishTarget } from "../../../test/samples/publishTargets";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { FakeApiServer } from "../../../test/samples/apiServer";
import { sampleLeaderRole, samplePeerState } from "../../../test/samples/raft";
import { createFakeRaftTopology } from "../../../test/samples/topology";
import { silentLog } from "../../runtime/log";
import { createDurableRaftState, createInitialRaftState, computeElectionTuning } from "../../raft/core";
import type { RaftState } from "../../raft/core/types";
import { createEndpointPublisher, type EndpointPublisher } from ".";
import { buildEndpointSlice } from "./endpointSlice";
import { DualStackAddressCache } from "./dualStack";
import type { EndpointPublishTarget } from "./target";

const TERM = 3;
const self = { instance: "shop-0", pod: "shop-0-0", ip: "10.0.0.1" };
const context = { cluster: "shop", namespace: "retail", podIp: self.ip };

test.each([
  ["primary.second", "shop-primary.second", "shop-primary"],
  ["replicas.second", "shop-replicas.second", "shop-replicas"],
  ["eu.second", "shop-eu.second", "shop-eu"],
])("%s is the slice %s of Service %s", (service, name, of) => {
  const slice = (ips: string[]) => {
    const endpoints = ips.map((ip) => ({ ...self, ip }));
    return buildEndpointSlice({ service, term: TERM, leader: "shop-0.a", endpoints }, context, undefined);
  };
  const metadata = { name, labels: { "kubernetes.io/service-name": of } };
  expect(slice(["fd00::1"])).toMatchObject({ metadata, addressType: "IPv6" });
  // A slice's family is immutable, so it must be right even without endpoints.
  expect(slice([])).toMatchObject({ metadata, addressType: "IPv6" });
});

test("a pod whose addresses cannot be read delays the others for only one request", async () => {
  let now = 0;
  const requestedPods: string[] = [];
  const addresses = new DualStackAddressCache(
    async ({ pod }) => {
      requestedPods.push(pod);
      if (pod === "shop-1-0" && now < 1_000) throw new Error("not yet");
      return pod === "shop-2-0" ? undefined : `fd00::${pod.at(5)}`;
    },
    () => now,
  );
  const of = (...numbers: number[]) =>
    addresses
      .translateEndpoints(
        numbers.map((n) => ({ instance: `shop-${n}`, pod: `shop-${n}-0`, ip: `10.0.0.${n}` })),
      )
      ?.map(({ ip }) => ip);
  expect(of(0, 1, 2)).toBeUndefined();
  await vi.waitFor(() => expect(of(0, 1, 2)).toEqual(["fd00::0"]));
  now = 1_001;
  of(0, 1, 2);
  await vi.waitFor(() => expect(of(0, 1, 2)).toEqual(["fd00::0", "fd00::1"]));
  expect(requestedPods).toEqual(["shop-0-0", "shop-1-0", "shop-2-0", "shop-1-0"]);
});

let api: FakeApiServer;
let target: EndpointPublishTarget;
let publisher: EndpointPublisher | undefined;

beforeEach(async () => {
  ({ api, target } = await startPublishTarget(1_000));
});
afterEach(() => publisher?.close());

const getAddresses = (slice: string): string[] | undefined =>
  api.slices.get(slice)?.endpoints.flatMap(({ addresses }) => addresses);

test("a new leader publishes both primary slices and empties both when its pod terminates", async () => {
  api.podIPs = { "shop-0-0": ["10.0.0.1", "fd00::1"], "shop-1-0": ["10.0.0.2", "fd00::2"] };
  const tuning = computeElectionTuning({ heartbeatMs: 150, electionTimeoutMs: 1000 }, true);
  const other = samplePeerState("shop-1.b", {
    lastReplyAt: performance.now() + 60_000,
    receivingTerm: TERM,
    health: { serving: true, lagMs: 0, address: "10.0.0.2", node: "node-b" },
  });
  const state: RaftState = {
    ...createInitialRaftState({ ...createDurableRaftState("shop-0.a"), term: TERM }, tuning),
    role: sampleLeaderRole({ phase: "open", leaseUntil: Infinity, peers: { [other.id]: other } }),
  };
  const members = ["shop-0", "shop-1"].map((name) => ({ name, role: "voter" }));
  const intent = {
    members,
    maxLagMs: 10_000,
    usePrimary: "fallback",
    bothFamilies: true,
  } as unknown as ClusterIntent;
  const now = (): number => performance.now();
  publisher = createEndpointPublisher({
    self,
    target,
    log: silentLog,
    now,
    intent: () => intent,
    topology: createFakeRaftTopology(() => state, { now }),
    publishViaPeer: async () => ({ result: "unreachable", reason: "none" }),
  });
  api.overwriteSlice("shop-primary", 2, "10.0.0.9");
  api.overwriteSlice("shop-primary.second", 2, "fd00::9");
  const follow = setInterval(() => publisher?.onMemberChange(), 50);
  publisher.publishPrimary(TERM);
  await vi.waitFor(
    () => {
      expect(getAddresses("shop-primary")).toEqual(["10.0.0.1"]);
      expect(getAddresses("shop-primary.second")).toEqual(["fd00::1"]);
      expect(getAddresses("shop-replicas.second")).toEqual(["fd00::2"]);
    },
    { timeout: 10_000 },
  );
  expect(api.slices.get("shop-replicas.second")?.endpoints).toMatchObject([{ nodeName: "node-b" }]);
  clearInterval(follow);
  await publisher.withdraw();
  expect([getAddresses("shop-primary"), getAddresses("shop-primary.second")]).toEqual([[], []]);
});
