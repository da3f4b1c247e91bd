/** Replaces a definer that is not migrated with the application account. */
import { quoteIdentifier } from "../../api/mysql/quote";
import type { MigrationDestination } from "../../api/wire/externalServer";

/** Names are in double quotes under ANSI_QUOTES. */
const NAME = '(`(?:[^`]|``)*`|"(?:[^"]|"")*")';
/** Matches the form that mysqld uses in the binary log and in SHOW CREATE. A MariaDB role has no host. */
const DEFINER = new RegExp(
  `^((?:CREATE|ALTER)(?: OR REPLACE)?(?: ALGORITHM=\\w+)? DEFINER=)${NAME}(?:@${NAME})?`,
  "i",
);

const matchDefiner = (statement: Buffer) => DEFINER.exec(statement.toString("latin1", 0, 2_048));

/** Checks whether the statement defines a view or a stored program. */
export const hasDefiner = (statement: Buffer): boolean => matchDefiner(statement) !== null;

const unquote = (name: string): string =>
  name.slice(1, -1).replaceAll(name.charAt(0).repeat(2), name.charAt(0));

/** The statement may be in any ASCII-compatible character set. All other bytes are preserved. */
export function rewriteDefiner(
  statement: Buffer,
  { owner, users = [] }: Pick<MigrationDestination, "owner" | "users">,
): Buffer {
  const [whole, before = "", user = "", host = "`%`"] = matchDefiner(statement) ?? [];
  if (whole === undefined) return statement;
  if (users.includes(Buffer.from(`${unquote(user)}@${unquote(host)}`, "latin1").toString())) return statement;
  return Buffer.concat([
    Buffer.from(`${before}${quoteIdentifier(owner)}@\`%\``),
    statement.subarray(whole.length),
  ]);
}
