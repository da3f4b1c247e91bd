/** Decides whether an account or database in MySQL belongs to a declared resource. */
import type { AccountHandover, DesiredDatabase } from "../../api/wire/users";

/**
 * A resource also owns what its namesake created before the data moved to another namespace (ADR 0054). It
 * never inherits something only to drop it.
 */
export function isOwnedBy(
  recordedOwner: string | undefined,
  { owner, present }: Pick<DesiredDatabase, "owner" | "present">,
  handover: AccountHandover | undefined,
): boolean {
  if (recordedOwner === owner) return true;
  if (recordedOwner === undefined || handover === undefined || !present) return false;
  const [namespace = "", name] = owner.split("/");
  const [formerNamespace = "", formerName] = recordedOwner.split("/");
  return (
    name === formerName && handover.to.includes(namespace) && !handover.notFrom.includes(formerNamespace)
  );
}
