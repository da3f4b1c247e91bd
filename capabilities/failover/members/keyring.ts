/** Derives conditions from what the members report about the user's encryption key. */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import {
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
  const { file, key = "key" } = encryption.keyring;
  const formerKeyLocation = file === undefined ? `the Secret as ${key}.former` : `${file}.former`;
  return [...reportUnusableKey(members.statuses), ...reportKeyRotation(members.statuses, formerKeyLocation)];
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
      `${first.keyring?.problem}. Restore the key, or ${names} will be unable to restart.`,
    ),
  ];
}

/** Pods can see a changed key minutes apart. */
function reportKeyRotation(members: readonly MemberStatus[], formerKeyLocation: string): ConditionFinding[] {
  const keys = new Set(members.flatMap(({ keyring }) => keyring?.closedBy ?? []));
  if (keys.size < 2) return [];
  const message = `The encryption key is being rotated. Keep the previous key in ${formerKeyLocation} until the rotation completes.`;
  return [{ type: "Reconciling", status: "True", reason: "Updating", message }];
}
