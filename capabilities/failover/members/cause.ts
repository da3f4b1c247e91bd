/** Explains why members cannot serve, from the errors that their agents report. */
import { hasFullVolume } from "../../../api/plan/memberAssessment";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { resourceNames } from "../../../api/kinds/names";

/** Groups members with the same error. Returns undefined if none reports one. */
export function describeMemberErrors(
  members: readonly MemberStatus[],
  namespace: string,
): string | undefined {
  const membersByCause = new Map<string, string[]>();
  for (const { name, cause } of members)
    if (cause !== undefined) membersByCause.set(cause, [...(membersByCause.get(cause) ?? []), name]);
  const [[, [first = ""] = []] = []] = membersByCause;
  if (first === "") return undefined;
  const each = [...membersByCause].map(([reason, names]) => `${names.join(", ")}: ${reason}`).join("; ");
  if (
    members.every((member) => member.cause === undefined || includesRemedy(member) || isAwaitingClone(member))
  )
    return each;
  const log = `kubectl logs ${resourceNames.pod(first)} -n ${namespace}`;
  return `${each}. If the error names a MySQL option, correct it in spec.config. Otherwise, run: ${log}`;
}

/** An agent reports its last error during a clone and between attempts. */
export const isAwaitingClone = ({ mysqld, cause, causeReason }: MemberStatus): boolean =>
  cause !== undefined && (mysqld === "cloning" || causeReason === "CloneFailed");

/** A keyring error includes its own remedy, and other conditions have those for an OOM kill and a full volume. */
const includesRemedy = ({ causeReason, disk }: MemberStatus): boolean =>
  hasFullVolume({ disk }) || causeReason === "KeyringUnavailable" || causeReason === "OutOfMemory";
