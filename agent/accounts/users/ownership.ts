/** Decides whether an account or database in MySQL belongs to a declared resource. */
import type { AccountHandover, DesiredDatabase, DesiredUser } from "../../../api/wire/users";
import type { ExistingMysqlAccount } from "./mysqlAccounts";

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

export const isSameNamespace = (owner: string | undefined, other: string): boolean =>
  owner?.split("/")[0] === other.split("/")[0];

/**
 * A locked copy goes to the MySQLUser with its user name, whatever that resource is called, unless its former owner
 * is declared too. The copies for other hosts go with it, because MySQL would prefer them for some clients and share
 * their database privileges. A tenant takes over only what its own namespace had.
 */
export const takesOverCopy = (
  { isCopied, owner }: Pick<ExistingMysqlAccount, "isCopied" | "owner">,
  user: Pick<DesiredUser, "owner" | "present" | "hashes" | "isTenant">,
  declaredOwners: ReadonlySet<string>,
): boolean =>
  isCopied === true &&
  user.present &&
  user.hashes.length > 0 &&
  (owner === undefined || !declaredOwners.has(owner)) &&
  (!user.isTenant || isSameNamespace(owner, user.owner));
