import { expect, test } from "vitest";
import type { MemberKind } from "../../../../api/kinds/members";
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import { buildSampleMemberStatus, buildSampleCluster } from "../../../../test/kit/controller/fakes";
import type { ObservedInstance } from "../instance";
import { buildClusterMembers } from "./members";

const buildConfiguration = (...names: string[]): MemberStatus["configuration"] => ({
  term: 3,
  version: 1,
  k: 1,
  voters: names.map((name) => `${name}.1`),
  witnesses: names.filter((name) => name === "witness").map((name) => `${name}.1`),
});
const configuration = buildConfiguration("a", "b", "c");
const quorum = { voters: 3, needed: 2, alive: 3 };
const follows = { term: 3, configuration };
const leads = { ...follows, role: "primary", quorum } as const;

function buildInstance(
  name: string,
  status?: Partial<MemberStatus>,
  kind: MemberKind = "voter",
): ObservedInstance {
  const pod = { uid: name, phase: "Running", terminating: false };
  const own = { name, kind, group: "", isInSpec: true, pod };
  return { ...own, ...(status && { member: buildSampleMemberStatus(name, status) }) };
}

interface State {
  readonly name: string;
  readonly instances: readonly ObservedInstance[];
  readonly writers: readonly string[];
  /** The health problem of each unhealthy member. */
  readonly healthProblems?: Readonly<Record<string, string>>;
  /** The members that can be disrupted. */
  readonly disruptable: readonly string[];
  readonly missing?: readonly string[];
}

const states: readonly State[] = [
  {
    name: "one primary and two replicas",
    instances: [buildInstance("a", leads), buildInstance("b", follows), buildInstance("c", follows)],
    writers: ["a"],
    disruptable: ["b", "c"],
  },
  {
    name: "no primary, so that no member can be disrupted",
    instances: [buildInstance("a", follows), buildInstance("b", follows), buildInstance("c")],
    writers: [],
    healthProblems: { c: "agent is not responding" },
    disruptable: [],
    missing: ["c"],
  },
  {
    name: "a primary that is not writable yet",
    instances: [
      buildInstance("a", { ...leads, ready: false, phase: "opens" }),
      buildInstance("b", follows),
      buildInstance("c", follows),
    ],
    writers: [],
    healthProblems: { a: "opens" },
    disruptable: [],
  },
  {
    name: "a partitioned former primary that still reports its role",
    instances: [
      buildInstance("a", { ...leads, term: 2 }),
      buildInstance("b", leads),
      buildInstance("c", follows),
    ],
    writers: ["b"],
    healthProblems: { a: "in term 2, but the primary is in term 3" },
    disruptable: ["a", "c"],
  },
  {
    name: "a replica cluster, in which no member accepts writes",
    instances: [
      buildInstance("a", { ...follows, leader: "a.1" }),
      buildInstance("b", follows),
      buildInstance("c", follows),
    ],
    writers: [],
    disruptable: [],
  },
  {
    name: "an instance that is not a voter yet",
    instances: [
      buildInstance("a", {
        ...leads,
        configuration: buildConfiguration("a", "b"),
        quorum: { voters: 2, needed: 2, alive: 2 },
      }),
      buildInstance("b", follows),
      buildInstance("c", { term: 3 }),
    ],
    writers: ["a"],
    healthProblems: { c: "not a voter yet" },
    disruptable: ["c"],
  },
  {
    name: "a witness that counts as a voter",
    instances: [
      buildInstance("a", { ...leads, configuration: buildConfiguration("a", "b", "witness") }),
      buildInstance("b", follows),
      buildInstance("witness", { ...follows, role: "witness" }, "witness"),
    ],
    writers: ["a"],
    disruptable: ["b", "witness"],
  },
  {
    name: "a lagging replica",
    instances: [
      buildInstance("a", leads),
      buildInstance("b", { ...follows, lagMs: 600_000, lagsFor: "applies a large transaction" }),
      buildInstance("c", follows),
    ],
    writers: ["a"],
    healthProblems: { b: "lagging behind the primary (b applies a large transaction)" },
    disruptable: ["b", "c"],
  },
  {
    name: "a lost voter, so that only it and a read replica can be disrupted",
    instances: [
      buildInstance("a", { ...leads, quorum: { ...quorum, alive: 2 } }),
      buildInstance("b", follows),
      buildInstance("c"),
      buildInstance("reports", { ...follows, role: "learner" }, "learner"),
    ],
    writers: ["a"],
    healthProblems: { c: "agent is not responding" },
    disruptable: ["c", "reports"],
    missing: ["c"],
  },
];

test.each(states)(
  "classifies the members given $name",
  ({ instances, writers, healthProblems = {}, disruptable, missing = [] }) => {
    const members = buildClusterMembers(buildSampleCluster(), instances);
    const lacking = members.all.flatMap((each) => {
      const reason = members.findHealthProblem(each);
      return reason === undefined ? [] : [[each.name, reason] as const];
    });
    expect(members.writers.map(({ name }) => name)).toEqual(writers);
    expect(members.writer?.name).toBe(writers[0]);
    expect(Object.fromEntries(lacking)).toEqual(healthProblems);
    expect(members.all.filter(members.canTolerateLossOf).map(({ name }) => name)).toEqual(disruptable);
    expect(members.missingVoters).toEqual(missing);
  },
);
