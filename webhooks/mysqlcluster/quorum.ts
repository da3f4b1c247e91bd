/** Protects the quorum when a cluster scales in. Removing a voter needs the votes of the others. */
import { listDeclaredVoters, type DeclaredMember } from "../../api/kinds/members";
import {
  applyClusterDefaults,
  type MySQLCluster,
  type MySQLClusterStatus,
} from "../../api/kinds/mysqlcluster";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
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
  const unreachable = listUnreachableVoters(before, status);
  return [
    ...requireSpareVoter(status.quorum, unreachable, field),
    ...requireRemainingQuorum(remaining, unreachable, { ...field, voterCount: after.length }),
  ].slice(0, 1);
}

interface ChangedField {
  readonly path: FieldPath;
  readonly changeText: string;
}

function requireSpareVoter(
  { alive = 0, needed = 0, voters = 0 }: NonNullable<MySQLClusterStatus["quorum"]>,
  unreachable: readonly DeclaredMember[],
  { path, changeText }: ChangedField,
): ValidationProblem[] {
  if (alive >= voters || alive > needed) return [];
  const remedy = unreachable.length > 0 ? suggestRepair(unreachable) : "Wait until all voters are reachable.";
  return [
    rejectField(path, `${alive} of ${voters} voters are reachable, and the quorum needs all of them`, {
      got: changeText,
      remedy,
    }),
  ];
}

function requireRemainingQuorum(
  remaining: readonly DeclaredMember[],
  unreachable: readonly DeclaredMember[],
  { path, changeText, voterCount }: ChangedField & { readonly voterCount: number },
): ValidationProblem[] {
  const unhealthy = remaining.filter((member) => unreachable.includes(member));
  if (unhealthy.length === 0 || remaining.length - unhealthy.length >= computeElectionQuorum(voterCount))
    return [];
  const problem = `the remaining voters would have no quorum, because ${joinNames(unhealthy)} ${unhealthy.length === 1 ? "is" : "are"} unreachable`;
  return [rejectField(path, problem, { got: changeText, remedy: suggestRepair(unhealthy) })];
}

function listUnreachableVoters(
  voters: readonly DeclaredMember[],
  { members = [] }: MySQLClusterStatus,
): readonly DeclaredMember[] {
  const unreachable = members
    .filter(({ role, ready }) => role === "unknown" && !ready)
    .map(({ name }) => name);
  return voters.filter(({ name }) => unreachable.includes(name));
}

/** Returns the path of the field that removes the voters. */
function findChangedPath(previous: MySQLCluster, next: MySQLCluster): FieldPath {
  const [before, after] = [applyClusterDefaults(previous.spec), applyClusterDefaults(next.spec)];
  if (after.instances < before.instances) return ["spec", "instances"];
  return ["spec", before.witness !== undefined && after.witness === undefined ? "witness" : "skipOrdinals"];
}

const suggestRepair = (unhealthy: readonly DeclaredMember[]): string =>
  `Repair ${joinNames(unhealthy)} first.`;
const joinNames = (list: readonly DeclaredMember[]): string => list.map(({ name }) => name).join(", ");
