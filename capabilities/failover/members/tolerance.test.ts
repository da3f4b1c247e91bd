/** Tests FaultTolerant and the phase, including clusters with a witness or read replicas. */
import { expect, test } from "vitest";
import { WAITING_FOR_DONOR_STAGE } from "../../../api/wire/clone";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { listDeclaredMembers } from "../../../api/kinds/members";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import {
  buildSampleMemberStatus,
  buildSampleCluster,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../../test/kit/controller/fakes";
import type { ObservedInstance } from "../../core/cluster/instance";
import { computeTestClusterStatus } from "../../../test/kit/controller/status";

interface Row {
  readonly name: string;
  readonly spec: MySQLClusterSpec;
  readonly unresponsive?: readonly string[];
  /** The members' nodes, in spec order. Unknown by default. */
  readonly nodes?: readonly string[];
  readonly zones?: readonly string[];
  /** The voters in the leader's configuration. Defaults to those in the spec. */
  readonly voters?: readonly string[];
  readonly tolerant: string;
  readonly phase: string;
  readonly quorum?: string;
}

const duo: MySQLClusterSpec = { instances: 2, witness: {} };

const rows: Row[] = [
  {
    name: "two instances and a witness",
    spec: duo,
    tolerant: "True/AsExpected",
    phase: "Ready",
    quorum: "3/3",
  },
  {
    name: "two instances and an unavailable witness",
    spec: duo,
    unresponsive: ["shop-witness"],
    tolerant: "False/NoSpareVoter",
    phase: "Degraded",
    quorum: "2/3",
  },
  {
    name: "a witness and a failed instance that was voted out",
    spec: duo,
    unresponsive: ["shop-1"],
    voters: ["shop-0", "shop-witness"],
    tolerant: "False/NoSpareVoter",
    phase: "Degraded",
    quorum: "2/2",
  },
  {
    name: "a recovered instance that is about to rejoin",
    spec: duo,
    voters: ["shop-0", "shop-witness"],
    tolerant: "False/NoSpareVoter",
    phase: "Updating",
  },
  {
    name: "two instances without a witness",
    spec: { instances: 2 },
    tolerant: "False/TwoVoters",
    phase: "Ready",
  },
  { name: "a single instance", spec: { instances: 1 }, tolerant: "False/SingleInstance", phase: "Ready" },
  {
    name: "voters on separate nodes",
    spec: {},
    nodes: ["a", "b", "c"],
    tolerant: "True/AsExpected",
    phase: "Ready",
  },
  {
    name: "two of three on one node",
    spec: {},
    nodes: ["a", "b", "b"],
    tolerant: "False/SharedNode",
    phase: "Ready",
  },
  {
    name: "both instances on one node and the witness on another",
    spec: duo,
    nodes: ["a", "a", "b"],
    tolerant: "False/SharedNode",
    phase: "Ready",
  },
  {
    name: "two of five on one node",
    spec: { instances: 5 },
    nodes: ["a", "a", "b", "c", "d"],
    tolerant: "True/AsExpected",
    phase: "Ready",
  },
  {
    name: "a voter that shares a node with a read replica",
    spec: { readReplicas: [{ name: "reports" }] },
    nodes: ["a", "b", "c", "c"],
    tolerant: "True/AsExpected",
    phase: "Ready",
  },
  {
    name: "one zone without zone spreading",
    spec: {},
    nodes: ["a", "b", "c"],
    zones: ["z", "z", "z"],
    tolerant: "True/AsExpected",
    phase: "Ready",
  },
  {
    name: "two of three in one zone despite zone spreading",
    spec: { pod: { topologyKey: "topology.kubernetes.io/zone" } },
    nodes: ["a", "b", "c"],
    zones: ["y", "z", "z"],
    tolerant: "False/SharedZone",
    phase: "Ready",
  },
  {
    name: "an unavailable read replica",
    spec: { readReplicas: [{ name: "reports" }] },
    unresponsive: ["shop-reports-0"],
    tolerant: "True/AsExpected",
    phase: "Degraded",
    quorum: "3/3",
  },
  {
    name: "a scale-out from three to five",
    spec: { instances: 5 },
    voters: ["shop-0", "shop-1", "shop-2"],
    tolerant: "True/AsExpected",
    phase: "Updating",
  },
];

test.each([
  ["data volume is empty", {}],
  ["fenced", { memberId: "shop-2.1", fenced: { by: "ada", since: "" } }],
])("reports quorum loss although all agents respond, with each voter's cause: %s", (cause, last) => {
  const voters = ["shop-0.1", "shop-1.1", "shop-2.1"];
  const configuration = { term: 1, version: 1, voters, witnesses: [], k: 1 };
  const instances = ["shop-0", "shop-1", "shop-2"].map((name, i): ObservedInstance => {
    const fresh = { memberId: `${name}.2`, ready: false, ...(i === 2 && last) };
    const own = i === 0 ? { configuration, ready: false } : fresh;
    return { name, kind: "voter", group: "", isInSpec: true, member: buildSampleMemberStatus(name, own) };
  });
  const input = {
    clusterId: "c",
    formerClusterIds: [],
    initialised: true,
    settings: SAMPLE_CONTROLLER_SETTINGS,
    now: new Date(0),
  };
  const status = computeTestClusterStatus(buildSampleCluster(), {
    ...input,
    observed: { instances, options: {} },
  });
  expect(status).toMatchObject({ phase: "NoQuorum", quorum: { voters: 3, needed: 2, alive: 1 } });
  const available = status.conditions?.find(({ type }) => type === "Available");
  expect(available?.message).toBe(
    `No quorum: 1 of 3 voters is available, but 2 are required. Missing: shop-1 (data volume is empty), shop-2 (${cause}).`,
  );
});

test("reports DataLost and advises restoring a backup when all volumes are emptied", () => {
  const fresh = { term: 0, ready: false, phase: "waits for the leader to take it into the cluster" };
  const instances = ["shop-0", "shop-1", "shop-2"].map((name): ObservedInstance => ({
    name,
    kind: "voter",
    group: "",
    isInSpec: true,
    member: buildSampleMemberStatus(name, fresh),
  }));
  const stopped = { type: "Available", status: "False", reason: "Stopped", message: "" } as const;
  const before = { conditions: [{ ...stopped, lastTransitionTime: "2026-11-21T12:00:00Z" }] };
  const input = {
    clusterId: "c",
    formerClusterIds: [],
    initialised: true,
    settings: SAMPLE_CONTROLLER_SETTINGS,
    now: new Date(0),
  };
  const cluster = { ...buildSampleCluster(), status: before };
  const status = computeTestClusterStatus(cluster, { ...input, observed: { instances, options: {} } });
  const found = new Map(status.conditions?.map((one) => [one.type, `${one.status}/${one.reason}`]));
  expect(Object.fromEntries(found)).toMatchObject({
    Ready: "False/DataLost",
    Available: "False/NoPrimary",
    FaultTolerant: "False/NoSpareVoter",
    Stalled: "True/DataLost",
  });
  const stalled = status.conditions?.find(({ type }) => type === "Stalled");
  expect(stalled?.message).toContain("recreate it with spec.bootstrap.restore");
  expect(stalled?.message).toContain("kubectl delete pvc -n retail -l porpoise.dev/cluster=shop");
});

test("reports a primary with blocked writes as available, and names the blocker", () => {
  const writesBlocked = {
    since: "2026-12-21T14:02:07.000Z",
    by: "the commit of connection 42 (app from 10.0.0.7)",
  };
  const primary = buildSampleMemberStatus("shop-0", { role: "primary", writesBlocked });
  const instances = [{ name: "shop-0", kind: "voter", group: "", isInSpec: true, member: primary } as const];
  const input = {
    clusterId: "c",
    formerClusterIds: [],
    initialised: true,
    settings: SAMPLE_CONTROLLER_SETTINGS,
    now: new Date(0),
  };
  const status = computeTestClusterStatus(buildSampleCluster({ instances: 1 }), {
    ...input,
    observed: { instances, options: {} },
  });
  expect(status.conditions?.find(({ type }) => type === "Available")).toMatchObject({
    status: "True",
    message: `shop-0 is accepting writes in term 1. Since ${writesBlocked.since}, writes have been waiting for ${writesBlocked.by}.`,
  });
});

test("reports a single copy with the progress of each clone", () => {
  const clone = { copiedBytes: 2 ** 30, totalBytes: 2 ** 32, bytesPerSecond: 2 ** 27, remainingSeconds: 24 };
  const joining = { role: "learner", ready: false, mysqld: "cloning" } as const;
  const members = [
    buildSampleMemberStatus("shop-0", {
      role: "primary",
      quorum: { voters: 1, needed: 1, alive: 1 },
      configuration: { term: 1, version: 1, voters: ["shop-0.1"], witnesses: [], k: 0 },
    }),
    buildSampleMemberStatus("shop-1", { ...joining, clone }),
    buildSampleMemberStatus("shop-2", { ...joining, clone: { stage: WAITING_FOR_DONOR_STAGE } }),
  ];
  const instances = members.map(
    (member) => ({ name: member.name, kind: "voter", group: "", isInSpec: true, member }) as const,
  );
  const status = computeTestClusterStatus(buildSampleCluster({ instances: 3 }), {
    clusterId: "c",
    formerClusterIds: [],
    initialised: true,
    settings: SAMPLE_CONTROLLER_SETTINGS,
    now: new Date(0),
    observed: { instances, options: {} },
  });
  const { message } = status.conditions?.find(({ type }) => type === "FaultTolerant") ?? {};
  expect(message).toContain("only one copy, on shop-0");
  expect(message).toContain(
    "shop-1 is cloning; 25% copied, about 24 s left (1Gi of 4Gi at 128Mi/s). shop-2 is cloning; waiting for the donor to finish another clone.",
  );
});

test.each(rows)(
  "FaultTolerant is $tolerant with $name",
  ({ spec, unresponsive = [], nodes = [], zones = [], voters, tolerant, phase, quorum }) => {
    const cluster = buildSampleCluster(spec);
    const members = listDeclaredMembers(cluster);
    const voting = voters ?? members.filter(({ kind }) => kind !== "learner").map((one) => one.name);
    const alive = voting.filter((name) => !unresponsive.includes(name)).length;
    const primaryStatus: Partial<MemberStatus> = {
      role: "primary",
      quorum: { voters: voting.length, needed: Math.floor(voting.length / 2) + 1, alive },
      configuration: { term: 1, version: 1, voters: voting.map((name) => `${name}.1`), witnesses: [], k: 1 },
    };
    const instances = members.map(({ name, kind, group }, i): ObservedInstance => {
      const base = { name, kind, group, isInSpec: true };
      const [node, zone] = [nodes[i], zones[i]];
      const placement = { ...(node && { node }), ...(zone && { zone }) };
      const pod = { ...placement, uid: name, ip: "10.0.0.1", phase: "Running", terminating: false };
      if (unresponsive.includes(name)) return { ...base, pod };
      return { ...base, pod, member: buildSampleMemberStatus(name, name === "shop-0" ? primaryStatus : {}) };
    });
    const status = computeTestClusterStatus(cluster, {
      clusterId: "c",
      formerClusterIds: [],
      initialised: true,
      settings: SAMPLE_CONTROLLER_SETTINGS,
      now: new Date("2026-11-21T12:00:00Z"),
      observed: { instances, options: {} },
    });
    const found = status.conditions?.find(({ type }) => type === "FaultTolerant");
    expect({ phase: status.phase, tolerant: `${found?.status}/${found?.reason}` }).toEqual({
      phase,
      tolerant,
    });
    if (quorum) expect(`${status.quorum?.alive}/${status.quorum?.voters}`).toBe(quorum);
  },
);
