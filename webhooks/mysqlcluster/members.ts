/** Describes the members that a change adds and removes, how long that takes, and what is irreversible. */
import { WITNESS } from "../../api/kinds/members";
import type { DefaultedMySQLClusterSpec, MySQLCluster } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import type { Step, StepOf } from "../../api/plan/plan";
import { plan, type Path, type Problem } from "../../api/kinds/problem";
import { specMembers, type MemberState } from "../../api/plan/state";
import { copyLine } from "./copy";
import { listed } from "./text";

type Spec = DefaultedMySQLClusterSpec;
type AddStep = StepOf<"add">;
type RemoveStep = StepOf<"remove">;
type Group = readonly MemberState[];

export interface MembersInput {
  /** Absent for a new cluster. */
  readonly before?: Spec;
  readonly after: Spec;
  readonly status?: MySQLCluster["status"];
}

export function planMembers(steps: readonly Step[], { before, after, status }: MembersInput): Problem[] {
  const adds = steps.filter((step): step is AddStep => step.do === "add");
  const removes = steps.filter((step): step is RemoveStep => step.do === "remove");
  const votes = { before: before ? voters(before) : 0, after: voters(after) };
  const turn = votes.before === votes.after ? "" : `; voters ${votes.before} -> ${votes.after}`;
  // The number of voters is shown once, on the last step that changes it.
  const telling = adds.filter(votesIn).at(-1) ?? removes.filter(votesIn).at(-1);
  const turnOf = (step: AddStep | RemoveStep): string => (step === telling ? turn : "");
  return [
    ...adds.flatMap((step) => said(step.members, "add", `${what(step.members)}${turnOf(step)}`)),
    ...copyLine(adds, { after, status }),
    ...steps.flatMap((step) => serviceLine(step, "serve", "created")),
    ...removes.flatMap((step) => removal(step, turnOf(step))),
    ...steps.flatMap((step) => serviceLine(step, "unserve", "removed")),
  ];
}

const said = (members: Group, head: string, tail: string): Problem[] =>
  listed({ head, items: members.map(({ name }) => name), glue: ", ", tail }).map((line) =>
    plan(pathOf(members), line),
  );

function removal({ members, volumes, switchover }: RemoveStep, turn: string): Problem[] {
  const one = members.length === 1;
  const own = one ? "its volume" : "their volumes";
  const lostWith = ` with ${one ? "its" : "their"} data`;
  const fate =
    volumes === "none"
      ? lostWith
      : volumes === "retain"
        ? `; ${own} ${one ? "is kept" : "are kept"}`
        : ` and ${own}`;
  const claims = members.map(({ name }) => names.dataVolume(name));
  const path: Path = ["spec", "storage", "scaleIn"];
  const tail = one ? " is deleted with all its data" : " are deleted with all their data";
  const lost = listed({ head: "irreversible", items: claims, glue: ", ", tail });
  return [
    ...said(members, "remove", `${fate}${turn}`),
    ...(switchover
      ? [
          plan(
            pathOf(members),
            "switchover: the primary is being removed, so another instance is promoted first",
          ),
        ]
      : []),
    ...(volumes === "delete" ? lost.map((line) => plan(path, line)) : []),
  ];
}

function serviceLine(step: Step, kind: "serve" | "unserve", fate: string): Problem[] {
  return step.do === kind ? [plan(["spec", "services"], `service: ${step.service} is ${fate}`)] : [];
}

const voters = (spec: Spec): number => specMembers("", spec).filter(({ kind }) => kind !== "learner").length;

const votesIn = ({ members: [first] }: AddStep | RemoveStep): boolean =>
  first !== undefined && first.kind !== "learner";

function what([first]: Group): string {
  if (first?.kind === "witness") return " (votes, holds no data)";
  if (first?.kind !== "learner") return "";
  return (first.delay ?? "0s") === "0s"
    ? " (non-voting read replica)"
    : ` (non-voting read replica, delayed by ${first.delay})`;
}

function pathOf([first]: Group): Path {
  if (first?.kind === "learner") return ["spec", "readReplicas"];
  return ["spec", first?.group === WITNESS ? "witness" : "instances"];
}
