/**
 * After a minute, the Stalled condition must name whatever a cluster is waiting for. To keep the cases
 * complete, they are checked against the state types or extracted from the source of the deciding functions.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { describeRaftPhase } from "../../../agent/raft/loop/phase";
import { describeConfigChangeWait } from "../../../agent/raft/core";
import type { ConfigurationChange, LeaderPhase, MysqldPhase } from "../../../agent/raft/core/types";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { ObservedClusterState } from "../../../capabilities/core/reconciler/observed";
import type { ObservedInstance } from "../../../capabilities/core/cluster/instance";
import {
  buildSampleMemberStatus,
  buildSampleCluster,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../kit/controller/fakes";
import { computeTestClusterStatus } from "../../kit/controller/status";
import { sampleLeaderRole, sampleRaftState as core } from "../../samples/raft";

const tls = { notAfter: new Date("2027-02-01T00:00:00Z"), renewalMessages: [] };
const pod = { uid: "u", ip: "10.0.0.1", node: "node1", phase: "Running", terminating: false };

const instance = (ordinal: number, status: Partial<MemberStatus> = {}): ObservedInstance => {
  const name = `shop-${ordinal}`;
  const member = buildSampleMemberStatus(name, status);
  return { name, isInSpec: true, kind: "voter", group: "", pod, member };
};
const primary = instance(0, { role: "primary" });
const { member: _member, ...withoutStatus } = instance(1);

/** Returns the Stalled message after the cluster has been in this state for `seconds`. */
function getStalledMessage(observed: Partial<ObservedClusterState>, seconds: number): string {
  const cluster = buildSampleCluster({ instances: observed.instances?.length ?? 1 });
  const input = {
    clusterId: "c",
    formerClusterIds: [],
    initialised: true,
    settings: SAMPLE_CONTROLLER_SETTINGS,
  };
  const all = { tls, options: {}, ...observed };
  const begin = Date.parse("2026-11-21T12:00:00Z");
  const end = begin + seconds * 1_000;
  const before = computeTestClusterStatus(cluster, { ...input, observed: all, now: new Date(begin) });
  const after = computeTestClusterStatus(
    { ...cluster, status: before },
    { ...input, observed: all, now: new Date(end) },
  );
  return after.conditions?.find(({ type }) => type === "Stalled")?.message ?? "";
}

const NOT_STALLED = "Nothing is blocking progress.";
const expectStalledMessage = (observed: Partial<ObservedClusterState>, what: string): void => {
  expect(getStalledMessage(observed, 61)).toContain(what);
};

test("a healthy or briefly degraded cluster is not reported as stalled", () => {
  const healthy = { instances: [primary, instance(1), instance(2)] };
  expect([
    getStalledMessage(healthy, 600),
    getStalledMessage({ instances: [primary, instance(1, { ready: false })] }, 30),
  ]).toEqual([NOT_STALLED, NOT_STALLED]);
});

describe("the Stalled condition reports a member", () => {
  const REPLICA: Partial<MemberStatus> = { ready: true, lagMs: 75_000 };
  const held = "is waiting for a lock on table shop.orders held by connection 36 (user app)";
  test.each<[string, ObservedInstance, string]>([
    ["has no pod", { ...withoutStatus, pod: undefined }, "pod does not exist yet"],
    [
      "cannot get a pod because of a quota",
      {
        ...withoutStatus,
        pod: undefined,
        podRejection: { reason: "QuotaExceeded", message: "exceeded quota" },
      },
      "cannot create the pod for shop-1: exceeded quota",
    ],
    [
      "has a container that does not start",
      {
        ...withoutStatus,
        pod: { ...pod, problem: { reason: "CreateContainerError", message: "no such file" } },
      },
      "pod: no such file",
    ],
    [
      "has a pod stuck in termination",
      { ...withoutStatus, pod: { ...pod, terminating: true } },
      "pod is terminating",
    ],
    ["has an unresponsive agent", withoutStatus, "agent is not responding"],
    [
      "is being restored from a backup",
      { ...withoutStatus, pod: undefined, populatingFrom: "nightly" },
      "populating the volume from MySQLBackup nightly",
    ],
    ["is blocked by a lock", instance(1, { ...REPLICA, lagsFor: held }), `shop-1 ${held}`],
    [
      "scans a table without a primary key",
      instance(1, {
        ...REPLICA,
        lagsFor: "is scanning table lab.t to apply row changes, because the table has no primary key",
      }),
      "no primary key",
    ],
    ["lags because of load", instance(1, REPLICA), "shop-1 is 75 s behind"],
    ["diverged", instance(1, { ready: false, errant: "aaaa:7" }), "shop-1 has aaaa:7"],
    [
      "is still applying options",
      instance(1, { options: { pending: true } }),
      "not yet been confirmed by shop-1",
    ],
    ["has not received the spec", instance(1, { generation: 0 }), "not yet been confirmed by shop-1"],
  ])("that %s", (_, one, what) => expectStalledMessage({ instances: [primary, one, instance(2)] }, what));
});

