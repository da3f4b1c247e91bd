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
  const own = { name, kind, group: "", wanted: true, pod };
  return { ...own, ...(status && { member: buildSampleMemberStatus(name, status) }) };
}

interface State {
  readonly is: string;
  readonly instances: readonly ObservedInstance[];
  readonly writers: readonly string[];
  /** The health problem of each unhealthy member. */
  readonly unfit?: Readonly<Record<string, string>>;
  /** The members that can be disrupted. */
  readonly spare: readonly string[];
  readonly missing?: readonly string[];
}

const states: readonly State[] = [
  {
    is: "one primary and two replicas",
    instances: [buildInstance("a", leads), buildInstance("b", follows), buildInstance("c", follows)],
    writers: ["a"],
    spare: ["b", "c"],
  },
  {
    is: "no primary, so that no member can be disrupted",
    instances: [buildInstance("a", follows), buildInstance("b", follows), buildInstance("c")],
    writers: [],
    unfit: { c: "agent is not responding" },
    spare: [],
    missing: ["c"],
  },
  {
    is: "a primary that is not writable yet",
    instances: [
      buildInstance("a", { ...leads, ready: false, phase: "opens" }),
      buildInstance("b", follows),
      buildInstance("c", follows),
    ],
    writers: [],
    unfit: { a: "opens" },
    spare: [],
  },
  {
    is: "a partitioned former primary that still reports its role",
    instances: [
      buildInstance("a", { ...leads, term: 2 }),
      buildInstance("b", leads),
      buildInstance("c", follows),
    ],
    writers: ["b"],
    unfit: { a: "in term 2, but the primary is in term 3" },
    spare: ["a", "c"],
  },
  {
    is: "a replica cluster, in which no member accepts writes",
    instances: [
      buildInstance("a", { ...follows, leader: "a.1" }),
      buildInstance("b", follows),
      buildInstance("c", follows),
    ],
    writers: [],
    spare: [],
  },
  {
    is: "an instance that is not a voter yet",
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
    unfit: { c: "not a voter yet" },
    spare: ["c"],
  },
  {
    is: "a witness that counts as a voter",
    instances: [
      buildInstance("a", { ...leads, configuration: buildConfiguration("a", "b", "witness") }),
      buildInstance("b", follows),
      buildInstance("witness", { ...follows, role: "witness" }, "witness"),
    ],
    writers: ["a"],
    spare: ["b", "witness"],
  },
  {
    is: "a lagging replica",
    instances: [
      buildInstance("a", leads),
      buildInstance("b", { ...follows, lagMs: 600_000, lagsFor: "applies a large transaction" }),
      buildInstance("c", follows),
    ],
    writers: ["a"],
    unfit: { b: "lagging behind the primary (b applies a large transaction)" },
    spare: ["b", "c"],
  },
  {
    is: "a lost voter, so that only it and a read replica can be disrupted",
    instances: [
      buildInstance("a", { ...leads, quorum: { ...quorum, alive: 2 } }),
      buildInstance("b", follows),
      buildInstance("c"),
      buildInstance("reports", { ...follows, role: "learner" }, "learner"),
    ],
    writers: ["a"],
    unfit: { c: "agent is not responding" },
    spare: ["c", "reports"],
    missing: ["c"],
  },
];

test.each(states)(
  "classifies the members given $is",
  ({ instances, writers, unfit = {}, spare, missing = [] }) => {
    const members = buildClusterMembers(buildSampleCluster(), instances);
    const lacking = members.all.flatMap((each) => {
      const why = members.findHealthProblem(each);
      return why === undefined ? [] : [[each.name, why] as const];
    });
    expect(members.writers.map(({ name }) => name)).toEqual(writers);
    expect(members.writer?.name).toBe(writers[0]);
    expect(Object.fromEntries(lacking)).toEqual(unfit);
    expect(members.all.filter(members.canTolerateLossOf).map(({ name }) => name)).toEqual(spare);
    expect(members.missing).toEqual(missing);
  },
);
