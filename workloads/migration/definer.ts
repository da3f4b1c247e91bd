/** Replaces a definer that is not migrated with the application account. */
import { escapeId } from "mysql2";
import type { MigrationDestination } from "../../api/wire/externalServer";

const NAME = "`((?:[^`]|``)*)`";
/** Matches the form that mysqld uses in the binary log and in SHOW CREATE. */
const DEFINER = new RegExp(
  `^((?:CREATE|ALTER)(?: OR REPLACE)?(?: ALGORITHM=\\w+)? DEFINER=)${NAME}@${NAME}`,
  "i",
);

/** The statement may be in any ASCII-compatible character set. All other bytes are preserved. */
export function rewriteDefiner(
  statement: Buffer,
  { owner, users = [] }: Pick<MigrationDestination, "owner" | "users">,
): Buffer {
  const [whole, before = "", user, host] = DEFINER.exec(statement.toString("latin1", 0, 2_048)) ?? [];
  if (whole === undefined) return statement;
  if (users.includes(Buffer.from(`${user}@${host}`, "latin1").toString().replaceAll("``", "`")))
    return statement;
  return Buffer.concat([
    Buffer.from(`${before}${escapeId(owner, true)}@\`%\``),
    statement.subarray(whole.length),
  ]);
}
