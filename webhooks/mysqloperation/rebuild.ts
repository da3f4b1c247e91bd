import { readFencedInstances } from "../../api/kinds/fences";
import { applyClusterDefaults } from "../../api/kinds/mysqlcluster";
import { getReplacedInstanceName, type MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import { resourceNames as objects } from "../../api/kinds/names";
import { usesEphemeralStorage } from "../../api/kinds/ephemeralStorage";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { formatCloneEstimate } from "../common/cloneEstimate";
import {
  getClusterWithMembers,
  rejectUnknownInstances,
  listSwitchoverTargets,
  type ClusterWithMembers,
  type OperationAdmissionChange,
} from "./facts";
import type { OperationTypeRules } from "./typeRules";

const REBUILD = ["spec", "rebuild", "instances"] as const;

export const rebuildRules: OperationTypeRules = {
  supportsForce: true,
  validateParameters: (change) => [
    ...rejectUnknownInstances(change, change.next.spec.rebuild?.instances),
    ...validateRebuildTargets(change),
    ...rejectBackupWithoutVolume(change),
  ],
  describePlan: ({ spec }, known) => describeRebuild(spec.rebuild, known),
};

/** A backup is restored onto the volume before the pod exists, which needs a persistent volume. */
function rejectBackupWithoutVolume({
  next,
  facts: { cluster },
}: OperationAdmissionChange): readonly ValidationProblem[] {
  const from = next.spec.rebuild?.from;
  if (from !== "backup" || !cluster || !usesEphemeralStorage(cluster.spec)) return [];
  const problem = `${cluster.metadata.name} uses storage.emptyDir, but restoring a backup requires persistent volumes`;
  return [rejectField(["spec", "rebuild", "from"], problem, { got: from, remedy: "Remove it." })];
}

/** A rebuild may discard an instance's data only if another copy exists. */
function validateRebuildTargets({ next, facts }: OperationAdmissionChange): readonly ValidationProblem[] {
  const { rebuild: request } = next.spec;
  const known = getClusterWithMembers(facts);
  if (!request || !known) return [];
  // An automatic replacement also applies to a witness, which has no data to lose.
  const all = known.desiredMembers
    .filter(({ name, kind }) => kind !== "witness" || name !== getReplacedInstanceName(next))
    .map(({ name }) => name);
  return request.instances
    .filter((name) => all.includes(name))
    .flatMap((name) => validateRebuildTarget(known, name, request.acceptLoss === true).slice(0, 1));
}

function validateRebuildTarget(
  known: ClusterWithMembers,
  name: string,
  acceptLoss: boolean,
): ValidationProblem[] {
  const { desiredMembers, members, status } = known;
  const refused = (problem: string, remedy: string): ValidationProblem =>
    rejectField(REBUILD, problem, { got: name, remedy });
  const kind = desiredMembers.find((one) => one.name === name)?.kind;
  if (kind === "witness") return [refused("is a witness, which holds no data", "Remove it.")];
  if (readFencedInstances(known.cluster)[name]) return [refused("is fenced", "Unfence it first.")];
  if (status.primary === name) return [refused("is the primary", "Switch over first.")];
  const copies = members.filter((one) => one.ready && one.role !== "witness" && one.name !== name);
  if (copies.length === 0)
    return [refused("has the last healthy copy of the data", "Repair another instance first.")];
  const own = members.find((one) => one.name === name);
  // The other volumes disappear with their pods, so losing those pods during the clone would lose all data.
  if (own?.volumeDeleted !== true && copies.every((one) => one.volumeDeleted === true))
    return [refused("has the only volume that is not deleted", "Wait until StorageHealthy is True.")];
  return [
    ...requireSpareVoter(known, name, kind === "learner"),
    ...rejectErrantTransactionLoss(own?.errant ?? "", name, acceptLoss),
  ];
}

function requireSpareVoter(
  { status, members, desiredMembers }: ClusterWithMembers,
  name: string,
  isLearner: boolean,
): ValidationProblem[] {
  if (isLearner || !status.quorum) return [];
  const { alive = 0, needed = 0, voters = 0 } = status.quorum;
  const counts = members.some((one) => one.name === name && one.role !== "unknown") ? 1 : 0;
  if (alive - counts >= needed) return [];
  const unreachable = members
    .filter(
      (one) =>
        one.role === "unknown" && desiredMembers.some((w) => w.name === one.name && w.kind !== "learner"),
    )
    .map((one) => one.name);
  const remedy =
    unreachable.length > 0 ? `Repair ${unreachable.join(", ")} first.` : "Set spec.instances: 3 first.";
  return [
    rejectField(REBUILD, `${alive} of ${voters} voters are reachable, and the quorum needs all of them`, {
      got: name,
      remedy,
    }),
  ];
}

function rejectErrantTransactionLoss(errant: string, name: string, acceptLoss: boolean): ValidationProblem[] {
  if (errant === "" || acceptLoss) return [];
  const problem = `${name} has errant transactions that a rebuild would discard (${errant})`;
  return [
    rejectField(["spec", "rebuild", "acceptLoss"], problem, {
      got: false,
      remedy: "Save them first, or set acceptLoss: true.",
    }),
  ];
}

function describeRebuild(
  { instances: names = [], from }: Partial<NonNullable<MySQLOperationSpec["rebuild"]>> = {},
  known: ClusterWithMembers,
): string[] {
  if (from === "backup") return describeRebuildFromBackup(names);
  const { cluster, status } = known;
  const hasDonor = (name: string): boolean => listSwitchoverTargets(known).some((one) => one !== name);
  const each = names.map(
    (name) => `rebuild: ${name} is wiped and cloned from ${hasDonor(name) ? "a replica" : "the primary"}`,
  );
  const { storage, config } = applyClusterDefaults(cluster.spec);
  const donor = names.every(hasDonor) ? "replica" : "primary";
  const cloneCount = names.length;
  const copy = formatCloneEstimate({ cloneCount, volumeSize: storage.size, status, donor, config });
  const orderNote = names.length > 1 ? ", one at a time" : "";
  const erasedVolumes = usesEphemeralStorage(cluster.spec) ? [] : describeErasedVolumes(names);
  return [...each, ...(copy === undefined ? [] : [`clone: ${copy}${orderNote}`]), ...erasedVolumes];
}

/** The controller selects the backup and checks binary log coverage when the operation starts. */
function describeRebuildFromBackup(names: readonly string[]): string[] {
  return [
    ...names.map(
      (name) =>
        `rebuild: ${name} is wiped and restored from the newest backup, then catches up with the primary`,
    ),
    ...describeErasedVolumes(names),
  ];
}

const describeErasedVolumes = (names: readonly string[]): string[] =>
  names.map((name) => `irreversible: ${objects.dataVolume(name)} is wiped and all its data is lost`);
