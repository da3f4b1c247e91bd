/** Describes the members that a change adds and removes, how long that takes, and what is irreversible. */
import { WITNESS_GROUP } from "../../api/kinds/members";
import type { DefaultedMySQLClusterSpec, MySQLCluster } from "../../api/kinds/mysqlcluster";
import { resourceNames } from "../../api/kinds/names";
import type { ChangePlanStep, PlanStepOfKind } from "../../api/plan/plan";
import { createPlanEntry, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { listMembersInSpec, type PlanMemberState } from "../../api/plan/state";
import { describeNewMemberClones } from "./cloneEstimate";
import { formatPlanList } from "./planFormat";

type Spec = DefaultedMySQLClusterSpec;
type AddStep = PlanStepOfKind<"add">;
type RemoveStep = PlanStepOfKind<"remove">;
type Group = readonly PlanMemberState[];

export interface MembershipPlanInput {
  /** Absent for a new cluster. */
  readonly before?: Spec;
  readonly after: Spec;
  readonly status?: MySQLCluster["status"];
}

export function describeMembershipChanges(
  steps: readonly ChangePlanStep[],
  { before, after, status }: MembershipPlanInput,
): ValidationProblem[] {
  const adds = steps.filter((step): step is AddStep => step.action === "add");
  const removes = steps.filter((step): step is RemoveStep => step.action === "remove");
  // A new cluster has no number of voters that could change.
  const votes = { before: countVoters(before ?? after), after: countVoters(after) };
  const voterChange = votes.before === votes.after ? "" : `; voters ${votes.before} -> ${votes.after}`;
  // The number of voters is shown once, on the last step that changes it.
  const lastVoterStep = adds.filter(affectsVoters).at(-1) ?? removes.filter(affectsVoters).at(-1);
  const formatVoterChange = (step: AddStep | RemoveStep): string =>
    step === lastVoterStep ? voterChange : "";
  return [
    ...adds.flatMap((step) =>
      describeMembers(step.members, "add", `${describeRole(step.members)}${formatVoterChange(step)}`),
    ),
    ...describeNewMemberClones(adds, { after, status }),
    ...steps.flatMap((step) => describeServiceChange(step, "createService", "created")),
    ...removes.flatMap((step) => describeRemoval(step, formatVoterChange(step))),
    ...steps.flatMap((step) => describeServiceChange(step, "deleteService", "removed")),
  ];
}

const describeMembers = (members: Group, label: string, suffix: string): ValidationProblem[] =>
  formatPlanList({ label, items: members.map(({ name }) => name), separator: ", ", suffix }).map((line) =>
    createPlanEntry(getGroupPath(members), line),
  );

function describeRemoval(
  { members, volumes, switchover }: RemoveStep,
  voterChange: string,
): ValidationProblem[] {
  const isSingle = members.length === 1;
  const own = isSingle ? "its volume" : "their volumes";
  const lostWith = ` with ${isSingle ? "its" : "their"} data`;
  const outcome =
    volumes === "none"
      ? lostWith
      : volumes === "retain"
        ? `; ${own} ${isSingle ? "is kept" : "are kept"}`
        : ` and ${own}`;
  const claims = members.map(({ name }) => resourceNames.dataVolume(name));
  const path: FieldPath = ["spec", "storage", "scaleIn"];
  const suffix = isSingle ? " is deleted with all its data" : " are deleted with all their data";
  const lost = formatPlanList({ label: "irreversible", items: claims, separator: ", ", suffix });
  return [
    ...describeMembers(members, "remove", `${outcome}${voterChange}`),
    ...(switchover
      ? [
          createPlanEntry(
            getGroupPath(members),
            "switchover: the primary is being removed, so another instance is promoted first",
          ),
        ]
      : []),
    ...(volumes === "delete" ? lost.map((line) => createPlanEntry(path, line)) : []),
  ];
}

function describeServiceChange(
  step: ChangePlanStep,
  kind: "createService" | "deleteService",
  outcome: string,
): ValidationProblem[] {
  return step.action === kind
    ? [createPlanEntry(["spec", "services"], `service: ${step.service} is ${outcome}`)]
    : [];
}

const countVoters = (spec: Spec): number =>
  listMembersInSpec("", spec).filter(({ kind }) => kind !== "learner").length;

const affectsVoters = ({ members: [first] }: AddStep | RemoveStep): boolean =>
  first !== undefined && first.kind !== "learner";

function describeRole([first]: Group): string {
  if (first?.kind === "witness") return " (votes, holds no data)";
  if (first?.kind !== "learner") return "";
  return (first.delay ?? "0s") === "0s"
    ? " (non-voting read replica)"
    : ` (non-voting read replica, delayed by ${first.delay})`;
}

function getGroupPath([first]: Group): FieldPath {
  if (first?.kind === "learner") return ["spec", "readReplicas"];
  return ["spec", first?.group === WITNESS_GROUP ? "witness" : "instances"];
}
