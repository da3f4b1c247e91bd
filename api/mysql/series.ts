/**
 * MySQL's long-term series, oldest first: which follows which, which Porpoise runs, and what differs between
 * them. A new series is a row here, whatever its number: what follows 9.7 is numbered by the year. Who builds
 * a statement or a my.cnf reads the row; no code compares versions to find out what a server can. Pure.
 */
export interface Series {
  /** "9.7" */
  readonly name: string;
  /** Admission takes it. The others stand here for the way of an upgrade. */
  readonly supported: boolean;
  /** The one patch that this release of Porpoise publishes an image of; none of the series without. */
  readonly shipped?: string;
  /** Its makers' last day of support, the extended one included. */
  readonly ends: string;
  /** The privileges to write views and programs of any definer, also of one that does not exist. */
  readonly anyDefiner: readonly string[];
  /** Who may name any definer may also name one that does not exist, and gets a warning at most. */
  readonly takesLostDefiners?: boolean;
  /** Ways to log in that later series lack, each with the option that switches it on, or with none. */
  readonly formerLogins?: Readonly<Record<string, { readonly by?: string }>>;
  /** The statement by which a server forgets its binary logs and all GTIDs. */
  readonly resetLogs: string;
  /** Types of columns that only later series have. */
  readonly lacksTypes?: readonly string[];
  /** A TIME of more hours becomes a shorter one when it is put into a JSON document; absent = none does. */
  readonly jsonHoursMax?: number;
  /** What a running server is told where the user says nothing of it. */
  readonly online?: Readonly<Record<string, string>>;
}

/** MySQL 8.2 made two privileges of one. `since`: as a comment in a statement names that version. */
export const DEFINER_PRIVILEGES = {
  before: "SET_USER_ID",
  since: 80_200,
  now: ["SET_ANY_DEFINER", "ALLOW_NONEXISTENT_DEFINER"],
} as const;

const BEFORE_9 = { lacksTypes: ["vector"], jsonHoursMax: 31 };
const SINCE_8_4 = { anyDefiner: DEFINER_PRIVILEGES.now, resetLogs: "RESET BINARY LOGS AND GTIDS" };

/** The last days are those of Oracle's extended support. */
export const SERIES: readonly Series[] = [
  {
    ...{ name: "8.0", supported: true, ends: "2026-04-30", ...BEFORE_9 },
    ...{ anyDefiner: [DEFINER_PRIVILEGES.before], takesLostDefiners: true, resetLogs: "RESET MASTER" },
    formerLogins: { mysql_native_password: {} },
    // As 8.4 and later always do: else replicas apply together only what was committed together.
    online: { binlog_transaction_dependency_tracking: "WRITESET" },
  },
  {
    ...{ name: "8.4", supported: true, ends: "2032-04-30", ...BEFORE_9, ...SINCE_8_4 },
    formerLogins: { mysql_native_password: { by: "mysql_native_password" } },
  },
  { name: "9.7", supported: true, shipped: "9.7.4", ends: "2034-04-21", ...SINCE_8_4 },
];

export const seriesNamed = (name: string, table = SERIES): Series | undefined =>
  table.find((series) => series.name === name);

/**
 * What a server of that version can, whether a spec has it or the server says it of itself: of a series that
 * is not known, what the newest can.
 */
export const abilitiesOf = (version: string | number): Series => {
  const [name = ""] = /^\d+\.\d+/.exec(String(version)) ?? [];
  return seriesNamed(name) ?? (SERIES.at(-1) as Series);
};

/** The only one that may open its data next; undefined of the last, and of one that is not known. */
export function successorOf(name: string, table = SERIES): string | undefined {
  const at = table.findIndex((series) => series.name === name);
  return at < 0 ? undefined : table[at + 1]?.name;
}

/**
 * The series that must come between, in order: MySQL is upgraded from one long-term series to the next, not
 * over one. Empty where there is none, on the way back, and from or to a series that is not known.
 */
export function seriesBetween(before: string, after: string, table = SERIES): readonly string[] {
  const [from, to] = [before, after].map((name) => table.findIndex((series) => series.name === name));
  if (from === undefined || to === undefined || from < 0 || to < 0) return [];
  return table.slice(from + 1, Math.max(to, from + 1)).map(({ name }) => name);
}

/** How long before the end it is told. */
const ENDING_DAYS = 180;

/** Whether its makers still mend it on that day. */
export function supportOf(name: string, now: Date, table = SERIES): "lasting" | "ending" | "ended" {
  const ends = seriesNamed(name, table)?.ends;
  if (ends === undefined) return "lasting";
  const days = (Date.parse(ends) - now.getTime()) / 86_400_000 + 1;
  if (days <= 0) return "ended";
  return days <= ENDING_DAYS ? "ending" : "lasting";
}
