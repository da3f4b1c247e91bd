import { describe, expect, test } from "vitest";
import type { ClusterIntent, DesiredMember } from "../../../api/wire/intent";
import { sampleLeaderState, samplePeerState as samplePeer } from "../../../test/samples/raft";
import type { PeerProgress } from "../../raft/core/types";
import { listRaftReaders } from "../../raft/loop/readers";
import type { ReadEndpointCandidate } from "../../topology/member";
import {
  selectDrainingEndpoints,
  selectPoolEndpoints,
  selectPrimaryEndpoints,
  selectReplicaEndpoints,
  type ReplicaEndpointsInput,
} from "./selectEndpoints";
import { buildEndpointSlice } from "./endpointSlice";

const TERM = 3;
const peer = (id: string, change: Partial<PeerProgress["health"]> = {}, lastReplyAt = 1000): PeerProgress =>
  samplePeer(id, {
    lastReplyAt,
    receivingTerm: TERM,
    health: { serving: true, lagMs: 0, address: "10.0.0.9", ...change },
  });

const self = { instance: "shop-0", pod: "shop-0-0", ip: "10.0.0.1" };
const buildReaders = (peers: readonly PeerProgress[], term = TERM): readonly ReadEndpointCandidate[] =>
  listRaftReaders(
    sampleLeaderState(
      { peers: Object.fromEntries(peers.map((one) => [one.id, one])) },
      { durable: { term } },
    ),
    1000,
  );

describe("the replicas Service", () => {
  type Case = Partial<ReplicaEndpointsInput> & { name: string; peers: PeerProgress[]; expected: string[] };
  const cases: Case[] = [
    {
      name: "excludes an instance that is being removed",
      peers: [peer("shop-1.b"), peer("shop-2.c")],
      desiredInstances: ["shop-0", "shop-1"],
      expected: ["shop-1"],
    },
    {
      name: "includes all healthy replicas",
      peers: [peer("shop-2.c"), peer("shop-1.b")],
      expected: ["shop-1", "shop-2"],
    },
    {
      name: "excludes a replica above the lag limit",
      peers: [peer("shop-1.b", { lagMs: 10_001 }), peer("shop-2.c", { lagMs: 10_000 })],
      expected: ["shop-2"],
    },
    {
      name: "is empty if all replicas are stale and the primary may not be used",
      peers: [peer("shop-1.b", { lagMs: 10_001 })],
      usePrimary: "never",
      expected: [],
    },
    {
      name: "excludes a replica with unknown lag",
      peers: [peer("shop-1.b", { lagMs: Infinity })],
      usePrimary: "never",
      expected: [],
    },
    {
      name: "excludes a replica that is not serving (I9)",
      peers: [peer("shop-1.b", { serving: false })],
      usePrimary: "never",
      expected: [],
    },
    {
      name: "excludes an unresponsive replica",
      peers: [peer("shop-1.b", {}, -1500)],
      usePrimary: "never",
      expected: [],
    },
    {
      name: "excludes a replica without an address",
      peers: [peer("shop-1.b", { address: "" })],
      usePrimary: "never",
      expected: [],
    },
    {
      name: "does not fall back to the primary while a replica is serving",
      peers: [peer("shop-1.b")],
      usePrimary: "fallback",
      expected: ["shop-1"],
    },
    {
      name: "falls back to the primary if no replica is serving",
      peers: [],
      usePrimary: "fallback",
      expected: ["shop-0"],
    },
    {
      name: "includes the primary with usePrimary: always",
      peers: [peer("shop-1.b")],
      usePrimary: "always",
      expected: ["shop-0", "shop-1"],
    },
  ];
  test.each(cases)("$name", ({ peers, usePrimary = "fallback", desiredInstances, expected }) => {
    const input = { readers: buildReaders(peers), self, maxLagMs: 10_000, usePrimary };
    expect(selectReplicaEndpoints({ ...input, desiredInstances }).map(({ instance }) => instance)).toEqual(
      expected,
    );
  });
});

