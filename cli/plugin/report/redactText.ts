/**
 * Redacts passwords, keys, hashes, SQL statements and personal data from text. It errs on the side of
 * redacting: a missing detail can be requested later, but a leaked password cannot be recalled.
 */
import { isJsonObject } from "../../../utils/isJsonObject";

const HIDDEN = "[hidden]";

/** MySQL quotes user input without escaping it, so this matches from a line's first quote to its last. */
const QUOTED = /(?<![\w)])(['`])(?:.*\1|.*)/g;
/** Matches the object and option names that Kubernetes and Porpoise put in quotes. */
const NAME = /^[a-z0-9][a-z0-9./:_-]{0,80}$/;
const DOUBLE_QUOTED = /"((?:[^"\\]|\\.)*)("|$)/g;

const OBJECTS =
  "TABLE|USER|DATABASE|SCHEMA|VIEW|INDEX|ROLE|EVENT|TRIGGER|FUNCTION|PROCEDURE|TEMPORARY|UNIQUE|DEFINER";
/** In lower case, these keywords are also ordinary English words. */
const KEYWORD = /\b(SELECT|UPDATE)\b.*|\bselect\b.*\bfrom\b.*/g;
/** Matches to the end of the line, because the end of a statement cannot be detected. */
const STATEMENT = new RegExp(
  [
    "\\b(INSERT|REPLACE)\\s+(IGNORE\\s+|LOW_PRIORITY\\s+|DELAYED\\s+)?INTO\\b.*",
    "\\bUPDATE\\s+(\\S+\\s+){1,3}SET\\b.*",
    "\\bDELETE\\s+(\\S+\\s+)?FROM\\b.*",
    `\\b(CREATE|ALTER|DROP|RENAME|TRUNCATE)\\s+(OR\\s+REPLACE\\s+)?(${OBJECTS})\\b.*`,
    "\\b(GRANT|REVOKE)\\s+.*\\b(ON|TO|FROM)\\b.*",
    "\\bSET\\s+(GLOBAL|SESSION|PERSIST|PASSWORD|NAMES|@).*",
    "\\b(CALL|EXECUTE|PREPARE)\\s+\\S+\\s*(\\(|FROM|USING).*",
    "\\bVALUES?\\s*\\(.*",
    "\\b(LOAD\\s+DATA|IDENTIFIED\\s+(BY|WITH)|CHANGE\\s+REPLICATION)\\b.*",
  ].join("|"),
  "gi",
);

const SECRETS: readonly RegExp[] = [
  // https://user:password@host
  /(?<=:\/\/)[^\s/@]+@/g,
  // password=…, MYSQL_PWD: …, --token …
  /(?<=(pass(word|wd|phrase)?|pwd|secret|token|api[_-]?key|credentials?|authorization|bearer)["']?\s*(=|:|\s(?=\S*\d))\s*)\S+(\s+\S{16,})?/gi,
  // Password hashes of MySQL's authentication plugins.
  /\$[A-Za-z0-9]{1,6}\$\S+/g,
  /\*[0-9A-F]{40}\b/gi,
  // Hex strings longer than any digest needed for diagnosis. Image digests ("sha256:") are kept.
  /(?<!sha256:)(?<![0-9a-f-])[0-9a-f]{40,}\b/gi,
  /\b0x[0-9a-f]{16,}\b/gi,
  // Kubernetes tokens, cloud access keys and anything that resembles a token.
  /\beyJ[\w-]+\.[\w-]+\.?[\w-]*/g,
  /\b(AKIA|ASIA)[A-Z0-9]{12,}\b/g,
  /(?<![\w/+.:-])(?=[\w+/-]*[A-Z])(?=[\w+/-]*[a-z])(?=[\w+/-]*\d)[\w+/-]{32,}={0,2}/g,
  // Email addresses.
  /\b[\w.+-]+@[\w-]+\.[a-z]{2,}\b/gi,
];

export function redactSensitiveText(text: string): string {
  const lines = text.split("\n");
  // A statement may continue on any of the following lines.
  const first = lines.findIndex((line) => hideStatements(line) !== line);
  return (first < 0 ? lines : lines.slice(0, first + 1)).map(redactLine).join("\n");
}

const hideStatements = (line: string): string =>
  line.replace(KEYWORD, "[statement]").replace(STATEMENT, "[statement]");

function redactLine(line: string): string {
  let shown = hideStatements(line);
  for (const secret of SECRETS) shown = shown.replace(secret, HIDDEN);
  return shown
    .replace(QUOTED, (_, quote: string) => `${quote}${HIDDEN}${quote}`)
    .replace(DOUBLE_QUOTED, (whole, text: string) =>
      NAME.test(text) || text === HIDDEN ? whole : `"${HIDDEN}"`,
    );
}

/**
 * Matches the time, thread, priority, code and subsystem that start a MySQL error log entry. Lines without
 * them are parts of statements or rows.
 */
const ERROR_LOG_ENTRY = /^(\S+Z \d+ \[\w+\] \[MY-\d+\] \[\w+\]) (.*)$/;

/** Redacts a line of a member's log, keeping the supervisor's prefix. */
export function redactPodLogLine(line: string): string {
  const [, program = "", text = line] = /^(\w+) \| (.*)$/s.exec(line) ?? [];
  const redacted = program === "mysqld" ? redactMysqldLine(text) : redactJsonOrText(text);
  return program === "" ? redacted : `${program} | ${redacted}`;
}

function redactMysqldLine(text: string): string {
  const [, head, rest = ""] = ERROR_LOG_ENTRY.exec(text) ?? [];
  return head === undefined ? HIDDEN : `${head} ${redactSensitiveText(rest)}`;
}

function redactJsonOrText(text: string): string {
  try {
    const read: unknown = JSON.parse(text);
    return isJsonObject(read)
      ? JSON.stringify(hideClientText(read), (_, value: unknown) => redactIfString(value))
      : redactSensitiveText(text);
  } catch {
    // The fields of a truncated JSON line cannot be told apart.
    return text.startsWith("{") ? HIDDEN : redactSensitiveText(text);
  }
}

const STATEMENT_LOGS: readonly unknown[] = ["slow", "general", "audit"];

/** Hides the fields that hold what clients sent. An error line without a code is part of a statement or row. */
function hideClientText(line: Readonly<Record<string, unknown>>): object {
  const { log, code, command } = line;
  const isClientText =
    log === "error" ? code === undefined : STATEMENT_LOGS.includes(log) && command !== undefined;
  return {
    ...line,
    ...("statement" in line && { statement: HIDDEN }),
    ...("msg" in line && isClientText && { msg: HIDDEN }),
  };
}

const redactIfString = (value: unknown): unknown =>
  typeof value === "string" ? redactSensitiveText(value) : value;
