export const LOG_COMPONENTS = ["agent", "mysql", "slow", "general", "audit", "all"] as const;
export type LogComponent = (typeof LOG_COMPONENTS)[number];

export interface MemberLogLine {
  readonly instance: string;
  /** The timestamp that Kubernetes recorded, in RFC 3339 format with nanoseconds. */
  readonly time: string;
  /** mysqld, agent or supervisor. Absent if the line has no such prefix. */
  readonly program?: string;
  readonly text: string;
}

/** The prefix that the supervisor adds to each line (docs/logs.md). */
const PROGRAM_PREFIX = /^(mysqld|agent|supervisor) \| (.*)$/s;

/** Parses a line that was requested with `timestamps`: "2026-11-21T09:41:07.5Z mysqld | …". */
export function parsePodLogLine(instance: string, raw: string): MemberLogLine {
  const space = raw.indexOf(" ");
  const [time, rest] = space < 0 ? [raw, ""] : [raw.slice(0, space), raw.slice(space + 1)];
  const [, program, text] = PROGRAM_PREFIX.exec(rest) ?? [];
  return program === undefined
    ? { instance, time, text: rest }
    : { instance, time, program, text: text ?? "" };
}

/** The `log` key of the JSON format, or the prefix of a statement log in the text format. */
const LOG_NAME = /^(?:\{"log":"(\w+)"|(slow|general|audit) \| )/;

const LOGS: Readonly<Record<Exclude<LogComponent, "all">, readonly string[]>> = {
  agent: ["agent", "supervisor"],
  mysql: ["mysqld", "error"],
  slow: ["slow"],
  general: ["general"],
  audit: ["audit"],
};

export function matchesLogComponent({ program, text }: MemberLogLine, component: LogComponent): boolean {
  const [, key, prefix] = (program === "mysqld" ? null : LOG_NAME.exec(text)) ?? [];
  return component === "all" || LOGS[component].includes(key ?? prefix ?? program ?? "");
}

/** The sort is stable, so a member's lines with equal timestamps keep their order. */
export const mergeLogsByTime = (logs: readonly (readonly MemberLogLine[])[]): MemberLogLine[] =>
  logs.flat().sort((a, b) => compareTimestamps(a.time, b.time));

/** Kubernetes omits trailing zeros from fractional seconds. */
function compareTimestamps(a: string, b: string): number {
  const [one, other] = [a, b].map((time) => time.replace(/Z$/, "").replace(".", " "));
  if (one === other) return 0;
  return (one ?? "") < (other ?? "") ? -1 : 1;
}

export const isLaterTimestamp = (time: string, last: string | undefined): boolean =>
  last === undefined || compareTimestamps(time, last) > 0;

/** Returns "shop-1 mysqld | …", with the instance name padded to `width`. */
export const formatMemberLogLine = ({ instance, program, text }: MemberLogLine, width: number): string =>
  `${instance.padEnd(width)}  ${program === undefined ? "" : `${program} | `}${text}`;
