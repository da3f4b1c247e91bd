/**
 * Detects a cluster that had data but whose volumes are now all empty. Its members deliberately wait forever
 * instead of bootstrapping again, because only an administrator can know that the data no longer exists
 * anywhere.
 */
import { LABEL } from "../../../api/kinds/labels";
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import type { ClusterMembers } from "../../core/cluster/members/members";
import { hasEmptyRaftState } from "../../core/cluster/members/votes";
import {
  stalledCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

/** Every voter responds and none has ever voted, although the cluster had a primary. */
export function areAllVolumesEmpty({ initialised, members, observed }: ClusterStatusContext): boolean {
  const voters = members.all.filter(({ kind }) => kind !== "learner");
  const isSettled = observed.inPlaceRestore === undefined && observed.bootstrapProgress === undefined;
  const isEmpty = members.statuses.every(hasEmptyRaftState);
  // No members are observed while a cluster is paused.
  const isKnown = voters.length > 0 && voters.every(({ member }) => member !== undefined);
  return initialised && isSettled && isEmpty && isKnown;
}

/**
 * Quorum is lost and every missing voter responds with an empty volume, so neither waiting nor restarting
 * helps.
 */
export function isQuorumLostToEmptyVolumes({ quorum, missingVoters, all }: ClusterMembers): boolean {
  const isNew = (name: string): boolean => all.some((one) => one.name === name && one.member !== undefined);
  return quorum.alive < quorum.needed && missingVoters.length > 0 && missingVoters.every(isNew);
}

export function buildDataLostConditions(facts: ClusterStatusContext): readonly ConditionFinding[] {
  if (!areAllVolumesEmpty(facts)) return [];
  const { metadata, spec } = facts.cluster;
  const { name, namespace } = metadata;
  if (usesEphemeralStorage(spec)) {
    const again = `The cluster will not be reinitialised automatically: delete ${name} and recreate it`;
    const backup = "To start from a backup, remove spec.storage.emptyDir and set spec.bootstrap.restore";
    return [stalledCondition("DataLost", `All data was lost with the pods of ${name}. ${again}. ${backup}.`)];
  }
  const volumes = `kubectl delete pvc -n ${namespace} -l ${LABEL.cluster}=${name}`;
  const remedy = `To restore a backup, delete ${name} and its volumes (${volumes}), then recreate it with spec.bootstrap.restore.`;
  return [
    stalledCondition("DataLost", `All data has been lost: every volume of ${name} is empty. ${remedy}`),
  ];
}
