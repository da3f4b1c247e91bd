/** Loads a local dump. The whole file is checked first, so that a damaged or unsuitable one changes nothing. */
import { getErrorMessage } from "../../../utils/errorMessage";
import { formatCount } from "../../../utils/formatCount";
import { StatementRejectedError, VERBATIM_FLAGS } from "../../../lib/sqlDump/client";
import { filterDump } from "../../../lib/sqlDump/importFilter";
import { explainSqlError } from "../../../lib/sqlDump/sqlErrorHints";
import { InvalidSqlFileError } from "../../../lib/sqlDump/sqlText";
import { CliError, toCliError } from "../framework/errors";
import { selectDestination, type DatabaseRename } from "./destination";
import { readDumpFile } from "./file";
import { type TransferRequest, QUERY_CLIENT_FLAGS, QueryClient } from "./podClient";
import { formatBytes } from "./progress";
import { buildSessionSetup, END_MARKER, ImportScript, LINE_MARKER } from "./script";
import { DumpSurvey } from "./survey";

export interface ImportResult {
  readonly databases: readonly string[];
  readonly statements: number;
  readonly bytes: number;
}

/** The queries that precede the dump in the session, one on each line. */
const SETUP_LINES = 3;
/** MySQL's warnings that it stored a value other than the one in the dump. */
const CHANGED_VALUE_WARNING = /^Warning \(Code (1264|1265|1292|1366|1406)\): /;

/** @throws CliError that says what was loaded */
export async function importDump(request: TransferRequest): Promise<ImportResult> {
  const { file, progress } = request;
  const survey = await checkFile(request);
  const flags = [...VERBATIM_FLAGS, ...QUERY_CLIENT_FLAGS, "--quick", "--show-warnings"];
  const session = new QueryClient(await request.startClient("mysql", flags));
  const [server = {}] = await session.query(
    "SELECT DATABASE() own, @@max_allowed_packet packet, @@sql_mode mode",
  );
  const accessibleDatabases = (await session.query("SHOW DATABASES")).map((row) => row["Database"] ?? "");
  // The client would buffer the statement in the primary's container, only for MySQL to reject it.
  if (survey.longestStatement.bytes > Number(server["packet"]))
    throw new CliError(
      `${file}, line ${survey.longestStatement.line}: the statement has ${formatBytes(survey.longestStatement.bytes)}, but max_allowed_packet is ${formatBytes(Number(server["packet"]))}. Raise it in spec.config, or dump with smaller statements. Nothing was loaded.`,
    );
  const dumpDatabases = [...survey.databases];
  const applicationDatabase = server["own"] ?? undefined;
  const { database, replacedDatabase } = selectDestination({
    dumpDatabases,
    requestedDatabase: request.database,
    applicationDatabase,
    accessibleDatabases,
  });
  await session
    .query(buildSessionSetup(database, accessibleDatabases.includes(database ?? ""), server["mode"] ?? ""))
    .catch((error: unknown) => {
      const { message, exitCode } = toCliError(error);
      throw new CliError(`${explainImportError(message)}. Nothing was loaded.`, exitCode);
    });
  let rename: DatabaseRename | undefined;
  if (database !== undefined && replacedDatabase !== undefined) {
    progress.printLine(`The dump's database ${replacedDatabase} is loaded into the database ${database}.`);
    const toBytes = (name: string): string => Buffer.from(name).toString("latin1");
    rename = { from: toBytes(replacedDatabase), to: toBytes(database), objects: survey.objects };
  }
  await load(request, session, new ImportScript(rename), survey.bytes);
  const databases =
    database !== undefined && (rename || dumpDatabases.length === 0) ? [database] : dumpDatabases;
  return { databases, statements: survey.statements, bytes: survey.bytes };
}

