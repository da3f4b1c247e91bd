/** Protects the quorum when a cluster scales in. Removing a voter needs the votes of the others. */
import { votersOf, type SpecMember } from "../../api/kinds/members";
import { withDefaults, type MySQLCluster, type MySQLClusterStatus } from "../../api/kinds/mysqlcluster";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { electionQuorum } from "../../api/plan/quorum";
import { isAllowed } from "../../api/kinds/waivers";
import type { Change } from "./rule";

/**
 * Rejects removing voters while the quorum needs every reachable one, or if the remaining voters could not
 * elect a primary. The check uses the status, so a cluster without a status passes. `porpoise.dev/allow:
 * quorum-loss` overrides it.
 */
export function validateQuorum({ next, previous }: Change): Problem[] {
  const status = previous?.status ?? next.status;
  if (previous === undefined || status?.quorum === undefined || isAllowed(next, "quorum-loss")) return [];
  const [before, after] = [votersOf(previous), votersOf(next)];
  const staying = before.filter(({ name }) => after.some((one) => one.name === name));
  if (staying.length === before.length) return [];
  const said = { path: pathOf(previous, next), got: `${before.length} -> ${after.length}` };
  const silent = silentOf(before, status);
  return [
    ...noneToSpare(status.quorum, silent, said),
    ...fewStaying(staying, silent, { ...said, size: after.length }),
  ].slice(0, 1);
}

interface Said {
  readonly path: Path;
  readonly got: string;
}

function noneToSpare(
  { alive = 0, needed = 0, voters = 0 }: NonNullable<MySQLClusterStatus["quorum"]>,
  silent: readonly SpecMember[],
  { path, got }: Said,
): Problem[] {
  if (alive >= voters || alive > needed) return [];
  const remedy = silent.length > 0 ? repair(silent) : "Wait until all voters are reachable.";
  return [
    refuse(path, `${alive} of ${voters} voters are reachable, and the quorum needs all of them`, {
      got,
      remedy,
    }),
  ];
}

function fewStaying(
  staying: readonly SpecMember[],
  silent: readonly SpecMember[],
  { path, got, size }: Said & { readonly size: number },
): Problem[] {
  const ill = staying.filter((member) => silent.includes(member));
  if (ill.length === 0 || staying.length - ill.length >= electionQuorum(size)) return [];
  const what = `the remaining voters would have no quorum, because ${namesOf(ill)} ${ill.length === 1 ? "is" : "are"} unreachable`;
  return [refuse(path, what, { got, remedy: repair(ill) })];
}

function silentOf(
  voters: readonly SpecMember[],
  { members = [] }: MySQLClusterStatus,
): readonly SpecMember[] {
  const silent = members.filter(({ role, ready }) => role === "unknown" && !ready).map(({ name }) => name);
  return voters.filter(({ name }) => silent.includes(name));
}

/** Returns the path of the field that removes the voters. */
function pathOf(previous: MySQLCluster, next: MySQLCluster): Path {
  const [before, after] = [withDefaults(previous.spec), withDefaults(next.spec)];
  if (after.instances < before.instances) return ["spec", "instances"];
  return ["spec", before.witness !== undefined && after.witness === undefined ? "witness" : "skipOrdinals"];
}

const repair = (ill: readonly SpecMember[]): string => `Repair ${namesOf(ill)} first.`;
const namesOf = (list: readonly SpecMember[]): string => list.map(({ name }) => name).join(", ");
