/** Lists the views, routines, triggers and events of an account. */
import { buildDefinedObjectsSql } from "../../../api/mysql/definers";
import { toPlainText } from "../../../utils/plainText";
import { formatTextTable } from "../framework/output";
import type { RootSession } from "./rootSession";

export interface DefinedObject {
  readonly type: "FUNCTION" | "PROCEDURE" | "VIEW" | "TRIGGER" | "EVENT";
  readonly db: string;
  readonly name: string;
  /** The table of a trigger. */
  readonly table: string;
  /** As user@host. */
  readonly definer: string;
  readonly security: "DEFINER" | "INVOKER";
  /** RFC 3339. For a view, MySQL reports only when it was created. */
  readonly changedAt: string;
}

const matches = (db: string, name: string): string =>
  `${db} = o.db AND CAST(${name} AS BINARY) = CAST(o.name AS BINARY)`;
const CHANGED_AT = `CASE o.type
  WHEN 'VIEW' THEN (SELECT create_time FROM information_schema.tables WHERE table_schema = o.db AND table_name = o.name)
  WHEN 'TRIGGER' THEN (SELECT created FROM information_schema.triggers WHERE ${matches("trigger_schema", "trigger_name")})
  WHEN 'EVENT' THEN (SELECT last_altered FROM information_schema.events WHERE ${matches("event_schema", "event_name")})
  ELSE (SELECT last_altered FROM information_schema.routines WHERE ${matches("routine_schema", "routine_name")} AND CAST(routine_type AS BINARY) = CAST(o.type AS BINARY)) END`;

/** Functions come before the views that may call them. */
export async function listDefinedObjects(
  session: RootSession,
  users: readonly string[],
): Promise<DefinedObject[]> {
  const rows = await session.query(
    `SELECT o.*, DATE_FORMAT(${CHANGED_AT}, '%Y-%m-%dT%TZ') changed FROM (${buildDefinedObjectsSql(users)}) o ORDER BY type, db, name`,
  );
  // The client prints the name NULL like a missing value.
  return rows.map(({ type, db, name, tab, definer, security, changed }) => ({
    type: type as DefinedObject["type"],
    db: db ?? "NULL",
    name: name ?? "NULL",
    table: tab ?? "NULL",
    definer: definer ?? "",
    security: security as DefinedObject["security"],
    changedAt: changed ?? "",
  }));
}

export const describeObject = ({ type, db, name }: DefinedObject): string =>
  toPlainText(`${type.toLowerCase()} ${db}.${name}`);

export const formatObjectTable = (objects: readonly DefinedObject[]): string[] =>
  formatTextTable([
    ["TYPE", "NAME", "DEFINER", "LAST CHANGED"],
    ...objects.map(({ type, db, name, definer, changedAt }) =>
      [type.toLowerCase(), `${db}.${name}`, definer, changedAt].map(toPlainText),
    ),
  ]);
