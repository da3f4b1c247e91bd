/** What an account that does not come along has defined becomes the application's. Pure. */
import { escapeId } from "mysql2";
import type { Destination } from "../../api/wire/outside";

const NAME = "`((?:[^`]|``)*)`";
/** As mysqld writes it, in its log and for SHOW CREATE. */
const DEFINER = new RegExp(
  `^((?:CREATE|ALTER)(?: OR REPLACE)?(?: ALGORITHM=\\w+)? DEFINER=)${NAME}@${NAME}`,
  "i",
);

/** `statement`: in any character set that has ASCII's; its other bytes stay. */
export function withDefiner(
  statement: Buffer,
  { owner, users = [] }: Pick<Destination, "owner" | "users">,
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
