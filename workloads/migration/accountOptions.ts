/** Translates a row of the source's mysql.user into the options of CREATE USER. Pure. */
import { quoteString } from "../../api/mysql/quote";
import { isJsonObject } from "../../utils/isJsonObject";
import { parseJsonObject, type TextRow } from "./sourceAccounts";

/** The plugin mysql_no_login, and a negative connection limit in MariaDB, also prevent every login. */
export const isAccountLocked = (row: TextRow = {}): boolean =>
  row["account_locked"] === "Y" ||
  row["plugin"] === "mysql_no_login" ||
  Number(row["max_user_connections"]) < 0;

export const needsClientCertificate = ({ ssl_type: type }: TextRow = {}): boolean =>
  type === "X509" || type === "SPECIFIED";

export const readUserAttributes = (row: TextRow = {}) => parseJsonObject(row["User_attributes"]);

/** The values come from the source, so none reaches a statement as text. */
const toCount = (value: unknown): number => Math.max(0, Math.trunc(Number(value)) || 0);

function buildTlsRequirement(row: TextRow): string {
  const specified = Object.entries({ CIPHER: "ssl_cipher", ISSUER: "x509_issuer", SUBJECT: "x509_subject" })
    .filter(([, column]) => row[column])
    .map(([keyword, column]) => `${keyword} ${quoteString(row[column] ?? "")}`);
  if (specified.length > 0) return specified.join(" AND ");
  if (needsClientCertificate(row)) return "X509";
  return row["ssl_type"] ? "SSL" : "NONE";
}

const RESOURCE_LIMITS = {
  MAX_QUERIES_PER_HOUR: "max_questions",
  MAX_UPDATES_PER_HOUR: "max_updates",
  MAX_CONNECTIONS_PER_HOUR: "max_connections",
  MAX_USER_CONNECTIONS: "max_user_connections",
};

/** A NULL column means that the server's variable applies, which is also the default of CREATE USER. */
const PASSWORD_OPTIONS: Readonly<Record<string, (value: string) => string>> = {
  password_lifetime: (days) =>
    `PASSWORD EXPIRE ${toCount(days) === 0 ? "NEVER" : `INTERVAL ${toCount(days)} DAY`}`,
  Password_reuse_history: (count) => `PASSWORD HISTORY ${toCount(count)}`,
  Password_reuse_time: (days) => `PASSWORD REUSE INTERVAL ${toCount(days)} DAY`,
  Password_require_current: (flag) => `PASSWORD REQUIRE CURRENT${flag === "Y" ? "" : " OPTIONAL"}`,
};

function buildLockingOptions({ Password_locking: locking }: Readonly<Record<string, unknown>>): string[] {
  if (!isJsonObject(locking)) return [];
  const { failed_login_attempts: attempts, password_lock_time_days: days } = locking;
  return [
    `FAILED_LOGIN_ATTEMPTS ${toCount(attempts)} PASSWORD_LOCK_TIME ${days === -1 ? "UNBOUNDED" : toCount(days)}`,
  ];
}

export const buildAccountOptions = (row: TextRow): string =>
  [
    `REQUIRE ${buildTlsRequirement(row)} WITH`,
    ...Object.entries(RESOURCE_LIMITS).map(([option, column]) => `${option} ${toCount(row[column])}`),
    ...Object.entries(PASSWORD_OPTIONS).flatMap(([column, build]) => {
      const value = row[column];
      return value === undefined ? [] : [build(value)];
    }),
    ...buildLockingOptions(readUserAttributes(row)),
    ...(isAccountLocked(row) ? ["ACCOUNT LOCK"] : []),
  ].join(" ");
