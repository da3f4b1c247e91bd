/**
 * Detects a cluster that had data but whose volumes are now all empty. Its members deliberately wait forever
 * instead of bootstrapping again, because only an administrator can know that the data no longer exists
 * anywhere.
 */
import { LABEL } from "../../api/kinds/labels";
import { isInPods } from "../../api/kinds/podData";
import type { Members } from "../cluster/members/members";
import { isBlank } from "../cluster/members/votes";
import { stuck, type Facts, type Finding } from "../run/status/facts";

/** Every voter responds and none has ever voted, although the cluster had a primary. */
export function isEmptied({ initialised, members, observed }: Facts): boolean {
  const voters = members.all.filter(({ kind }) => kind !== "learner");
  const isSettled = observed.exchange === undefined && observed.restoring === undefined;
  const isEmpty = members.answers.every(isBlank);
  // No members are observed while a cluster is paused.
  const isKnown = voters.length > 0 && voters.every(({ member }) => member !== undefined);
  return initialised && isSettled && isEmpty && isKnown;
}

/**
 * Quorum is lost and every missing voter responds with an empty volume, so neither waiting nor restarting
 * helps.
 */
export function lacksVolumes({ quorum, missing, all }: Members): boolean {
  const isNew = (name: string): boolean => all.some((one) => one.name === name && one.member !== undefined);
  return quorum.alive < quorum.needed && missing.length > 0 && missing.every(isNew);
}

export function emptied(facts: Facts): readonly Finding[] {
  if (!isEmptied(facts)) return [];
  const { metadata, spec } = facts.cluster;
  const { name } = metadata;
  if (isInPods(spec)) {
    const again = `The cluster will not be reinitialised automatically: delete ${name} and recreate it`;
    const backup = "To start from a backup, remove spec.storage.emptyDir and set spec.bootstrap.restore";
    return [stuck("DataLost", `All data was lost with the pods of ${name}. ${again}. ${backup}.`)];
  }
  const volumes = `kubectl delete pvc -l ${LABEL.cluster}=${name}`;
  const remedy = `To restore a backup, delete ${name} and its volumes (${volumes}), then recreate it with spec.bootstrap.restore.`;
  return [stuck("DataLost", `All data has been lost: every volume of ${name} is empty. ${remedy}`)];
}
