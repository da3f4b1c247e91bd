/** Which entries are printed, and how many. */
import type { PrintedLogs } from "../../api/wire/intent";
import type { TableReader } from "../replication/control";
import { isAudited } from "./audit";
import { digestOf, isStatement, lineOf, type LineOf, type LogLine } from "./describe";
import type { Entry } from "./entry";
import type { Kind } from "./files";

export interface Telling {
  readonly mysqld: TableReader;
  /** Porpoise's own accounts: what they do is no news. */
  readonly ownUsers: () => Promise<readonly string[]>;
  /** Nor is a connection that the agent has made under that name. */
  readonly isBorrowed: (thread: number, user: string) => boolean;
  readonly print: (line: LogLine) => void;
  readonly about: Omit<LineOf, "log">;
}

/** The log that an entry is printed as; undefined = none. Pure. */
export function logOf(kind: Kind, entry: Entry, wanted: PrintedLogs): LogLine["log"] | undefined {
  if (kind === "slow") return wanted.slow === true ? "slow" : undefined;
  if (wanted.audit === true && isAudited(entry)) return "audit";
  return wanted.general === true ? "general" : undefined;
}

/**
 * Prints the entries of one look. Of slow statements and of the general log `most`, and how many more there
 * were; of an audit nothing is left out. @throws the server's error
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
    print(note(kind, about, `${leftOut} more entries were not printed: the limit is ${most} a second`));
}

/** What is said about a log itself. */
export const note = (log: Kind, about: Omit<LineOf, "log">, msg: string): LogLine => ({
  log,
  time: new Date().toISOString(),
  ...about,
  msg,
});
