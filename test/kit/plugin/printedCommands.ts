/** Finds the commands that `kubectl porpoise status` tells an administrator to run. */

const ADVICE_SECTIONS = ["Problems", "In progress"];
/** These commands only show information. */
const READ_ONLY = /^kubectl porpoise (logs|status|report|sessions|top) |--dry-run/;

/** Returns the sections of a status page that describe the present. Events may give outdated advice. */
export const selectAdvice = (page: string): string =>
  page
    .split("\n\n")
    .filter((section) => ADVICE_SECTIONS.some((title) => section.startsWith(`${title}\n`)))
    .join("\n");

/**
 * Returns the distinct command lines in the order of the page. A line may join several commands with a
 * semicolon. A command ends before the first word that is not a flag, a quoted value or an object of the cluster.
 */
export function listPrintedCommands(page: string, cluster: string): string[] {
  const argument = String.raw`(?:-n|--namespace|--type) [\w-]+|--?[a-z][\w=-]*|'[^']*'|(?:\w+-)*${cluster}\b[\w-]*`;
  const command = String.raw`kubectl (?:porpoise|delete|patch) [a-z-]+(?: (?:${argument}))+`;
  const lines = selectAdvice(page).match(new RegExp(`${command}(?:; ${command})*`, "g"));
  return [...new Set(lines)].filter((line) => !READ_ONLY.test(line));
}

/** Returns the arguments of each kubectl command in a line, as a shell would pass them. */
export const splitCommandLine = (line: string): string[][] =>
  line
    .split("; ")
    .map((command) => (command.match(/'[^']*'|\S+/g) ?? []).slice(1).map((word) => word.replaceAll("'", "")));
