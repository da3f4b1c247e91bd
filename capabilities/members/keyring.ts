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
    stuck("SecretIncomplete", `${first.keyring?.problem}: ${who} would not start again. Put the key back.`),
  ];
}

/** Pods can see a changed Secret minutes apart. */
function beingReplaced(members: readonly MemberStatus[], key: string): Finding[] {
  const keys = new Set(members.flatMap(({ keyring }) => keyring?.closedBy ?? []));
  if (keys.size < 2) return [];
  const message = `The key of the data is being replaced: keep the former one as ${key}.former until this is over.`;
  return [{ type: "Reconciling", status: "True", reason: "Updating", message }];
}
