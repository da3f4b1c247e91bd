/** Decides whether an account or database in MySQL belongs to a declared resource. */
import type { AccountHandover, DesiredDatabase } from "../../../api/wire/users";

/**
 * A resource also owns what its namesake created before the data moved to another namespace (ADR 0054), and
 * what its counterpart created before a promotion (ADR 0058). It never inherits something only to drop it.
 */
export function isOwnedBy(
  recordedOwner: string | undefined,
  { owner, present, counterpart }: Pick<DesiredDatabase, "owner" | "present" | "counterpart">,
  handover: AccountHandover | undefined,
): boolean {
  if (recordedOwner === owner) return true;
  if (recordedOwner === undefined || !present) return false;
  if (recordedOwner === counterpart) return true;
  if (handover === undefined) return false;
  const [namespace = "", name] = owner.split("/");
  const [formerNamespace = "", formerName] = recordedOwner.split("/");
  return (
    name === formerName && handover.to.includes(namespace) && !handover.notFrom.includes(formerNamespace)
  );
}
