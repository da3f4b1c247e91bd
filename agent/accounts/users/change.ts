import type { WithdrawnAccount } from "../withdrawal/table";
import type { ExistingMysqlAccount } from "./mysqlAccounts";

/** Privileges or a role, as a grant or a revocation changes them. */
export interface PrivilegeChange {
  /** The scope in GRANT syntax. A role has the global scope. */
  readonly scope: string;
  /** For the status, such as "SELECT on shop.orders". */
  readonly text: string;
}

/** A statement that moves mysqld towards the declared state. */
export interface DeclaredStateChange {
  readonly sql: string;
  /** Runs only if `sql` has succeeded. */
  readonly followUpSql?: string;
  /** A description such as "INSERT on `shop`.* granted". */
  readonly description: string;
  /** The account that loses access, so that its sessions must end. */
  readonly withdraws?: WithdrawnAccount | undefined;
  /** The steps of a password change build on each other. */
  readonly setsPassword?: true;
  readonly grants?: PrivilegeChange;
  /** Set on a revocation that may wait for a grant which replaces it. */
  readonly revokes?: PrivilegeChange | undefined;
}

/** Without `changes` and `problem`, MySQL already matches the resource. */
export interface DeclaredResourcePlan {
  readonly owner: string;
  readonly changes: readonly DeclaredStateChange[];
  readonly problem?: string;
  readonly shouldBeAbsent: boolean;
  readonly hosts?: readonly string[];
  /** For a user: true if all its accounts exist with the desired passwords. */
  readonly hasPasswords?: boolean;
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
