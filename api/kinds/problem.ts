/**
 * Represents and formats validation results. There are three severities:
 * - `error` rejects the request, and names the field, the value and a remedy.
 * - `advice` accepts the request with a warning.
 * - `plan` describes an effect of an accepted change.
 */

export type Path = readonly (string | number)[];

export interface Problem {
  readonly severity: "error" | "advice" | "plan";
  /**
   * The field's path from the root, such as ["spec", "pod", "env", 0, "name"]. Empty for the whole object.
   */
  readonly path: Path;
  /** The text without the path, in the form "problem; got value. Remedy." */
  readonly message: string;
}

/** Creates an error for a field. `got` is the user's value, if it helps. `remedy` is a complete sentence. */
export function refuse(
  path: Path,
  what: string,
  { got, remedy }: { got?: unknown; remedy: string },
): Problem {
  const received = got === undefined ? "" : `; got ${shown(got)}`;
  return { severity: "error", path, message: `${what}${received}. ${remedy}` };
}

/** Creates a warning about a field. The message states both the problem and the remedy. */
export function advise(path: Path, message: string): Problem {
  return { severity: "advice", path, message };
}

/** Describes an effect of an accepted change. */
export function plan(path: Path, message: string): Problem {
  return { severity: "plan", path, message };
}

/**
 * Returns "spec.pod.env[0].name". Keys with special characters go in brackets:
 * spec.pod.labels[porpoise.dev/role].
 */
export function formatPath(path: Path): string {
  return path
    .map((part, i) => {
      if (typeof part === "string" && /^[\w-]+$/.test(part)) return i === 0 ? part : `.${part}`;
      return `[${part}]`;
    })
    .join("");
}

/** The problem in one line, as the user reads it. */
export function formatProblem({ severity, path, message }: Problem): string {
  if (severity !== "error") return `${severity}: ${message}`;
  return path.length === 0 ? message : `${formatPath(path)}: ${message}`;
}

const PROBLEMS_MAX = 20;
const LINE_LENGTH_MAX = 120;
/** Kubernetes truncates warnings that exceed 4,096 characters in total. */
const LINES_MAX = 32;
const LINES_OF_ONE = 4;

/**
 * Formats advice and plan entries as admission warnings of up to 120 characters, which kubectl shows in full.
 * Entries beyond the limit are only counted.
 */
export function formatWarnings(problems: readonly Problem[]): string[] {
  const all = problems
    .filter(({ severity }) => severity !== "error")
    .map(formatProblem)
    .map(linesOf);
  const first = (count: number): string[] => {
    const left = all.length - count;
    return [...all.slice(0, count).flat(), ...(left === 0 ? [] : [`plan: and ${left} more`])];
  };
  let count = all.length <= PROBLEMS_MAX ? all.length : PROBLEMS_MAX - 1;
  while (first(count).length > LINES_MAX) count -= 1;
  return first(count);
}

/** Returns all errors, one per line, or undefined if there are none. */
export function formatDenial(problems: readonly Problem[]): string | undefined {
  const errors = problems.filter(({ severity }) => severity === "error").map(formatProblem);
  return errors.length === 0 ? undefined : errors.join("\n");
}

/** Wraps a long message before resorting to truncation, because its end may be the most important part. */
function linesOf(text: string): string[] {
  const lines: string[] = [];
  let rest = text;
  while (rest.length > LINE_LENGTH_MAX && lines.length < LINES_OF_ONE - 1) {
    const space = rest.lastIndexOf(" ", LINE_LENGTH_MAX);
    const end = space > LINE_LENGTH_MAX / 2 ? space : LINE_LENGTH_MAX;
    lines.push(rest.slice(0, end));
    rest = `… ${rest.slice(end).trimStart()}`;
  }
  return [...lines, rest.length <= LINE_LENGTH_MAX ? rest : `${rest.slice(0, LINE_LENGTH_MAX - 1)}…`];
}

/** Formats a value as one short line. An empty string is shown as quotes. */
function shown(value: unknown): string {
  const text = typeof value === "string" ? value : (JSON.stringify(value) ?? String(value));
  if (text === "") return '""';
  const line = text.replace(/\s+/g, " ");
  return line.length <= 64 ? line : `${line.slice(0, 63)}…`;
}
