/** Reads everything about a view or stored program that must survive a change of its definer. */
import { quoteQualifiedName, quoteString } from "../../../api/mysql/quote";
import type { DefinedObject } from "./definedObjects";
import type { RootSession } from "./rootSession";

/** The result of SHOW CREATE. Each character of `statement` is one byte. */
export interface ShownDefinition {
  readonly statement: string;
  readonly sqlMode: string;
  readonly timeZone: string;
  readonly charset: string;
  readonly collation: string;
  /** The database's default when the object was created, which its variables have. Empty for a view. */
  readonly databaseCollation: string;
}

export interface RoutineGrant {
  readonly user: string;
  readonly host: string;
  /** Separated by commas, with "Grant" for GRANT OPTION. */
  readonly privileges: string;
}

export interface ObjectDefinition extends ShownDefinition {
  /** The database's default now. */
  readonly currentDatabaseCollation: string;
  /** For a routine. */
  readonly comment: string;
  readonly returnType: string;
  readonly grants: readonly RoutineGrant[];
  /** For a trigger: the names of all with the same table, time and event, in the order in which they fire. */
  readonly firingOrder: readonly string[];
  /** For an event. */
  readonly onCompletion: string;
}

export function parseShownDefinition(
  row: Readonly<Record<string, string | null | undefined>>,
): ShownDefinition {
  const column = Object.keys(row).find((name) => /^(Create |SQL Original Statement$)/.test(name));
  return {
    statement: row[column ?? ""] ?? "",
    sqlMode: row["sql_mode"] ?? "",
    timeZone: row["time_zone"] ?? "",
    charset: row["character_set_client"] ?? "",
    collation: row["collation_connection"] ?? "",
    databaseCollation: row["Database Collation"] ?? "",
  };
}

/** @throws StatementRejectedError if the object does not exist */
export async function readDefinition(session: RootSession, object: DefinedObject): Promise<ObjectDefinition> {
  const { type } = object;
  const [db, name] = [quoteString(object.db), quoteString(object.name)];
  const [shown = {}] = await session.queryBytes(
    `SHOW CREATE ${type} ${quoteQualifiedName(object.db, object.name)}`,
  );
  const queryFor = async (types: readonly DefinedObject["type"][], sql: string) =>
    types.includes(type) ? session.query(sql) : [];
  const [database] = await session.query(
    `SELECT default_collation_name name FROM information_schema.schemata WHERE schema_name = ${db}`,
  );
  const isRoutine = `routine_name = ${name} AND routine_type = '${type}'`;
  const [routine] = await queryFor(
    ["FUNCTION", "PROCEDURE"],
    `SELECT routine_comment comment, IFNULL(dtd_identifier, '') type FROM information_schema.routines WHERE routine_schema = ${db} AND ${isRoutine}`,
  );
  const grants = await queryFor(
    ["FUNCTION", "PROCEDURE"],
    `SELECT user user, host host, proc_priv privileges FROM mysql.procs_priv WHERE db = ${db} AND ${isRoutine} ORDER BY 1, 2`,
  );
  const group = "trigger_schema, event_object_table, action_timing, event_manipulation";
  const triggers = await queryFor(
    ["TRIGGER"],
    `SELECT b.trigger_name name FROM information_schema.triggers a JOIN information_schema.triggers b USING (${group}) WHERE a.trigger_schema = ${db} AND a.trigger_name = ${name} ORDER BY b.action_order`,
  );
  const [event] = await queryFor(
    ["EVENT"],
    `SELECT on_completion completion FROM information_schema.events WHERE event_schema = ${db} AND event_name = ${name}`,
  );
  // The client prints the text NULL like a missing value.
  return {
    ...parseShownDefinition(shown),
    currentDatabaseCollation: database?.["name"] ?? "",
    comment: routine ? (routine["comment"] ?? "NULL") : "",
    returnType: routine?.["type"] ?? "",
    grants: grants.map(({ user, host, privileges }) => ({
      user: user ?? "NULL",
      host: host ?? "",
      privileges: privileges ?? "",
    })),
    firingOrder: triggers.map((row) => row["name"] ?? "NULL"),
    onCompletion: event?.["completion"] ?? "",
  };
}
