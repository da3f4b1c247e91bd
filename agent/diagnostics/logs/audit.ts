/** Selects the general log entries to audit: logins, logouts, statements that change more than rows, and chosen users' statements. */
import { isSessionOfUser } from "../../../api/mysql/binlogAccount";
import { MAX_LOG_ENTRY_LENGTH, type QueryLogEntry } from "./entry";

const SESSION_COMMANDS: ReadonlySet<string> = new Set([
  "Connect",
  "Login",
  "Quit",
  "Change user",
  "Shutdown",
]);
const STATEMENT_COMMANDS: ReadonlySet<string> = new Set(["Query", "Execute"]);

const AUDITED_STATEMENT =
  /^(ALTER|CALL|CREATE|DROP|GRANT|IMPORT|INSTALL|KILL|LOAD|LOCK|PURGE|RENAME|RESET|RESTART|REVOKE|SET\s+(GLOBAL|PERSIST|PERSIST_ONLY|PASSWORD|DEFAULT\s+ROLE|@@global|@@persist|@@persist_only)|SHUTDOWN|START\s+(REPLICA|SLAVE)|STOP|TRUNCATE|UNINSTALL)\b/i;

/**
 * A doubtful entry may be the rest of any statement, so it is always audited. Statements of `auditUsers` are not
 * classified, because even a SELECT can change rows through a function. `Init DB` shows which tables they mean.
 */
export function shouldAuditEntry(
  { command, text, user = "", mayBeContinuation }: QueryLogEntry,
  auditUsers: readonly string[] = [],
): boolean {
  // The list may also name the streaming account, which is what MySQL shows for a session through the gateway.
  const isListed = auditUsers.some((one) => isSessionOfUser(user, one) || isSessionOfUser(one, user));
  if (isListed && (STATEMENT_COMMANDS.has(command) || command === "Init DB")) return true;
  return (
    mayBeContinuation ||
    SESSION_COMMANDS.has(command) ||
    (STATEMENT_COMMANDS.has(command) && mayBeAuditedStatement(text))
  );
}

/** Space for the first words of a statement that was truncated at MAX_LOG_ENTRY_LENGTH. */
const MAX_FIRST_WORDS_LENGTH = 64;

function mayBeAuditedStatement(text: string): boolean {
  const statement = stripLeadingComments(text);
  const comments = text.slice(0, text.length - statement.length);
  const isCutOff =
    statement.startsWith("/*") || comments.length > MAX_LOG_ENTRY_LENGTH - MAX_FIRST_WORDS_LENGTH;
  // MySQL skips a comment for a later version, so the statement may begin after any of the comments.
  const alternatives = comments.includes("/*!") ? statement.split("*/").map(stripLeadingComments) : [];
  return isCutOff || [statement, ...alternatives].some((candidate) => AUDITED_STATEMENT.test(candidate));
}

/** MySQL executes a comment that begins with an exclamation mark, so its content is kept. */
export function stripLeadingComments(text: string): string {
  let rest = text.trimStart();
  for (;;) {
    const next = rest
      .replace(/^(\/\*!\d*|\*\/|\()\s*/, "")
      .replace(/^\/\*(?!!)[\s\S]*?\*\/\s*/, "")
      .replace(/^(#|--\s).*(\n|$)\s*/, "");
    if (next === rest) return rest;
    rest = next;
  }
}
