/** Accounts of a server outside do not come along: what they have defined becomes the application's. Pure. */
import { escapeId } from "mysql2";

const NAME = "`(?:[^`]|``)*`";
/** As mysqld writes it, in its log and for SHOW CREATE. */
const DEFINER = new RegExp(
  `^((?:CREATE|ALTER)(?: OR REPLACE)?(?: ALGORITHM=\\w+)? DEFINER=)${NAME}@${NAME}`,
  "i",
);

/** `statement`: in any character set that has ASCII's; its other bytes stay. */
export function withDefiner(statement: Buffer, owner: string): Buffer {
  const [whole, before = ""] = DEFINER.exec(statement.toString("latin1", 0, 2_048)) ?? [];
  if (whole === undefined) return statement;
  return Buffer.concat([
    Buffer.from(`${before}${escapeId(owner, true)}@\`%\``),
    statement.subarray(whole.length),
  ]);
}
