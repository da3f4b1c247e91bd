/**
 * An account's password expiry, reuse and failed-login options. Accounts that are created in SQL get the
 * cluster's password policy unless they have options of their own.
 */
import { escape } from "mysql2";
import type { PasswordPolicy, WantedUser } from "../../api/wire/users";
import type { Row } from "../mysqld/session";
import type { Change } from "./change";

/** As in mysql.user, null means the server's default and 0 disables the option. */
export interface Terms {
  readonly lifetimeDays: number | null;
  readonly history: number | null;
  readonly reuseDays: number | null;
  /** If this and `lockDays` are 0, failed logins never lock the account. */
  readonly failedLogins: number;
  readonly lockDays: number;
}

const DEFAULT: Terms = { lifetimeDays: null, history: null, reuseDays: null, failedLogins: 0, lockDays: 0 };

const lockOf = ({
  failedLogins = 0,
  lockDays = 1,
}: PasswordPolicy): Pick<Terms, "failedLogins" | "lockDays"> =>
  failedLogins === 0 ? { failedLogins: 0, lockDays: 0 } : { failedLogins, lockDays };

/** MySQL receives only hashes for a declared user, so it cannot enforce a password history. */
export const userTerms = ({ expires }: Pick<WantedUser, "expires">, policy: PasswordPolicy = {}): Terms => ({
  lifetimeDays: expires === true ? (policy.lifetimeDays ?? 0) : 0,
  history: 0,
  reuseDays: 0,
  ...lockOf(policy),
});

/** Returns the clause for CREATE USER and ALTER USER. */
export function termsClause({ lifetimeDays, history, reuseDays, failedLogins, lockDays }: Terms): string {
  const orDefault = (value: number | null, text = String(value)): string =>
    value === null ? "DEFAULT" : text;
  const expire = lifetimeDays === 0 ? "NEVER" : orDefault(lifetimeDays, `INTERVAL ${lifetimeDays} DAY`);
  return [
    `PASSWORD EXPIRE ${expire} PASSWORD HISTORY ${orDefault(history)}`,
    `PASSWORD REUSE INTERVAL ${orDefault(reuseDays, `${reuseDays} DAY`)}`,
    `FAILED_LOGIN_ATTEMPTS ${failedLogins} PASSWORD_LOCK_TIME ${lockDays < 0 ? "UNBOUNDED" : lockDays}`,
  ].join(" ");
}

export interface Attributes {
  readonly additional_password?: string;
  readonly Password_locking?: {
    readonly failed_login_attempts?: number;
    readonly password_lock_time_days?: number;
  };
  readonly metadata?: Readonly<Record<string, unknown>>;
}

/** The driver may already have parsed the JSON column. */
export const attributesOf = (value: unknown): Attributes =>
  (typeof value === "string" ? (JSON.parse(value) as Attributes | null) : (value as Attributes | null)) ?? {};

/** `row` comes from mysql.user. */
export function termsOf(row: Row): Terms {
  const number = (column: string): number | null => (row[column] === null ? null : Number(row[column]));
  const { Password_locking: lock = {} } = attributesOf(row["User_attributes"]);
  return {
    lifetimeDays: number("password_lifetime"),
    history: number("Password_reuse_history"),
    reuseDays: number("Password_reuse_time"),
    failedLogins: lock.failed_login_attempts ?? 0,
    lockDays: lock.password_lock_time_days ?? 0,
  };
}

export const isSameTerms = (a: Terms, b: Terms): boolean =>
  (Object.keys(DEFAULT) as (keyof Terms)[]).every((key) => a[key] === b[key]);

// Undeclared accounts

/** The attribute that marks an account whose password options come from the cluster's policy. */
const MARK = "porpoise_policy";

/** Selects the accounts that have a password and belong to no MySQLUser. */
export const READ_OTHERS = `SELECT user User, host Host, password_lifetime, Password_reuse_history, Password_reuse_time, User_attributes FROM mysql.user WHERE authentication_string <> '' AND user NOT LIKE 'mysql.%' AND NOT COALESCE(JSON_CONTAINS_PATH(User_attributes, 'one', '$.metadata.porpoise'), 0)`;

/** `isExempt` matches Porpoise's system accounts and the accounts in the cluster's Secrets. */
export function policyChanges(
  rows: readonly Row[],
  policy: PasswordPolicy = {},
  isExempt: (name: string) => boolean,
): Change[] {
  const { lifetimeDays = null, history = null, reuseDays = null } = policy;
  const wanted: Terms = { lifetimeDays, history, reuseDays, ...lockOf(policy) };
  return rows.flatMap((row) => {
    const found = termsOf(row);
    const isMarked = attributesOf(row["User_attributes"]).metadata?.[MARK] === true;
    const mayChange = isMarked || isSameTerms(found, DEFAULT);
    if (!mayChange || isSameTerms(found, wanted) || isExempt(String(row["User"]))) return [];
    const who = `${escape(String(row["User"]))}@${escape(String(row["Host"]))}`;
    const mark = JSON.stringify({ [MARK]: isSameTerms(wanted, DEFAULT) ? null : true });
    const sql = `ALTER USER ${who} ${termsClause(wanted)} ATTRIBUTE ${escape(mark)}`;
    // MySQL 9.7.4 applies EXPIRE DEFAULT only to the table, so the previous lifetime would stay in effect
    // until a restart.
    const isStale = wanted.lifetimeDays === null && found.lifetimeDays !== null;
    const before = isStale ? [`ALTER USER ${who} PASSWORD EXPIRE NEVER`] : [];
    return [...before, sql].map((one) => ({ sql: one, what: `password policy of ${who} set` }));
  });
}
