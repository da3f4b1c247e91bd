/** Lines of the members' logs: who said what, and when. Pure. */

export const COMPONENTS = ["agent", "mysql", "slow", "general", "audit", "all"] as const;
export type Component = (typeof COMPONENTS)[number];

export interface LogLine {
  readonly instance: string;
  /** RFC 3339 with nanoseconds, as Kubernetes got it. */
  readonly time: string;
  /** mysqld, agent or supervisor; absent where another program said it. */
  readonly program?: string;
  readonly text: string;
}

/** What the first process of the pod writes before each line (docs/logs.md). */
const SAID = /^(mysqld|agent|supervisor) \| (.*)$/s;

/** One line as the API server gives it with `timestamps`: "2026-11-21T09:41:07.5Z mysqld | …". */
export function lineOf(instance: string, given: string): LogLine {
  const space = given.indexOf(" ");
  const [time, rest] = space < 0 ? [given, ""] : [given.slice(0, space), given.slice(space + 1)];
  const [, program, text] = SAID.exec(rest) ?? [];
  return program === undefined
    ? { instance, time, text: rest }
    : { instance, time, program, text: text ?? "" };
}

/** The `log` key of the JSON format, or the prefix of a statement log in the text format. */
const LOG_NAME = /^(?:\{"log":"(\w+)"|(slow|general|audit) \| )/;

const LOGS: Readonly<Record<Exclude<Component, "all">, readonly string[]>> = {
  agent: ["agent", "supervisor"],
  mysql: ["mysqld", "error"],
  slow: ["slow"],
  general: ["general"],
  audit: ["audit"],
};

export function isWanted({ program, text }: LogLine, component: Component): boolean {
  // The supervisor of an earlier release prints statement logs with the agent's prefix.
  const [, key, prefix] = (program === "mysqld" ? null : LOG_NAME.exec(text)) ?? [];
  return component === "all" || LOGS[component].includes(key ?? prefix ?? program ?? "");
}

/** By time; what one member said at once stays in its order. */
export const merged = (each: readonly (readonly LogLine[])[]): LogLine[] =>
  each.flat().sort((a, b) => compare(a.time, b.time));

/** Kubernetes leaves out the zeros at the end of a fraction. */
function compare(a: string, b: string): number {
  const [one, other] = [a, b].map((time) => time.replace(/Z$/, "").replace(".", " "));
  if (one === other) return 0;
  return (one ?? "") < (other ?? "") ? -1 : 1;
}

export const isAfter = (time: string, last: string | undefined): boolean =>
  last === undefined || compare(time, last) > 0;

/** "shop-1  mysqld | …", the names as wide as the longest. */
export const written = ({ instance, program, text }: LogLine, width: number): string =>
  `${instance.padEnd(width)}  ${program === undefined ? "" : `${program} | `}${text}`;