describe("the Stalled condition reports a primary", () => {
  test("whose writes are blocked by a lock", () => {
    const writesBlocked = {
      since: "2026-11-21T12:00:00.000Z",
      by: "the global read lock of connection 9 (x from y)",
    };
    expectStalledMessage(
      { instances: [instance(0, { role: "primary", writesBlocked }), instance(1)] },
      writesBlocked.by,
    );
  });
  test("that has run out of connections", () => {
    const crowd =
      "the connection limit has been reached (40 in use by user app), so new connections are rejected";
    expectStalledMessage({ instances: [instance(0, { role: "primary", crowd }), instance(1)] }, crowd);
  });

  const PHASES = {
    draining: "applying its relay log",
    arming: "enabling semi-synchronous",
    gathering: "replica to connect",
    barrier: "to acknowledge its first",
    leasing: "a majority to confirm",
    opening: "opening to clients",
    quiescing: "pending commits to finish",
    open: undefined,
  } satisfies Record<LeaderPhase, string | undefined>;
  test.each(Object.entries(PHASES).filter(([, what]) => what !== undefined))(
    "in the %s phase",
    (phase, what = "") => {
      const state = core({ state: { role: sampleLeaderRole({ phase: phase as LeaderPhase }) } });
      const one = instance(0, { role: "unknown", ready: false, phase: describeRaftPhase(state) });
      expectStalledMessage({ instances: [one, instance(1), instance(2)] }, what);
    },
  );

  const STAGES = {
    catchingUp: "to catch up",
    raising: "to raise the number",
    holding: "to receive all",
    spreading: "to persist the new membership",
    silencing: "to stop acknowledging",
    lowering: "to lower the number",
  } satisfies Record<ConfigurationChange["stage"], string>;
  test.each(Object.entries(STAGES))("that is adding a voter, in the %s stage", (stage, what) => {
    const change = { kind: "add", member: "shop-2.1", stage } as const;
    const waitsFor = describeConfigChangeWait({ ...change, stageStartedAt: 0 } as ConfigurationChange);
    const membership = { ...change, since: "2026-11-21T12:00:00Z", waitsFor };
    const configuration = { term: 1, version: 1, voters: ["shop-0.1", "shop-1.1"], witnesses: [], k: 1 };
    const one = instance(0, { role: "primary", membership, configuration });
    expectStalledMessage({ instances: [one, instance(1), instance(2)] }, what);
  });
});

describe("the Stalled condition reports a mysqld", () => {
  const STATES = {
    down: "mysqld is down",
    starting: "starting mysqld",
    rewinding: "discarding transactions",
    cloning: "cloning data",
    recovering: "recovering its data",
    running: "no primary is reachable",
  } satisfies Record<MysqldPhase, string>;
  test.each(Object.entries(STATES))("that is %s", (mysqld, what) => {
    const phase = describeRaftPhase(core({ state: { mysqld: mysqld as MysqldPhase } }));
    expectStalledMessage({ instances: [primary, instance(1, { ready: false, phase }), instance(2)] }, what);
  });
});

describe("the Stalled condition for the controller's next step", () => {
  /** The wait descriptions in the source of these modules, with their placeholders unexpanded. */
  const waitDescriptions = [
    "capabilities/updates/rollout/decide.ts",
    "capabilities/updates/rollout/agentUpdate.ts",
    "capabilities/core/reconciler/pendingEffects.ts",
  ].flatMap((file) => {
    const text = readFileSync(join(__dirname, "../../..", file), "utf8");
    return [...text.matchAll(/(?:wait\(|waitsFor:|return|&&|waitsFor \?\?)\s*["`]([^"`]+)["`]/g)].map(
      ([, found = ""]) => found,
    );
  });

  test("is tested with wait descriptions extracted from the source", () => {
    expect(waitDescriptions).toContain("a primary");
    expect(waitDescriptions.length).toBeGreaterThan(7);
  });
  test.each(waitDescriptions)("reports a wait for %s", (waitsFor) => {
    const instances = [primary, instance(1), instance(2)];
    const outdated = [{ name: "shop-1", reason: "image" }];
    expectStalledMessage({ instances, rollout: { outdated, isOnDelete: false, waitsFor } }, waitsFor);
    expectStalledMessage({ instances, rollout: { outdated, isOnDelete: true, waitsFor } }, "delete the pods");
    expectStalledMessage({ instances, rollout: { outdated: [], isOnDelete: false, waitsFor } }, waitsFor);
  });
  test("reports a member that is waiting to be removed", () => {
    const instances = [primary, instance(1), instance(2)];
    const waiting = [{ name: "shop-3", waitsFor: "shop-0 to remove its vote" }];
    expectStalledMessage(
      { instances, scaleIn: { waiting, removed: [] } },
      "Removing shop-3: waiting for shop-0 to remove its vote",
    );
  });
});
