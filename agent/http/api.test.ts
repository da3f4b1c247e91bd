import { describe, expect, test } from "vitest";
import type { ClusterIntent } from "../../api/wire/intent";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import type { MemberSummary } from "../topology/member";
import type { SwitchoverTargetResult, ReplicationTopology } from "../topology/topology";
import { createAgentApi, createHealthEndpoints, type AgentApiDependencies } from "./api";
import type { AgentMetrics } from "./metrics";
import { createSwitchoverCheck } from "./switchoverCheck";

const stubDependencies = (topology: Partial<ReplicationTopology>, more: object = {}): AgentApiDependencies =>
  ({ topology, ...more }) as unknown as AgentApiDependencies;

describe("switchover request", () => {
  const wanted = { to: "x-1", reason: "asked for" };
  /** `targets` lists the results of the topology's successive checks of x-1. */
  async function requestSwitchover(targets: SwitchoverTargetResult[], work?: string) {
    const ordered: unknown[] = [];
    const topology: Partial<ReplicationTopology> = {
      selectSwitchoverTarget: () => targets.shift() ?? { reason: "not expected" },
      startSwitchover: (order) => void ordered.push(order),
      member: () => ({ epoch: 7 }) as MemberSummary,
    };
    const switchoverCheck = createSwitchoverCheck({
      findLongTransactions: async () => (work ? { description: work, isCommitting: false } : undefined),
      hasAppliedCommits: async () => true,
      now: () => 0,
    });
    const api = createAgentApi(stubDependencies(topology, { switchoverCheck }));
    return { answer: await api.switchover(wanted), ordered };
  }
  const fit = { to: "x-1" };

  test("returns the ending term and the interrupted work", async () => {
    const { answer, ordered } = await requestSwitchover([fit, fit], "a long transaction");
    expect(answer).toEqual({ accepted: true, term: 7, loses: "a long transaction" });
    expect(ordered).toEqual([{ to: "x-1", reason: "asked for; interrupted: a long transaction" }]);
  });

  test.each([
    { name: "no replica is eligible", targets: [{ reason: "x-1 lags" }], reason: "x-1 lags" },
    {
      name: "the target fails while mysqld is being checked",
      targets: [fit, { reason: "x-1 is gone" }],
      reason: "x-1 is gone",
    },
  ])("is rejected when $name", async ({ targets, reason }) => {
    expect(await requestSwitchover(targets)).toEqual({ answer: { accepted: false, reason }, ordered: [] });
  });
});

describe("replica probe", () => {
  const follower = { role: "replica", servesReads: true, lagMs: 0 } as const;
  const cases: {
    name: string;
    member: Partial<MemberSummary>;
    canCommit?: boolean;
    usePrimary?: ClusterIntent["usePrimary"];
    snapshot?: MysqldSnapshot;
    staleReplica?: Partial<AgentApiDependencies["staleReplica"]>;
    passes: boolean;
  }[] = [
    { name: "passes on a replica", member: follower, passes: true },
    { name: "fails on a lagging replica", member: { ...follower, lagMs: 2_000 }, passes: false },
    {
      name: "prefers the lag that mysqld reports",
      member: follower,
      snapshot: { lagMs: 2_000 },
      passes: false,
    },
    {
      name: "fails on a stale replica that shows no lag",
      member: follower,
      staleReplica: { isStale: true },
      passes: false,
    },
    {
      name: "fails on a stale primary, even with usePrimary: always",
      member: { role: "primary" },
      canCommit: true,
      usePrimary: "always",
      staleReplica: { isStale: true },
      passes: false,
    },
    { name: "fails on an offline replica", member: { ...follower, servesReads: false }, passes: false },
    { name: "fails on the primary by default", member: { role: "primary" }, canCommit: true, passes: false },
    {
      name: "passes on the primary with usePrimary: always",
      member: { role: "primary" },
      canCommit: true,
      usePrimary: "always",
      passes: true,
    },
    {
      name: "fails on a primary that cannot commit, even with usePrimary: always",
      member: { role: "primary" },
      canCommit: false,
      usePrimary: "always",
      passes: false,
    },
  ];
  test.each(cases)(
    "$name",
    ({
      member,
      canCommit = false,
      usePrimary = "fallback",
      snapshot,
      staleReplica = { isStale: false },
      passes,
    }) => {
      const topology = { member: () => member as MemberSummary, canCommit: () => canCommit };
      const intents = { current: () => ({ usePrimary, maxLagMs: 1_000 }) };
      const parts = stubDependencies(topology, {
        intents,
        staleReplica,
        mysql: { snapshot: () => snapshot ?? {} },
      });
      expect(createHealthEndpoints(parts, {} as AgentMetrics).servesReads()).toBe(passes);
    },
  );
});
