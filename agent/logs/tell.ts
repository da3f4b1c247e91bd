/** Filters, rate-limits and prints the entries of the slow log and the general log. */
import type { PrintedLogs } from "../../api/wire/intent";
import { formatCount } from "../../lib/formatCount";
import type { TableReader } from "../replication/control";
import { isAudited } from "./audit";
import { digestOf, isStatement, lineOf, type LineOf, type LogLine } from "./describe";
import type { Entry } from "./entry";
import type { Kind } from "./files";

export interface Telling {
  readonly mysqld: TableReader;
  /** Returns Porpoise's own accounts, whose activity is not printed. */
  readonly ownUsers: () => Promise<readonly string[]>;
  /** Whether the agent itself opened this connection under the user's name. It is not printed either. */
  readonly isBorrowed: (thread: number, user: string) => boolean;
  readonly print: (line: LogLine) => void;
  readonly about: Omit<LineOf, "log">;
}

/** Returns the log under which an entry is printed, or undefined if it is not printed. */
export function logOf(kind: Kind, entry: Entry, wanted: PrintedLogs): LogLine["log"] | undefined {
  if (kind === "slow") return wanted.slow === true ? "slow" : undefined;
  if (wanted.audit === true && isAudited(entry)) return "audit";
  return wanted.general === true ? "general" : undefined;
}

/**
 * Prints the entries of one poll: up to `most` slow log or general log entries, followed by the number
 * omitted. Audit entries are never omitted. @throws the server's error
 */
export async function tell(
  { mysqld, ownUsers, isBorrowed, print, about }: Telling,
  {
    kind,
    entries,
    wanted,
    most,
  }: {
    readonly kind: Kind;
    readonly entries: readonly Entry[];
    readonly wanted: PrintedLogs;
    readonly most: number;
  },
): Promise<void> {
  const own = new Set(entries.length === 0 ? [] : await ownUsers());
  const isOwn = ({ thread = 0, user, isDoubtful }: Entry): boolean =>
    !isDoubtful && user !== undefined && (own.has(user) || isBorrowed(thread, user));
  let printed = 0;
  let leftOut = 0;
  for (const entry of entries) {
    const log = logOf(kind, entry, wanted);
    if (log === undefined || isOwn(entry)) continue;
    if (log !== "audit" && printed === most) {
      leftOut += 1;
      continue;
    }
    if (log !== "audit") printed += 1;
    const digest = isStatement(entry) ? await digestOf(mysqld, entry.text) : undefined;
    print(
      lineOf({ log, ...about }, entry, { withValues: wanted.values === true, ...(digest && { digest }) }),
    );
  }
  if (leftOut > 0)
    print(
      note(
        kind,
        about,
        `omitted ${formatCount(leftOut, "log entry", "log entries")}: the limit is ${most} per second`,
      ),
    );
}

/** Builds a line that is about the log itself, not about a statement. */
export const note = (log: Kind, about: Omit<LineOf, "log">, msg: string): LogLine => ({
  log,
  time: new Date().toISOString(),
  ...about,
  msg,
});
