/** Tests what the conditions say about voters that respond but are impaired or lagging. */
import { describe, expect, test } from "vitest";
import { listDeclaredMembers } from "../../../api/kinds/members";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { MemberStatus, PeerStatus } from "../../../api/wire/memberStatus";
import {
  buildSampleCluster,
  buildSampleMemberStatus,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../../test/kit/controller/fakes";
import { computeTestClusterStatus } from "../../../test/kit/controller/status";

interface Scenario {
  readonly spec?: MySQLClusterSpec;
  /** Changes to the members' own reports. shop-0 is the primary. */
  readonly reports?: Readonly<Record<string, Partial<MemberStatus>>>;
  /** Changes to the primary's view of the other voters. */
  readonly peers?: Readonly<Record<string, Partial<PeerStatus>>>;
}

const NOW = new Date("2026-11-21T12:00:00Z");

function evaluate(type: string, { spec = {}, reports = {}, peers: views = {} }: Scenario): string {
  const cluster = buildSampleCluster(spec);
  const declared = listDeclaredMembers(cluster);
  const voting = declared.filter(({ kind }) => kind !== "learner");
  const voters = voting.map(({ name }) => `${name}.1`);
  const configuration = { term: 1, version: 1, voters, witnesses: [], k: 1 };
  const peers = voting.slice(1).map(({ name, kind }): PeerStatus => {
    const receiving = kind === "voter";
    return { name, memberId: `${name}.1`, role: kind, answeredMsAgo: 50, receiving, ...views[name] };
  });
  const alive = 1 + peers.filter(({ answeredMsAgo }) => answeredMsAgo === 50).length;
  const quorum = { voters: voters.length, needed: Math.floor(voters.length / 2) + 1, alive };
  const instances = declared.map(({ name, kind, group }) => {
    const own: Partial<MemberStatus> =
      name === "shop-0"
        ? { role: "primary", quorum, peers }
        : { role: kind === "voter" ? "replica" : kind, lagMs: 0 };
    const member = buildSampleMemberStatus(name, { configuration, ...own, ...reports[name] });
    return { name, kind, group, isInSpec: true, member };
  });
  const { conditions } = computeTestClusterStatus(cluster, {
    clusterId: "c",
    formerClusterIds: [],
    initialised: true,
    settings: SAMPLE_CONTROLLER_SETTINGS,
    now: NOW,
    observed: { instances, options: {} },
  });
  const found = conditions?.find((one) => one.type === type);
  return `${found?.status}/${found?.reason}: ${found?.message}`;
}

describe("FaultTolerant", () => {
  const switchedOver = (agoMs: number): Scenario => {
    const at = new Date(NOW.getTime() - agoMs).toISOString();
    const lastFailover = { at, term: 1, from: "shop-2", to: "shop-0", reason: "transfer", phasesMs: {} };
    return {
      reports: { "shop-0": { lastFailover }, "shop-2": { ready: false } },
      peers: { "shop-2": { receiving: false } },
    };
  };

  test.each<[string, Scenario]>([
    ["is not running mysqld", { reports: { "shop-2": { mysqld: "down" } } }],
    ["is starting mysqld", { reports: { "shop-2": { mysqld: "starting" } } }],
    ["is discarding unacknowledged transactions", { reports: { "shop-2": { mysqld: "rewinding" } } }],
    ["is being cloned", { reports: { "shop-2": { mysqld: "cloning" } } }],
    ["has errant transactions", { reports: { "shop-2": { errant: "u:1", rebuildsInPlace: true } } }],
    ["cannot vote at the moment", { peers: { "shop-2": { canVote: false } } }],
    ["is not replicating from the primary", switchedOver(6_000)],
  ])("is False if a voter responds but %s", (problem, scenario) => {
    const [message, step] = evaluate("FaultTolerant", scenario).split(" Next step: ");
    expect(step !== undefined).toBe(problem === "has errant transactions");
    expect(message).toBe(
      `False/NoSpareVoter: 2 of 3 voters are available. shop-2 ${problem}. The cluster cannot tolerate another failure.`,
    );
  });

  test("is False during a failover in which the old primary's agent still responds", () => {
    const reports = { "shop-0": { role: "replica", ready: false, mysqld: "down" } } as const;
    expect(evaluate("FaultTolerant", { reports })).toMatch(/^False.*shop-0 is not running mysqld/);
  });

  test.each<[string, Scenario]>([
    ["just after a switchover", switchedOver(1_000)],
    ["while a former primary rejects late writers", { reports: { "shop-2": { ready: false } } }],
    [
      "with a witness",
      { spec: { instances: 2, witness: {} }, reports: { "shop-witness": { mysqld: "down" } } },
    ],
    [
      "while a read replica is cloned",
      { spec: { readReplicas: [{ name: "bi" }] }, reports: { "shop-bi-0": { mysqld: "cloning" } } },
    ],
  ])("stays True %s", (_, scenario) => {
    expect(evaluate("FaultTolerant", scenario)).toMatch(/^True.*3 of 3 voters/);
  });

  test.each([
    ["shop-3", "3 of 5"],
    ["shop-4", "4 of 5"],
  ])("counts each voter once if %s is silent and shop-4 is being cloned", (silent, count) => {
    const reports = { "shop-4": { mysqld: "cloning" } };
    const peers = { [silent]: { answeredMsAgo: 9_000 } };
    expect(evaluate("FaultTolerant", { spec: { instances: 5 }, reports, peers })).toContain(count);
  });
});

describe("the warning about a slow failover", () => {
  const one = { "shop-1": { lagMs: 32_000 } };
  const both = { ...one, "shop-2": { lagMs: 4_000 } };

  test.each<[string, Scenario, RegExp]>([
    [
      "one replica lags",
      { reports: one },
      /^True.*shop-1 is 32 s behind\. A failover to shop-2 .*last commits/,
    ],
    [
      "both lag",
      { reports: both },
      /^True.*shop-1 is 32 s behind, shop-2 is 4 s behind\. A failover would be slow/,
    ],
    [
      "the other replica is being cloned",
      { reports: { ...one, "shop-2": { mysqld: "cloning" } } },
      /^False.*no voting replica is up to date/,
    ],
    ["a member of a group lags", { spec: { topology: "group" }, reports: one }, /if the group elected/],
  ])("gives the consequence and the action if %s", (_, scenario, expected) => {
    expect(evaluate("FaultTolerant", scenario)).toMatch(expected);
    expect(evaluate("FaultTolerant", scenario)).toContain("add missing primary keys");
  });

  test("is repeated in Replicating when a voter exceeds the lag limit", () => {
    expect(evaluate("Replicating", { reports: both })).toMatch(/^False.Lagging.*A failover would be slow/);
  });

  test.each([true, false])(
    "Replicating names a replica that has left the read Services (ready: %s)",
    (ready) => {
      const reports = {
        "shop-1": { lagMs: 60_000, staleReaders: "moved", ready },
        "shop-2": { lagMs: 11_000 },
      } as const;
      expect(evaluate("Replicating", { reports })).toContain(
        "Stale data keeps shop-1 out of the read Services. To accept older data, raise spec.services.replicas.maxLag.",
      );
    },
  );

  test("ignores slight lag and read replicas", () => {
    const reports = { "shop-1": { lagMs: 2_000 }, "shop-bi-0": { lagMs: 60_000 } };
    for (const type of ["FaultTolerant", "Replicating"])
      expect(evaluate(type, { spec: { readReplicas: [{ name: "bi" }] }, reports })).not.toContain("failover");
  });
});
