/** The changes for one declared resource. */
import type { DeclaredStateChange } from "./change";
import type { ExistingMysqlAccount } from "./mysqlAccounts";

/** Without `changes` and `problem`, MySQL already matches the resource. */
export interface DeclaredResourcePlan {
  readonly owner: string;
  readonly changes: readonly DeclaredStateChange[];
  readonly problem?: string;
  readonly shouldBeAbsent: boolean;
  readonly hosts?: readonly string[];
  /** For a user: true if all its accounts exist with the desired passwords. */
  readonly hasPasswords?: boolean;
  /** For a user: true if none of its accounts can log in. */
  readonly isLocked?: boolean;
  /** For a user: true if its passwords are set, and its sessions have been ended for the declared compromise. */
  readonly hasEndedSessions?: boolean;
  /** For a user: its accounts that define stored objects. */
  readonly definers?: readonly DefinerAccount[];
  /** For a database that exists: its name. Changing it locks its tables, and can take long. */
  readonly existingDatabase?: string;
}

export interface KeyedPlan extends DeclaredResourcePlan {
  /** Identifies the resource among users, logins and databases. */
  readonly key: string;
  readonly isDatabase?: true;
}

export interface DefinerAccount {
  readonly account: ExistingMysqlAccount;
  /** The account is no longer declared. */
  readonly isKept: boolean;
  /** Changes when an object is created or dropped. */
  readonly objectsDigest: string;
}
