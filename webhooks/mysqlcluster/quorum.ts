/** Protects the quorum when a cluster scales in. Removing a voter needs the votes of the others. */
import { listDeclaredVoters, type DeclaredMember } from "../../api/kinds/members";
import {
  applyClusterDefaults,
  type MySQLCluster,
  type MySQLClusterStatus,
} from "../../api/kinds/mysqlcluster";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { needsRepair, readMemberAssessments, type AssessedMember } from "../../api/plan/memberAssessment";
import { computeElectionQuorum } from "../../api/plan/quorum";
import { hasWaiver } from "../../api/kinds/waivers";
import type { ClusterAdmissionChange } from "./rule";

/**
 * Rejects removing voters while the quorum needs every reachable one, or if the remaining voters could not
 * elect a primary. The check uses the status, so a cluster without a status passes. `porpoise.dev/allow:
 * quorum-loss` overrides it.
 */
export function validateScaleInQuorum({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const status = previous?.status ?? next.status;
  if (previous === undefined || status?.quorum === undefined || hasWaiver(next, "quorum-loss")) return [];
  const [before, after] = [listDeclaredVoters(previous), listDeclaredVoters(next)];
  const remaining = before.filter(({ name }) => after.some((one) => one.name === name));
  // Instances that were added during an outage have not become voters, so that change can be reverted.
  const joined = status.quorum.alive === 0 ? before.slice(0, status.quorum.voters) : before;
  if (joined.every((member) => remaining.includes(member))) return [];
  const field = { path: findChangedPath(previous, next), changeText: `${before.length} -> ${after.length}` };
  if (previous.spec.stopped === true && status.quorum.alive === 0)
    return [
      rejectField(field.path, "a stopped cluster cannot remove voters", {
        got: field.changeText,
        remedy: "Start the cluster first.",
      }),
    ];
  const unfit = listUnfitVoters({ ...previous, status });
  return [
    ...requireSpareVoter(status.quorum, unfit, field),
    ...requireRemainingQuorum(remaining, unfit, { ...field, voterCount: after.length }),
  ].slice(0, 1);
}

interface ChangedField {
  readonly path: FieldPath;
  readonly changeText: string;
}

function requireSpareVoter(
  { alive = 0, needed = 0, voters = 0 }: NonNullable<MySQLClusterStatus["quorum"]>,
  unfit: readonly AssessedMember[],
  { path, changeText }: ChangedField,
): ValidationProblem[] {
  if (alive >= voters || alive > needed) return [];
  const remedy = unfit.length > 0 ? suggestRepair(unfit) : "Wait until all voters are reachable.";
  return [
    rejectField(path, `${alive} of ${voters} voters are reachable, and the quorum needs all of them`, {
      got: changeText,
      remedy,
    }),
  ];
}

function requireRemainingQuorum(
  remaining: readonly DeclaredMember[],
  unfit: readonly AssessedMember[],
  { path, changeText, voterCount }: ChangedField & { readonly voterCount: number },
): ValidationProblem[] {
  const unhealthy = unfit.filter(({ name }) => remaining.some((one) => one.name === name));
  if (unhealthy.length === 0 || remaining.length - unhealthy.length >= computeElectionQuorum(voterCount))
    return [];
  const state = unhealthy.every((one) => one.state === "Unreachable") ? "unreachable" : "unhealthy";
  const problem = `the remaining voters would have no quorum, because ${joinNames(unhealthy)} ${unhealthy.length === 1 ? "is" : "are"} ${state}`;
  return [rejectField(path, problem, { got: changeText, remedy: suggestRepair(unhealthy) })];
}

/** A member that the status does not list yet is not judged. */
const listUnfitVoters = (cluster: MySQLCluster): readonly AssessedMember[] =>
  readMemberAssessments(cluster)
    .filter(({ name }) => cluster.status?.members?.some((one) => one.name === name))
    .filter((one) => one.kind !== "learner" && (needsRepair(one) || one.state === "Empty"));

/** Returns the path of the field that removes the voters. */
function findChangedPath(previous: MySQLCluster, next: MySQLCluster): FieldPath {
  const [before, after] = [applyClusterDefaults(previous.spec), applyClusterDefaults(next.spec)];
  if (after.instances < before.instances) return ["spec", "instances"];
  return ["spec", before.witness !== undefined && after.witness === undefined ? "witness" : "skipOrdinals"];
}

const suggestRepair = (unhealthy: readonly AssessedMember[]): string =>
  `Repair ${joinNames(unhealthy)} first.`;
const joinNames = (list: readonly AssessedMember[]): string => list.map(({ name }) => name).join(", ");
