/**
 * Merges the agents' logs from a failed test into one short timeline, because CI keeps no files and only the
 * end of its log.
 */
import { parseAgentLogLine } from "../kit/process/timeline";

export interface PodLog {
  readonly pod: string;
  readonly text: string;
}

/** Fields that the line's prefix or message already conveys. */
const OMITTED_FIELDS = new Set(["time", "level", "msg", "instance", "from", "to", "vote"]);
/** Routine messages, in both the current wording and that of 0.3.0. */
const NOISE = /^(starting a mysqld action|verb started|peer |(failed to set the pod's )?role label)/;

/**
 * Changes of primary and long stalls are kept even if they are old, because they often cause a much later
 * failure.
 */
const LEADERSHIP = /^event (Fenced|FailedOver|SwitchedOver|PrimaryElected)/;
const LONG_STALL_MS = 300;

interface Line {
  readonly time: string;
  readonly message: string;
  readonly isDecisive: boolean;
}

/**
 * Selects `count` lines from all agents, oldest first. Half are the most recent lines. The other half prefers
 * changes of primary and long stalls, however old they are.
 */
export function summariseAgentLogs(logs: readonly PodLog[], count: number): string[] {
  const lines = logs.flatMap(({ pod, text }) =>
    text.split("\n").flatMap((line) => parseLine(pod, line) ?? []),
  );
  lines.sort(byTime);
  const recent = Math.ceil(count / 2);
  const older = lines.slice(0, -recent);
  const ranked = [
    ...older.filter(({ isDecisive }) => !isDecisive),
    ...older.filter(({ isDecisive }) => isDecisive),
  ];
  const chosen = ranked.slice(Math.max(0, ranked.length - (count - recent)));
  return [...chosen.sort(byTime), ...lines.slice(-recent)].map(
    ({ time, message }) => `${time.slice(11, 23)} ${message}`,
  );
}

const byTime = (a: Line, b: Line): number => a.time.localeCompare(b.time);

function parseLine(pod: string, line: string): Line | undefined {
  const fields = parseAgentLogLine(line);
  const msg = String(fields?.["msg"]);
  if (fields === undefined || NOISE.test(msg)) return undefined;
  const isDecisive = LEADERSHIP.test(msg) || Number(fields["stalledMs"]) >= LONG_STALL_MS;
  return { time: String(fields["time"]), message: `${pod} ${formatFields(fields)}`, isDecisive };
}

function formatFields({ msg, ...fields }: Record<string, unknown>): string {
  const rest = Object.entries(fields).filter(([name]) => !OMITTED_FIELDS.has(name));
  const details = rest.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(" ");
  return `${String(msg)} ${details}`.slice(0, 200).trimEnd();
}
