/** Selects the general log entries to audit: logins, logouts and statements that change more than rows. */
import { TEXT_MAX, type Entry } from "./entry";

const SESSIONS: ReadonlySet<string> = new Set(["Connect", "Quit", "Change user", "Shutdown"]);
const STATEMENTS: ReadonlySet<string> = new Set(["Query", "Execute"]);

const CHANGES =
  /^(ALTER|CALL|CREATE|DROP|GRANT|IMPORT|INSTALL|KILL|LOAD|LOCK|PURGE|RENAME|RESET|RESTART|REVOKE|SET\s+(GLOBAL|PERSIST|PERSIST_ONLY|PASSWORD|DEFAULT\s+ROLE|@@global|@@persist|@@persist_only)|SHUTDOWN|START\s+(REPLICA|SLAVE)|STOP|TRUNCATE|UNINSTALL)\b/i;

/** A doubtful entry may be the rest of any statement, so it is always audited. */
export function isAudited({ command, text, isDoubtful }: Entry): boolean {
  return isDoubtful || SESSIONS.has(command) || (STATEMENTS.has(command) && mayChange(text));
}

/** Space for the first words of a statement that was truncated at MAX_LOG_ENTRY_LENGTH. */
const FIRST_WORDS_MAX = 64;

function mayChange(text: string): boolean {
  const statement = withoutComments(text);
  const comments = text.slice(0, text.length - statement.length);
  const isCutOff = statement.startsWith("/*") || comments.length > TEXT_MAX - FIRST_WORDS_MAX;
  // MySQL skips a comment for a later version, so the statement may begin after any of the comments.
  const alternatives = comments.includes("/*!") ? statement.split("*/").map(withoutComments) : [];
  return isCutOff || [statement, ...alternatives].some((candidate) => CHANGES.test(candidate));
}

/** MySQL executes a comment that begins with an exclamation mark, so its content is kept. */
function withoutComments(text: string): string {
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
