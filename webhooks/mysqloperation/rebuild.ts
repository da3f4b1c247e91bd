import { fencesOf } from "../../api/kinds/fences";
import { withDefaults } from "../../api/kinds/mysqlcluster";
import type { MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import { names as objects } from "../../api/kinds/names";
import { isInPods } from "../../api/kinds/podData";
import { refuse, type Problem } from "../../api/kinds/problem";
import { copyText } from "../common/copy";
import { knownOf, refuseStrangers, successors, type KnownCluster, type OperationChange } from "./facts";
import type { TypeRules } from "./typeRules";

const REBUILD = ["spec", "rebuild", "instances"] as const;

export const rebuild: TypeRules = {
  takesForce: true,
  ofBlock: (change) => [
    ...refuseStrangers(change, change.next.spec.rebuild?.instances),
    ...refuseLastCopies(change),
    ...refuseBackup(change),
  ],
  plan: ({ spec }, known) => rebuildLines(spec.rebuild, known),
};

/** A backup is restored onto the volume before the pod exists, which needs a persistent volume. */
function refuseBackup({ next, facts: { cluster } }: OperationChange): readonly Problem[] {
  const from = next.spec.rebuild?.from;
  if (from !== "backup" || !cluster || !isInPods(cluster.spec)) return [];
  const what = `${cluster.metadata.name} uses storage.emptyDir, but restoring a backup requires persistent volumes`;
  return [refuse(["spec", "rebuild", "from"], what, { got: from, remedy: "Remove it." })];
}

/** A rebuild may discard an instance's data only if another copy exists. */
function refuseLastCopies({ next, facts }: OperationChange): readonly Problem[] {
  const { rebuild: asked } = next.spec;
  const known = knownOf(facts);
  if (!asked || !known) return [];
  const all = known.wanted.map(({ name }) => name);
  return asked.instances
    .filter((name) => all.includes(name))
    .flatMap((name) => rebuildOne(known, name, asked.acceptLoss === true).slice(0, 1));
}

function rebuildOne(known: KnownCluster, name: string, acceptLoss: boolean): Problem[] {
  const { wanted, members, status } = known;
  const refused = (what: string, remedy: string): Problem => refuse(REBUILD, what, { got: name, remedy });
  const kind = wanted.find((one) => one.name === name)?.kind;
  if (kind === "witness") return [refused("is a witness, which holds no data", "Remove it.")];
  if (fencesOf(known.cluster)[name]) return [refused("is fenced", "Unfence it first.")];
  if (status.primary === name) return [refused("is the primary", "Switch over first.")];
  const copies = members.filter((one) => one.ready && one.role !== "witness" && one.name !== name);
  if (copies.length === 0)
    return [refused("has the last healthy copy of the data", "Repair another instance first.")];
  const own = members.find((one) => one.name === name);
  // The other volumes disappear with their pods, so losing those pods during the clone would lose all data.
  if (own?.volumeDeleted !== true && copies.every((one) => one.volumeDeleted === true))
    return [refused("has the only volume that is not deleted", "Wait until StorageHealthy is True.")];
  return [...noneToSpare(known, name, kind === "learner"), ...loss(own?.errant ?? "", name, acceptLoss)];
}

function noneToSpare({ status, members, wanted }: KnownCluster, name: string, isLearner: boolean): Problem[] {
  if (isLearner || !status.quorum) return [];
  const { alive = 0, needed = 0, voters = 0 } = status.quorum;
  const counts = members.some((one) => one.name === name && one.role !== "unknown") ? 1 : 0;
  if (alive - counts >= needed) return [];
  const ill = members
    .filter(
      (one) => one.role === "unknown" && wanted.some((w) => w.name === one.name && w.kind !== "learner"),
    )
    .map((one) => one.name);
  const remedy = ill.length > 0 ? `Repair ${ill.join(", ")} first.` : "Set spec.instances: 3 first.";
  return [
    refuse(REBUILD, `${alive} of ${voters} voters are reachable, and the quorum needs all of them`, {
      got: name,
      remedy,
    }),
  ];
}

function loss(errant: string, name: string, acceptLoss: boolean): Problem[] {
  if (errant === "" || acceptLoss) return [];
  const what = `${name} has errant transactions that a rebuild would discard (${errant})`;
  return [
    refuse(["spec", "rebuild", "acceptLoss"], what, {
      got: false,
      remedy: "Save them first, or set acceptLoss: true.",
    }),
  ];
}

function rebuildLines(
  { instances: names = [], from }: Partial<NonNullable<MySQLOperationSpec["rebuild"]>> = {},
  known: KnownCluster,
): string[] {
  if (from === "backup") return refillLines(names);
  const { cluster, status } = known;
  const hasDonor = (name: string): boolean => successors(known).some((one) => one !== name);
  const each = names.map(
    (name) => `rebuild: ${name} is wiped and cloned from ${hasDonor(name) ? "a replica" : "the primary"}`,
  );
  const { storage, config } = withDefaults(cluster.spec);
  const donor = names.every(hasDonor) ? "replica" : "primary";
  const copy = copyText({ copies: names.length, size: storage.size, status, donor, config });
  const turns = names.length > 1 ? ", one at a time" : "";
  const gone = isInPods(cluster.spec) ? [] : emptied(names);
  return [...each, ...(copy === undefined ? [] : [`clone: ${copy}${turns}`]), ...gone];
}

/** The controller selects the backup and checks binary log coverage when the operation starts. */
function refillLines(names: readonly string[]): string[] {
  return [
    ...names.map(
      (name) =>
        `rebuild: ${name} is wiped and restored from the newest backup, then catches up with the primary`,
    ),
    ...emptied(names),
  ];
}

const emptied = (names: readonly string[]): string[] =>
  names.map((name) => `irreversible: ${objects.dataVolume(name)} is wiped and all its data is lost`);
