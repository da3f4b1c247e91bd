import type { WithdrawnAccount } from "../../mysqld/withdrawal/table";

/** Privileges or a role, as a grant adds them. */
export interface PrivilegeChange {
  /** The scope in GRANT syntax. A role has the global scope. */
  readonly scope: string;
  /** For the status, such as "SELECT on shop.orders". */
  readonly text: string;
  /** With CREATE, the grant succeeds even if its table does not exist. */
  readonly includesCreate?: true;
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
  /** Is attempted if `sql` fails. */
  readonly fallback?: DeclaredStateChange | undefined;
  readonly grants?: PrivilegeChange;
  /** Set on a revocation that loses nothing, as long as the wider grant which replaces it succeeds. */
  readonly withdrawsIfGrantFails?: WithdrawnAccount;
}
