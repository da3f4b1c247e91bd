/** Refuses the connections of certain accounts, with statements in front of the user's `init_connect`. Pure. */
import { LINK_USERNAME } from "../../../api/kinds/reservedNames";
import { quoteString } from "../../../api/mysql/quote";
import { buildSetInitConnectPrefixSql } from "./heldLogins";

const MARK = "porpoise refuses logins";
const STALE_MARK = "porpoise refuses readers";
/** One of these appears in the error log for each refused connection. */
export const LOGIN_REFUSAL_TEXT = "access withdrawn on the primary";
export const STALE_REFUSAL_TEXT = "this replica is stale";

export interface MysqlAccount {
  readonly user: string;
  readonly host: string;
}

/** An account with a restricted host that matches these addresses or names of proxies. */
export interface ExposedAccount extends MysqlAccount {
  readonly proxies: readonly string[];
}

/** In hexadecimal, because the statement runs under the user's sql_mode and character set. */
const toHex = (text: string): string => `0x${Buffer.from(text).toString("hex")}`;

function buildAccountCondition(accounts: readonly MysqlAccount[]): string {
  const names = [...new Set(accounts.map(({ user, host }) => toHex(`${user}@${host}`)))].sort();
  return names.length === 0 ? "FALSE" : `CAST(CURRENT_USER() AS BINARY) IN (${names.join(",")})`;
}

/** The statement fails because the text is not a UUID. */
const buildRefusal = (condition: string, text: string): string =>
  `DO UUID_TO_BIN(IF(${condition}, _ascii ${toHex(text)}, NULL))`;

/** `exposed` are refused only through a proxy. Returns "" if there are no accounts. */
export function buildLoginRefusal(
  accounts: readonly MysqlAccount[],
  exposed: readonly ExposedAccount[] = [],
): string {
  const isWithdrawn = buildAccountCondition(accounts);
  if (exposed.length === 0) return accounts.length === 0 ? "" : buildRefusal(isWithdrawn, LOGIN_REFUSAL_TEXT);
  const proxies = [...new Set(exposed.flatMap((one) => one.proxies))].map(toHex).sort();
  const isProxied = `SUBSTRING_INDEX(CAST(USER() AS BINARY), ${toHex("@")}, -1) IN (${proxies.join(",")})`;
  return buildRefusal(
    `${isWithdrawn} OR (${isProxied} AND ${buildAccountCondition(exposed)})`,
    `${LOGIN_REFUSAL_TEXT}, or restricted host behind a proxy`,
  );
}

const SOCKET_SUFFIX = "@localhost";
const IS_OVER_NETWORK = `RIGHT(CAST(USER() AS BINARY), ${SOCKET_SUFFIX.length}) <> ${toHex(SOCKET_SUFFIX)}`;

/** Refuses every account, except on the Unix socket. The link's password never comes from a backup. */
export const COPIED_ACCOUNTS_REFUSAL = buildRefusal(
  `${IS_OVER_NETWORK} AND NOT (${buildAccountCondition([{ user: LINK_USERNAME, host: "%" }])})`,
  `${LOGIN_REFUSAL_TEXT} is unknown until the copied accounts are locked or current`,
);

/**
 * Refuses every other account, except on the Unix socket. With `endsWhenWritable`, a promotion does not have to
 * remove the statement before it admits clients.
 */
export function buildStaleRefusal(
  exempt: readonly MysqlAccount[],
  { endsWhenWritable }: { readonly endsWhenWritable: boolean },
): string {
  const conditions = [
    ...(endsWhenWritable ? ["@@global.super_read_only"] : []),
    IS_OVER_NETWORK,
    `NOT (${buildAccountCondition(exempt)})`,
  ];
  return buildRefusal(conditions.join(" AND "), STALE_REFUSAL_TEXT);
}

const buildPattern = (mark: string): string => `/[*] ${mark} [*]/ ([^;]*);`;
const findRefusal = (mark: string, initConnect: string): string =>
  new RegExp(buildPattern(mark)).exec(initConnect)?.[1] ?? "";

export const findLoginRefusal = (initConnect: string): string => findRefusal(MARK, initConnect);
export const findStaleRefusal = (initConnect: string): string => findRefusal(STALE_MARK, initConnect);

/** Sets the user's own value, without interrupting the refusals. */
export function buildSetUserInitConnectSql(value = ""): string {
  const refusals = [MARK, STALE_MARK].map(
    (mark) => `IFNULL(REGEXP_SUBSTR(@@global.init_connect, '${buildPattern(mark)}'), '')`,
  );
  return `SET GLOBAL init_connect=CONCAT(${refusals.join(", ")}, ${quoteString(value)})`;
}

export const buildSetLoginRefusalSql = (refusal: string): string =>
  buildSetInitConnectPrefixSql(MARK, refusal);
export const buildSetStaleRefusalSql = (refusal: string): string =>
  buildSetInitConnectPrefixSql(STALE_MARK, refusal);
