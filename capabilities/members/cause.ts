/** Explains why members cannot serve, from the errors that their agents report. */
import type { MemberStatus } from "../../api/wire/memberStatus";
import { names } from "../../api/kinds/names";

/** Groups members with the same error. Returns undefined if none reports one. */
export function causeOf(members: readonly MemberStatus[]): string | undefined {
  const whose = new Map<string, string[]>();
  for (const { name, cause } of members)
    if (cause !== undefined) whose.set(cause, [...(whose.get(cause) ?? []), name]);
  const [[, [first = ""] = []] = []] = whose;
  if (first === "") return undefined;
  const each = [...whose].map(([why, who]) => `${who.join(", ")}: ${why}`).join("; ");
  if (members.every((member) => member.cause === undefined || includesRemedy(member))) return each;
  const log = `kubectl logs ${names.pod(first)}`;
  return `${each}. If the error names a MySQL option, correct it in spec.config. Otherwise, run: ${log}`;
}

/** A keyring error includes its own remedy. Agents up to 0.3.0 send no `causeReason`, so their text is matched. */
function includesRemedy({ cause = "", causeReason }: MemberStatus): boolean {
  return causeReason === undefined
    ? /\bof Secret |^Secret /.test(cause)
    : causeReason === "KeyringUnavailable";
}
