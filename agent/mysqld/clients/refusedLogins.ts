/** Refuses the connections of certain accounts, with a statement in front of the user's `init_connect`. Pure. */
import { quoteString } from "../../../api/mysql/quote";
import { buildSetInitConnectPrefixSql } from "./heldLogins";

const MARK = "porpoise refuses logins";
/** Appears in the error log for each refused connection. */
export const LOGIN_REFUSAL_TEXT = "access withdrawn on the primary";

/** Returns "" if there are no accounts. The statement fails because its text is not a UUID. */
export function buildLoginRefusal(
  accounts: readonly { readonly user: string; readonly host: string }[],
): string {
  // In hexadecimal, because the statement runs under the user's sql_mode and character set.
  const toHex = (text: string): string => `0x${Buffer.from(text).toString("hex")}`;
  const names = [...new Set(accounts.map(({ user, host }) => toHex(`${user}@${host}`)))].sort();
  if (names.length === 0) return "";
  return `DO UUID_TO_BIN(IF(CAST(CURRENT_USER() AS BINARY) IN (${names.join(",")}), _ascii ${toHex(LOGIN_REFUSAL_TEXT)}, NULL))`;
}

const REFUSAL_PATTERN = `/[*] ${MARK} [*]/ ([^;]*);`;

export const findLoginRefusal = (initConnect: string): string =>
  new RegExp(REFUSAL_PATTERN).exec(initConnect)?.[1] ?? "";

/** Sets the user's own value, without interrupting the refusal. */
export const buildSetUserInitConnectSql = (value = ""): string =>
  `SET GLOBAL init_connect=CONCAT(IFNULL(REGEXP_SUBSTR(@@global.init_connect, '${REFUSAL_PATTERN}'), ''), ${quoteString(value)})`;

export const buildSetLoginRefusalSql = (refusal: string): string =>
  buildSetInitConnectPrefixSql(MARK, refusal);
