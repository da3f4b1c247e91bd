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
  // What is wrong with the user's key says itself what to do.
  if ([...whose.keys()].every((why) => /\bof Secret |^Secret /.test(why))) return each;
  const log = `kubectl logs ${names.pod(first)}`;
  return `${each}. Where that names an option, set another value in spec.config; else see: ${log}`;
}
