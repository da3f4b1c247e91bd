import { expect, test } from "vitest";
import type { MemberKind } from "../../../api/kinds/members";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { member, sample } from "../../../testkit/controller/fakes";
import type { ObservedInstance } from "../instance";
import { membersFrom } from "./members";

const knows = (...names: string[]): MemberStatus["configuration"] => ({
  ...{ term: 3, version: 1, k: 1 },
  voters: names.map((name) => `${name}.1`),
  witnesses: names.filter((name) => name === "witness").map((name) => `${name}.1`),
});
const configuration = knows("a", "b", "c");
const quorum = { voters: 3, needed: 2, alive: 3 };
const follows = { term: 3, configuration };
const leads = { ...follows, role: "primary", quorum } as const;

function one(name: string, says?: Partial<MemberStatus>, kind: MemberKind = "voter"): ObservedInstance {
  const pod = { uid: name, phase: "Running", terminating: false };
  const own = { name, kind, group: "", wanted: true, pod };
  return { ...own, ...(says && { member: member(name, says) }) };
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
    is: "one writes, the others follow",
    instances: [one("a", leads), one("b", follows), one("c", follows)],
    writers: ["a"],
    spare: ["b", "c"],
  },
  {
    is: "nobody writes, and nobody is taken away on a guess",
    instances: [one("a", follows), one("b", follows), one("c")],
    writers: [],
    unfit: { c: "agent does not answer" },
    spare: [],
    missing: ["c"],
  },
  {
    is: "the leader is not open yet",
    instances: [one("a", { ...leads, ready: false, phase: "opens" }), one("b", follows), one("c", follows)],
    writers: [],
    unfit: { a: "opens" },
    spare: [],
  },
  {
    is: "two say that they write: one of them was cut off, and does not know yet",
    instances: [one("a", { ...leads, term: 2 }), one("b", leads), one("c", follows)],
    writers: ["b"],
    unfit: { a: "is in term 2, the primary in 3" },
    spare: ["a", "c"],
  },
  {
    is: "it follows another cluster: all serve, none of them writes",
    instances: [one("a", { ...follows, leader: "a.1" }), one("b", follows), one("c", follows)],
    writers: [],
    spare: [],
  },
  {
    is: "a voter has no vote yet",
    instances: [
      one("a", { ...leads, configuration: knows("a", "b"), quorum: { voters: 2, needed: 2, alive: 2 } }),
      one("b", follows),
      one("c", { term: 3 }),
    ],
    writers: ["a"],
    unfit: { c: "has no vote yet" },
    spare: ["c"],
  },
  {
    is: "a witness counts as a vote",
    instances: [
      one("a", { ...leads, configuration: knows("a", "b", "witness") }),
      one("b", follows),
      one("witness", { ...follows, role: "witness" }, "witness"),
    ],
    writers: ["a"],
    spare: ["b", "witness"],
  },
  {
    is: "one is too far behind, and another is needed all the more",
    instances: [
      one("a", leads),
      one("b", { ...follows, lagMs: 600_000, lagsFor: "applies a large transaction" }),
      one("c", follows),
    ],
    writers: ["a"],
    unfit: { b: "is behind the primary: applies a large transaction" },
    spare: ["b", "c"],
  },
  {
    is: "a voter is lost: both others are needed, its pod and a read replica are not",
    instances: [
      one("a", { ...leads, quorum: { ...quorum, alive: 2 } }),
      one("b", follows),
      one("c"),
      one("reports", { ...follows, role: "learner" }, "learner"),
    ],
    writers: ["a"],
    unfit: { c: "agent does not answer" },
    spare: ["c", "reports"],
    missing: ["c"],
  },
];

test.each(states)(
  "classifies the members given $is",
  ({ instances, writers, unfit = {}, spare, missing = [] }) => {
    const members = membersFrom(sample(), instances);
    const lacking = members.all.flatMap((each) => {
      const why = members.lacks(each);
      return why === undefined ? [] : [[each.name, why] as const];
    });
    expect(members.writers.map(({ name }) => name)).toEqual(writers);
    expect(members.writer?.name).toBe(writers[0]);
    expect(Object.fromEntries(lacking)).toEqual(unfit);
    expect(members.all.filter(members.mayLose).map(({ name }) => name)).toEqual(spare);
    expect(members.missing).toEqual(missing);
  },
);
