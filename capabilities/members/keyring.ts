/** Derives conditions from what the members report about the user's encryption key. */
import type { MemberStatus } from "../../api/wire/memberStatus";
import { stuck, type Facts, type Finding } from "../run/status/facts";

export function keyringFindings({ cluster, members }: Facts): readonly Finding[] {
  const { encryption } = cluster.spec;
  if (encryption === undefined) return [];
  return [...unusable(members.answers), ...beingReplaced(members.answers, encryption.keyring.key ?? "key")];
}

/**
 * A missing key has no other symptom, because members keep their keys in memory until their pods terminate.
 */
function unusable(members: readonly MemberStatus[]): Finding[] {
  const [first, ...others] = members.filter(({ keyring }) => keyring?.problem !== undefined);
  if (first === undefined) return [];
  const who = [first, ...others].map(({ name }) => name).join(", ");
  return [
    stuck(
      "SecretIncomplete",
      `${first.keyring?.problem}. Restore the key, or ${who} will be unable to restart.`,
    ),
  ];
}

/** Pods can see a changed Secret minutes apart. */
function beingReplaced(members: readonly MemberStatus[], key: string): Finding[] {
  const keys = new Set(members.flatMap(({ keyring }) => keyring?.closedBy ?? []));
  if (keys.size < 2) return [];
  const message = `The encryption key is being rotated. Keep the previous key in the Secret as ${key}.former until the rotation completes.`;
  return [{ type: "Reconciling", status: "True", reason: "Updating", message }];
}
