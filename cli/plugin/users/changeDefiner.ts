/** Changes the definer of one object: a trial on a copy, the change, and a comparison with the original. */
import { randomBytes } from "node:crypto";
import { rename, rm, writeFile } from "node:fs/promises";
import { canQuoteInCharset, quoteIdentifier, quoteString } from "../../../api/mysql/quote";
import { StatementRejectedError } from "../../../lib/sqlDump/client";
import { getErrorMessage } from "../../../utils/errorMessage";
import { CliError } from "../framework/errors";
import { describeObject, type DefinedObject } from "./definedObjects";
import {
  buildChangeScript,
  buildCollationRepairScript,
  buildTrialCleanupScript,
  buildTrialScript,
  differsOnlyInDefiner,
  isFaithfulCopy,
  listQuotedNames,
  SCRIPT_LOCK,
  type DefinerChange,
} from "./definerScripts";
import { parseShownDefinition, readDefinition } from "./definition";
import type { RootSession } from "./rootSession";

/** Where the statements for an object are kept until it has been checked. */
export interface RecoveryFile {
  readonly path: string;
  /** Tells the user how to run the file. */
  readonly advice: string;
}

const LOCK_WAIT_TIMEOUT = 1205;
const INVALID_VIEW = 1356;
/** The routine or the trigger does not exist. */
const NO_SUCH_OBJECT = [1305, 1360];

const getErrorNumber = (error: unknown): number =>
  (error instanceof StatementRejectedError ? error.errorNumber : undefined) ?? 0;

/**
 * @returns why the object was left as it is, or undefined if it has the new definer
 * @throws CliError if the connection fails, or the object may have been left in another state
 */
export async function changeDefiner(
  session: RootSession,
  object: DefinedObject,
  definer: string,
  recovery: RecoveryFile,
): Promise<string | undefined> {
  let change: DefinerChange;
  try {
    change = await prepareChange(session, object, definer);
    if (object.type !== "EVENT") await tryOnCopy(session, change);
  } catch (error) {
    if (error instanceof CliError) throw error;
    return explainFailure(session, object, error);
  }
  // A truncated file would drop the object without creating it.
  const partial = `${recovery.path}.partial`;
  await writeFile(partial, buildChangeScript(change), { encoding: "latin1", mode: 0o600, flush: true });
  await rename(partial, recovery.path);
  const failure = await applyChange(session, change).catch((error: unknown) => {
    throw new CliError(
      `${describeObject(object)} may be missing or altered: ${getErrorMessage(error).replace(/\.$/, "")}. ${recovery.advice}`,
    );
  });
  await rm(recovery.path);
  return failure && explainFailure(session, object, failure.error);
}

async function prepareChange(
  session: RootSession,
  object: DefinedObject,
  definer: string,
): Promise<DefinerChange> {
  const definition = await readDefinition(session, object);
  const { charset } = definition;
  const encodedNames = new Map<string, string>();
  for (const name of listQuotedNames(object, definition, definer)) {
    if (canQuoteInCharset(name, charset)) continue;
    const encoded = `CONVERT(${quoteString(name)} USING ${quoteIdentifier(charset)})`;
    const [{ hex, decoded } = {}] = await session.query(
      `SELECT HEX(${encoded}) hex, CONVERT(${encoded} USING utf8mb4) decoded`,
    );
    if (decoded !== name) throw new Error(`its character set ${charset} cannot represent ${name}`);
    encodedNames.set(name, Buffer.from(hex ?? "", "hex").toString("latin1"));
  }
  const scratchName = `porpoise_${randomBytes(8).toString("hex")}`;
  return { object, definition, definer, scratchName, encodedNames };
}

/** MySQL keeps objects that it would not accept again, such as a trigger that names a dropped column. */
async function tryOnCopy(session: RootSession, change: DefinerChange): Promise<void> {
  const { type, db, table } = change.object;
  const columns =
    type === "TRIGGER"
      ? await session.query(
          `SELECT column_name name FROM information_schema.columns WHERE table_schema = ${quoteString(db)} AND table_name = ${quoteString(table)}`,
        )
      : [];
  const script = buildTrialScript(
    change,
    columns.map(({ name }) => name ?? "NULL"),
  );
  const [names = [], values = []] = await session.runScript(script).catch(async (error: unknown) => {
    // Whatever prevented the copy, such as a read-only database, also prevents its removal.
    await session.runScript(buildTrialCleanupScript(change)).catch(() => undefined);
    throw error;
  });
  const copy = parseShownDefinition(Object.fromEntries(names.map((name, at) => [name, values[at]])));
  if (!isFaithfulCopy(change.definition, copy))
    throw new Error("MySQL would store a different definition, so re-create it from its source");
}

/** @returns the error that prevented the change, if the object is as it was */
async function applyChange(
  session: RootSession,
  change: DefinerChange,
): Promise<{ readonly error: unknown } | undefined> {
  const { object, definition } = change;
  const script = buildChangeScript(change);
  try {
    await session.runScript(script);
  } catch (error) {
    if (await revertIfUnchanged(session, change)) return { error };
    await session.runScript(script);
  }
  // Ctrl-C also ends the kubectl process that runs the queries.
  const after = await readDefinition(session, object).catch(() => readDefinition(session, object));
  if (!differsOnlyInDefiner(definition, after)) throw new Error("it differs from the original");
  return after.statement === definition.statement
    ? { error: "the statements did not reach MySQL" }
    : undefined;
}

/** After a failed script: if the object itself is untouched, restores the database's collation and returns true. */
async function revertIfUnchanged(session: RootSession, change: DefinerChange): Promise<boolean> {
  const { object, definition } = change;
  session.disconnect();
  await session.query(`DO GET_LOCK(${SCRIPT_LOCK}, 120), RELEASE_LOCK(${SCRIPT_LOCK})`);
  const now = await readDefinition(session, object).catch((error: unknown) => {
    if (!NO_SUCH_OBJECT.includes(getErrorNumber(error))) throw error;
  });
  if (now?.statement !== definition.statement) return false;
  if (now.currentDatabaseCollation !== definition.currentDatabaseCollation)
    await session.runScript(buildCollationRepairScript(change));
  return true;
}

async function explainFailure(session: RootSession, object: DefinedObject, error: unknown): Promise<string> {
  if (getErrorNumber(error) === INVALID_VIEW)
    return "the new definer cannot read its tables, or it refers to something that is missing or broken";
  if (getErrorNumber(error) !== LOCK_WAIT_TIMEOUT) return getErrorMessage(error);
  const [blocker] = await session.query(
    `SELECT processlist_id id, processlist_user user, CONCAT_WS('.', object_schema, IFNULL(object_name, LOWER(object_type))) name
     FROM performance_schema.metadata_locks JOIN performance_schema.threads ON thread_id = owner_thread_id
     WHERE lock_status = 'GRANTED' AND processlist_id <> CONNECTION_ID()
       AND (object_schema = ${quoteString(object.db)} OR (object_type IN ('BACKUP LOCK', 'GLOBAL') AND lock_type = 'SHARED'))
     ORDER BY object_name <=> ${quoteString(object.table || object.name)} DESC, processlist_time DESC LIMIT 1`,
  );
  return blocker
    ? `session ${blocker["id"]} of ${blocker["user"]} holds a lock on ${blocker["name"]}`
    : "another session held a lock";
}
