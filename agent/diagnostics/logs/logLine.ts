/** Builds the JSON line that the agent prints for a slow log or general log entry. */
import { resolveSessionUser } from "../../../api/mysql/binlogAccount";
import type { SqlBatchRunner } from "../../member/control";
import { stripLeadingComments } from "./audit";
import type { QueryLogEntry } from "./entry";

export interface QueryLogLine {
  readonly log: "slow" | "general" | "audit";
  readonly time: string;
  readonly cluster: string;
  readonly instance: string;
  readonly thread?: number;
  readonly user?: string;
  readonly host?: string;
  readonly database?: string;
  readonly command?: string;
  readonly outcome?: QueryLogEntry["outcome"];
  readonly seconds?: number;
  readonly lockSeconds?: number;
  readonly rowsSent?: number;
  readonly rowsExamined?: number;
  readonly digest?: string;
  readonly statement?: string;
  /** The entry may be part of the statement before it. */
  readonly doubtful?: true;
  readonly msg?: string;
}

export type QueryLogLabels = Pick<QueryLogLine, "log" | "cluster" | "instance">;

/** MySQL's hash of a statement, and the statement's text without literal values. */
export interface StatementDigest {
  readonly digest: string;
  readonly text: string;
}

/** Kubernetes splits log lines at 16 KiB. */
const MAX_STATEMENT_LENGTH = 8 * 1024;

const STATEMENT_COMMANDS: ReadonlySet<string> = new Set(["Query", "Prepare", "Execute"]);

export const isStatementEntry = ({ command }: QueryLogEntry): boolean => STATEMENT_COMMANDS.has(command);

/** `digest` is undefined if MySQL could not compute one, or the entry is not a statement. */
export function buildQueryLogLine(
  labels: QueryLogLabels,
  entry: QueryLogEntry,
  { digest, withValues }: { readonly digest?: StatementDigest; readonly withValues: boolean },
): QueryLogLine {
  const { time, thread, user, host, database, command, text, mayBeContinuation, slowQueryStats } = entry;
  const statement = withValues
    ? text
    : (redactAccountStatement(text) ?? digest?.text ?? keepFirstWords(text));
  return {
    ...labels,
    time,
    thread,
    ...(user !== undefined && { user: resolveSessionUser(user) }),
    ...(host !== undefined && { host }),
    ...(database !== undefined && { database }),
    ...(slowQueryStats === undefined ? { command } : slowQueryStats),
    ...(entry.outcome && { outcome: entry.outcome }),
    ...(digest !== undefined && { digest: digest.digest }),
    ...(isStatementEntry(entry)
      ? { statement: truncate(statement) }
      : text !== "" && { msg: truncate(text) }),
    ...(mayBeContinuation && { doubtful: true }),
  };
}

const truncate = (text: string): string =>
  text.length > MAX_STATEMENT_LENGTH ? `${text.slice(0, MAX_STATEMENT_LENGTH)}…` : text;

const ACCOUNT_STATEMENT =
  /^\s*((CREATE|ALTER|DROP|RENAME)\s+(USER|ROLE)|GRANT|REVOKE|SET\s+(PASSWORD|DEFAULT\s+ROLE))\b/i;
/** MySQL itself replaces passwords with <secret>, unless it runs with log_raw. */
const PASSWORD = /\b(BY|AS|REPLACE|PASSWORD\s*=)(\s+)('(?:[^'\\]|\\.|'')*'|"(?:[^"\\]|\\.|"")*")/gi;

/** Removes only the passwords. A digest would also remove the account names, which an audit needs. */
const redactAccountStatement = (text: string): string | undefined =>
  ACCOUNT_STATEMENT.test(text) ? text.replace(PASSWORD, "$1$2<secret>") : undefined;

const ROW_CHANGE_TARGET =
  /^(?:INSERT|REPLACE|UPDATE|DELETE)(?:\s+(?:LOW_PRIORITY|HIGH_PRIORITY|DELAYED|QUICK|IGNORE|INTO|FROM)\b){0,4}\s+(?:`[^`]+`|[\w$]+)(?:\.(?:`[^`]+`|[\w$]+))?/i;
const FIRST_WORDS = /^[A-Za-z]+(?:\s+[A-Za-z]+)?/;

/**
 * The fallback for a statement that MySQL cannot parse again, because it is too long or has binary values. The table
 * of a row change, or else the first two words, contain no values.
 */
function keepFirstWords(text: string): string {
  const statement = stripLeadingComments(text);
  return `${(ROW_CHANGE_TARGET.exec(statement) ?? FIRST_WORDS.exec(statement))?.[0] ?? ""} …`;
}

const QUERY_TIMEOUT_MS = 5_000;

/** Returns undefined if MySQL cannot parse the statement or is unavailable. */
export async function queryStatementDigest(
  { runBatch }: Pick<SqlBatchRunner, "runBatch">,
  statement: string,
): Promise<StatementDigest | undefined> {
  // A hexadecimal literal is safe however the SQL mode treats quotes and backslashes.
  const text = `SELECT CONVERT(X'${Buffer.from(statement).toString("hex")}' USING utf8mb4) t`;
  const query = `SELECT STATEMENT_DIGEST(t) d, STATEMENT_DIGEST_TEXT(t) s FROM (${text}) one`;
  // MySQL cannot parse unqualified table names without a default database, or CREATE TABLE if that database
  // is information_schema.
  const [, rows] = await runBatch(["USE mysql", query], QUERY_TIMEOUT_MS).catch(() => []);
  const { d: digest, s: normal } = rows?.[0] ?? {};
  return typeof digest === "string" && typeof normal === "string" ? { digest, text: normal } : undefined;
}
