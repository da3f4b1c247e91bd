/** Distinguishes members that a damaged Secret makes unavailable from members that are lost. */
import { resourceNames } from "../../../api/kinds/names";
import type { ClusterMembers } from "../cluster/members/members";
import type { ObservedClusterState } from "../reconciler/observed";

/** Describes the incomplete Secret that keeps the missing voters from starting, if there is no majority. */
export const findSecretBlockingQuorum = (
  { leader, quorum }: ClusterMembers,
  { secretProblems }: Partial<ObservedClusterState>,
): string | undefined => (!leader && quorum.alive < quorum.needed ? secretProblems?.missingKeys : undefined);

/** True if the quorum only appears to be lost, because running voters cannot be authenticated. */
export function isQuorumHiddenByCertificates({ all, quorum, missingVoters }: ClusterMembers): boolean {
  const hidden = all.filter(
    ({ name, certificateMismatch }) => certificateMismatch && missingVoters.includes(name),
  );
  return quorum.alive < quorum.needed && quorum.alive + hidden.length >= quorum.needed;
}

/** Returns the cause and the remedy, or undefined if no member is affected. */
export function describeCertificateMismatch(cluster: string, { all }: ClusterMembers): string | undefined {
  const names = all.filter(({ certificateMismatch }) => certificateMismatch).map(({ name }) => name);
  if (names.length === 0) return undefined;
  const [ca, agent] = [resourceNames.caSecret(cluster), resourceNames.agentSecret(cluster)];
  return (
    `The controller cannot authenticate ${names.join(", ")} with Secret ${ca} and Secret ${agent}, which happens when they are deleted or overwritten. ` +
    `MySQL may still be serving. Restore ${ca}, or wait for the kubelet to deliver the new certificates. Do not force a failover or delete any volume.`
  );
}