async function checkFile({ file, progress, signal }: TransferRequest): Promise<DumpSurvey> {
  const survey = new DumpSurvey();
  progress.show(`Checking ${file}`);
  try {
    for await (const pieces of filterDump(readDumpFile(file))) {
      signal.throwIfAborted();
      for (const piece of pieces) survey.add(piece);
      progress.show(`Checking ${file}`, formatBytes(survey.bytes));
    }
    if (survey.statements === 0) throw new InvalidSqlFileError("the file contains no statements to load");
    if (survey.ending === "truncated")
      throw new InvalidSqlFileError('the dump is truncated, and lacks its last line "-- Dump completed"');
  } catch (error) {
    throw new CliError(`${file}: ${getErrorMessage(error)}. Nothing was loaded.`);
  }
  if (survey.ending === "suspect")
    progress.printLine(`Warning: ${file} lacks its last line "-- Dump completed", so it may be incomplete.`);
  return survey;
}

async function load(
  request: TransferRequest,
  session: QueryClient,
  script: ImportScript,
  totalBytes: number,
): Promise<void> {
  const { file, progress } = request;
  const loadState = { line: 1, isComplete: false, changedValues: 0, firstWarning: "" };
  progress.show(`Importing ${file}`);
  const sending = async (): Promise<void> => {
    for await (const pieces of filterDump(readDumpFile(file))) {
      const sql = pieces.map((piece) => script.format(piece)).join("");
      if (sql !== "" && !(await session.client.send(Buffer.from(sql, "latin1")))) return;
      const percent = Math.floor((100 * script.bytes) / totalBytes);
      progress.show(`Importing ${file}`, `${percent}% of ${formatBytes(totalBytes)} sent`);
    }
    session.client.end();
  };
  const receiving = async (): Promise<void> => {
    for await (const bytes of session.lines) {
      const line = bytes.toString("utf8", 0, Math.min(500, bytes.length - 1));
      if (line.startsWith(LINE_MARKER)) loadState.line = Number(line.slice(LINE_MARKER.length));
      loadState.isComplete ||= line === END_MARKER;
      if (CHANGED_VALUE_WARNING.test(line) && ++loadState.changedValues === 1) loadState.firstWarning = line;
    }
    if (!loadState.isComplete) throw new Error("the connection ended before the end of the file");
  };
  try {
    await Promise.all([sending(), receiving()]);
  } catch (error) {
    session.client.end();
    throw await explainFailure(request, error, loadState.line);
  }
  if (loadState.changedValues > 0)
    progress.printLine(
      `Warning: MySQL changed at least ${formatCount(loadState.changedValues, "value")} to fit the columns. Check the data and the file's character set. The first was: ${loadState.firstWarning}`,
    );
}

/** @param reachedLine the client has confirmed everything before this line */
async function explainFailure(
  { file, progress, signal }: TransferRequest,
  error: unknown,
  reachedLine: number,
): Promise<CliError> {
  const failedLine =
    error instanceof StatementRejectedError && error.line !== undefined
      ? error.line - SETUP_LINES
      : undefined;
  const line = failedLine ?? reachedLine;
  const report = [
    `The statements before line ${line} were run: they ${await describeLoaded(file, line)}.`,
    failedLine === undefined ? "Later statements may also have run." : "The import stopped there.",
    "To repeat it, first drop any new tables that the dump does not drop itself.",
  ].join(" ");
  if (signal.aborted) progress.printLine(`The import was interrupted. ${report}`);
  const { message, exitCode } = toCliError(error);
  const position = failedLine === undefined ? file : `${file}, line ${failedLine}`;
  return new CliError(`${position}: ${explainImportError(message).replace(/\.?$/, ".")} ${report}`, exitCode);
}

function explainImportError(message: string): string {
  if (/^ERROR (1044|1142|1227) /.test(message) && !message.includes("SYSTEM_VARIABLES_ADMIN"))
    return `${message}. If the application's account lacks the privilege, use --account=root`;
  if (/^ERROR (1046|1049) /.test(message)) return `${message}. Choose a database with --database`;
  if (/^ERROR (1290|2006|2013|3032) /.test(message)) return `${message}. The primary may have changed`;
  return explainSqlError(message, { isSecret: false });
}

async function describeLoaded(file: string, line: number): Promise<string> {
  const survey = new DumpSurvey();
  for await (const pieces of filterDump(readDumpFile(file)))
    for (const piece of pieces) {
      if (piece.kind === "statement" && piece.line >= line) return survey.describeLoaded(piece);
      survey.add(piece);
    }
  return survey.describeLoaded();
}
