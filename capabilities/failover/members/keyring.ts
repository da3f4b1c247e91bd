/** Derives conditions from what the members report about the user's encryption key. */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import {
  falseCondition,
  joinInstanceNames,
  stalledCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

export function buildKeyringConditions({
  cluster,
  members,
}: ClusterStatusContext): readonly ConditionFinding[] {
  const { encryption } = cluster.spec;
  if (encryption === undefined) return [];
  const { file, secretName } = encryption.keyring;
  return [
    ...reportUnusableKey(members.statuses),
    ...reportSuspectKey(members.statuses, file ?? `Secret ${secretName}`),
  ];
}

/**
 * A missing key has no other symptom, because members keep their keys in memory until their pods terminate.
 */
function reportUnusableKey(members: readonly MemberStatus[]): ConditionFinding[] {
  const [first, ...others] = members.filter(({ keyring }) => keyring?.problem !== undefined);
  if (first === undefined) return [];
  const names = [first, ...others].map(({ name }) => name).join(", ");
  return [
    stalledCondition(
      "SecretIncomplete",
      `${first.keyring?.problem}. Restore the key, or ${names} may be unable to restart.`,
    ),
  ];
}

/** The cluster keeps working with such a key, but the copy that the user has saved may be a different value. */
function reportSuspectKey(members: readonly MemberStatus[], place: string): ConditionFinding[] {
  const affected = members.filter(({ keyring }) => keyring?.hasSuspectKey);
  // Tables in plain text are the more urgent finding of the same condition.
  if (affected.length === 0 || members.some(({ keyring }) => keyring?.tablespaces?.plain)) return [];
  const message =
    `The encryption key that ${joinInstanceNames(affected)} read from ${place} looks like a message or a template's ` +
    "output. The volumes and physical backups need exactly this text. Save it, rotate to a random key, and take a backup.";
  return [falseCondition("Encrypted", "SuspectKey", message)];
}
