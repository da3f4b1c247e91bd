import { describe, expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import {
  determineRejoinOutcome,
  findWritablePrimary,
  findClusterHealthProblem,
  type InstancePodSnapshot,
  type ClusterStateSnapshot,
} from "./snapshot";

const member = (ordinal: number, over: Partial<MemberStatus> = {}): MemberStatus => ({
  name: `shop-${ordinal}`,
  memberId: `shop-${ordinal}#1`,
  agentVersion: "0.1.0",
  generation: 1,
  role: ordinal === 0 ? "primary" : "replica",
  term: 3,
  configuration: { term: 3, version: 1, voters: ["a", "b", "c"], witnesses: [], k: 1 },
  ready: true,
  phase: "serves",
  mysqld: "running",
  errant: "",
  ...over,
});

const pod = (ordinal: number, over: Partial<InstancePodSnapshot> = {}): InstancePodSnapshot => ({
  name: `shop-${ordinal}-0`,
  instance: `shop-${ordinal}`,
  uid: `u${ordinal}`,
  ip: `10.244.${ordinal}.2`,
  node: `node${ordinal}`,
  ready: true,
  deleting: false,
  ...over,
});

const cluster = (status: object): MySQLCluster =>
  ({
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLCluster",
    metadata: { name: "shop", namespace: "default", generation: 2 },
    status: { observedGeneration: 2, phase: "Ready", primary: "shop-0", term: 3, ...status },
  }) as MySQLCluster;

const members = (...all: MemberStatus[]) => new Map(all.map((one) => [one.name, one]));

const healthy: ClusterStateSnapshot = {
  cluster: cluster({}),
  pods: [pod(0), pod(1), pod(2)],
  members: members(member(0), member(1), member(2)),
  primary: { term: 3, addresses: ["10.244.0.2"] },
  replicas: { term: 3, addresses: ["10.244.2.2", "10.244.1.2"] },
};

test("finds no problem in a healthy cluster", () =>
  expect(findClusterHealthProblem(healthy, 3)).toBeUndefined());

describe("findClusterHealthProblem reports", () => {
  const cases: { expectedMessage: string; snapshot: Partial<ClusterStateSnapshot> }[] = [
    { expectedMessage: "2 of 3 pods exist", snapshot: { pods: [pod(0), pod(1)] } },
    {
      expectedMessage: "pod shop-1-0 is not Ready",
      snapshot: { pods: [pod(0), pod(1, { ready: false }), pod(2)] },
    },
    {
      expectedMessage: "pod shop-1-0 is being deleted",
      snapshot: { pods: [pod(0), pod(1, { deleting: true }), pod(2)] },
    },
    {
      expectedMessage: "the agent of shop-2 is not responding",
      snapshot: { members: members(member(0), member(1)) },
    },
    {
      expectedMessage: "2 members report the primary role",
      snapshot: { members: members(member(0), member(1, { role: "primary" }), member(2)) },
    },
    {
      expectedMessage: "shop-2 is in term 4, the primary in 3",
      snapshot: { members: members(member(0), member(1), member(2, { term: 4 })) },
    },
    {
      expectedMessage: "shop-2: rewinding",
      snapshot: { members: members(member(0), member(1), member(2, { ready: false, phase: "rewinding" })) },
    },
    {
      expectedMessage: "2 of 3 instances vote",
      snapshot: {
        members: members(
          member(0, { configuration: { term: 3, version: 1, voters: ["a", "b"], witnesses: [], k: 1 } }),
          member(1),
          member(2),
        ),
      },
    },
    {
      expectedMessage: "shop-1 has errant transactions x:1",
      snapshot: { members: members(member(0), member(1, { errant: "x:1" }), member(2)) },
    },
    {
      expectedMessage: "the primary Service routes to [], expected [10.244.0.2]",
      snapshot: { primary: { addresses: [] } },
    },
    {
      expectedMessage: "the replicas Service routes to [10.244.1.2], expected [10.244.1.2,10.244.2.2]",
      snapshot: { replicas: { addresses: ["10.244.1.2"] } },
    },
    { expectedMessage: "the MySQLCluster has no status yet", snapshot: { cluster: undefined } },
    {
      expectedMessage: "the status describes an older generation",
      snapshot: { cluster: cluster({ observedGeneration: 1 }) },
    },
    { expectedMessage: "the phase is Degraded", snapshot: { cluster: cluster({ phase: "Degraded" }) } },
    {
      expectedMessage: "the status names shop-1 as primary, not shop-0",
      snapshot: { cluster: cluster({ primary: "shop-1" }) },
    },
    { expectedMessage: "the status names term 2, not 3", snapshot: { cluster: cluster({ term: 2 }) } },
  ];
  test.each(cases)("$expectedMessage", ({ expectedMessage, snapshot }) =>
    expect(findClusterHealthProblem({ ...healthy, ...snapshot }, 3)).toBe(expectedMessage),
  );
});

test("the replicas Service of a single-instance cluster may be empty or route to the primary", () => {
  const configuration = { term: 3, version: 1, voters: ["a"], witnesses: [], k: 1 };
  const alone = (addresses: readonly string[]) =>
    findClusterHealthProblem(
      {
        ...healthy,
        pods: [pod(0)],
        members: members(member(0, { configuration })),
        replicas: { term: 3, addresses },
      },
      1,
    );
  expect([alone([]), alone(["10.244.0.2"])]).toEqual([undefined, undefined]);
  expect(alone(["10.244.1.2"])).toBe("the replicas Service routes to [10.244.1.2], expected []");
});

test("findWritablePrimary picks the ready primary with the highest term", () => {
  const view = { members: members(member(0), member(1, { role: "primary", term: 4 })) };
  expect(findWritablePrimary(view)?.name).toBe("shop-1");
  expect(findWritablePrimary({ members: members(member(0, { ready: false })) })).toBeUndefined();
});

describe("determineRejoinOutcome", () => {
  const since = Date.parse("2026-01-01T00:00:05Z");
  const uuid = "6f691e90-e5bd-11f1-a5a9-2e8c6d218a31";
  const event = (reason: string, message: string, atMs = since) => ({ atMs, reason, message });
  const discarded = { at: "2026-01-01T00:00:10Z", gtids: `${uuid}:7`, how: "rewind" } as const;

  test("reads the transactions discarded since the fault from the member's status", () => {
    expect(determineRejoinOutcome(member(0, { discarded }), [], since)).toEqual({
      method: "rewind",
      discardedGtids: `${uuid}:7`,
    });
    expect(determineRejoinOutcome(member(0, { discarded }), [], since + 10_000)).toEqual({ method: "kept" });
    expect(determineRejoinOutcome(member(0), [], since)).toEqual({ method: "kept" });
  });

  test("falls back to events when a restarted agent no longer reports discarded transactions", () => {
    const events = [
      event("TransactionsDiscarded", `shop-0 discarded ${uuid}:6031-6032`),
      event("Cloned", "shop-0 took a clone of shop-1's data"),
    ];
    expect(determineRejoinOutcome(member(0), events, since)).toEqual({
      method: "clone",
      discardedGtids: `${uuid}:6031-6032`,
    });
    expect(determineRejoinOutcome(member(1), events, since)).toEqual({ method: "kept" });
    expect(determineRejoinOutcome(member(0), events, since + 60_000)).toEqual({ method: "kept" });
  });

  test("reports a clone that discarded nothing", () => {
    const events = [event("Cloned", "shop-0 took a clone of shop-1's data")];
    expect(determineRejoinOutcome(member(0), events, since)).toEqual({
      method: "clone",
      discardedGtids: undefined,
    });
  });
});
