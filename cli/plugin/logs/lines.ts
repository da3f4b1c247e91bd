/** Parses, filters and merges the members' log lines. */

export const COMPONENTS = ["agent", "mysql", "slow", "general", "audit", "all"] as const;
export type Component = (typeof COMPONENTS)[number];

export interface LogLine {
  readonly instance: string;
  /** The timestamp that Kubernetes recorded, in RFC 3339 format with nanoseconds. */
  readonly time: string;
  /** mysqld, agent or supervisor. Absent if the line has no such prefix. */
  readonly program?: string;
  readonly text: string;
}

/** The prefix that the supervisor adds to each line (docs/logs.md). */
const SAID = /^(mysqld|agent|supervisor) \| (.*)$/s;

/** Parses a line that was requested with `timestamps`: "2026-11-21T09:41:07.5Z mysqld | …". */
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

/** The sort is stable, so a member's lines with equal timestamps keep their order. */
export const merged = (each: readonly (readonly LogLine[])[]): LogLine[] =>
  each.flat().sort((a, b) => compare(a.time, b.time));

/** Kubernetes omits trailing zeros from fractional seconds. */
function compare(a: string, b: string): number {
  const [one, other] = [a, b].map((time) => time.replace(/Z$/, "").replace(".", " "));
  if (one === other) return 0;
  return (one ?? "") < (other ?? "") ? -1 : 1;
}

export const isAfter = (time: string, last: string | undefined): boolean =>
  last === undefined || compare(time, last) > 0;

/** Returns "shop-1 mysqld | …", with the instance name padded to `width`. */
export const written = ({ instance, program, text }: LogLine, width: number): string =>
  `${instance.padEnd(width)}  ${program === undefined ? "" : `${program} | `}${text}`;