describe("a read replica pool's Service", () => {
  const cases: {
    name: string;
    members: DesiredMember[];
    peers: PeerProgress[];
    expected: Record<string, string[]>;
  }[] = [
    {
      name: "falls back to the replicas Service only if all of the pool's members are stale",
      members: [
        { name: "shop-0", role: "voter" },
        { name: "shop-eu-0", role: "learner", pool: "eu" },
        { name: "shop-us-0", role: "learner", pool: "us" },
      ],
      peers: [peer("shop-1.b"), peer("shop-eu-0.x"), peer("shop-us-0.y", { lagMs: 10_001 })],
      expected: { eu: ["shop-eu-0"], us: ["shop-0"] },
    },
    {
      name: "excludes a stale member if the pool has a fresh one",
      members: ["shop-eu-0", "shop-eu-1"].map((name) => ({ name, role: "learner", pool: "eu" })),
      peers: [peer("shop-eu-0.x", { lagMs: 10_001 }), peer("shop-eu-1.y", { lagMs: 10_000 })],
      expected: { eu: ["shop-eu-1"] },
    },
    {
      name: "includes a delayed replica as long as it replicates from this leader",
      members: [{ name: "shop-old-0", role: "learner", pool: "old", delayMs: 3_600_000 }],
      peers: [peer("shop-old-0.x", { serving: false, lagMs: 3_600_000 })],
      expected: { old: ["shop-old-0"] },
    },
    {
      name: "replaces an unresponsive member, unless it is delayed",
      members: [
        { name: "shop-eu-0", role: "learner", pool: "eu" },
        { name: "shop-old-0", role: "learner", pool: "old", delayMs: 3_600_000 },
      ],
      peers: [peer("shop-eu-0.x", {}, -1500), peer("shop-old-0.x", {}, -1500)],
      expected: { eu: ["shop-0"], old: [] },
    },
  ];
  test.each(cases)("$name", ({ members, peers, expected }) => {
    const poolsIn = (term: number) =>
      selectPoolEndpoints({
        readers: buildReaders(peers, term),
        members,
        maxLagMs: 10_000,
        fallback: [self],
      });
    const named = [...poolsIn(TERM)].map(([pool, list]) => [pool, list.map((one) => one.instance)]);
    expect(Object.fromEntries(named)).toEqual(expected);
    const elsewhere = poolsIn(TERM + 1);
    if (members.some(({ delayMs }) => delayMs)) expect(elsewhere.get("old")).toEqual([]);
  });
});

const replica = { instance: "shop-1", pod: "shop-1-0", ip: "10.0.0.2", node: "node-b" };
test.each([
  { name: "has left the ready endpoints", drains: true },
  { name: "is still ready", ready: [replica], drains: false },
  { name: "was never an endpoint", previous: [], drains: false },
  { name: "no longer responds", responding: [], drains: false },
  { name: "has a new address", responding: [{ ...replica, ip: "10.0.0.7" }], drains: false },
  { name: "lost its address to a ready member", ready: [{ ...replica, instance: "shop-2" }], drains: false },
])(
  "a replica that $name is a draining endpoint: $drains",
  ({ previous = [replica], ready = [], responding = [replica], drains }) => {
    expect(selectDrainingEndpoints(previous, ready, responding)).toEqual(drains ? [replica] : []);
  },
);

test("a pool's slice has the name of its Service", () => {
  const request = { service: "reports", term: TERM, leader: "shop-0.a", endpoints: [] };
  const context = { cluster: "shop", namespace: "retail", podIp: "10.0.0.1" };
  const slice = buildEndpointSlice(request, context, undefined);
  expect(slice).toMatchObject({
    metadata: { name: "shop-reports", labels: { "kubernetes.io/service-name": "shop-reports" } },
  });
});

test.each([
  [undefined, ["shop-0"]],
  ["one", ["shop-0"]],
  ["all", ["shop-0", "shop-1"]],
])(
  "with writers: %s, the primary Service excludes lagging, read-only and removed members",
  (writers, expected) => {
    const reader = {
      serving: true,
      isReplicating: true,
      acceptsWrites: true,
      lagMs: 0,
      ip: "10.0.0.9",
      node: "node-b",
    };
    const readers = [{}, { lagMs: 2_000 }, { acceptsWrites: false }, {}].map((more, at) => ({
      ...reader,
      instance: `shop-${at + 1}`,
      ...more,
    }));
    const members = [0, 1, 2, 3].map((at) => ({ name: `shop-${at}` }));
    const found = selectPrimaryEndpoints(
      self,
      { writers, members, maxLagMs: 1_000 } as ClusterIntent,
      () => readers,
    );
    expect(found.map(({ instance }) => instance)).toEqual(expected);
    expect(found.at(-1)?.node).toBe(writers === "all" ? "node-b" : undefined);
  },
);
