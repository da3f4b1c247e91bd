/** Formats a transaction, and the command that recovers the data from before it. Pure. */
import { isReservedDatabase } from "../../../api/kinds/reservedNames";
import { formatTableName } from "../../../api/mysql/tableName";
import type { FoundTransaction, TransactionChange } from "../../../api/wire/transactionSearch";
import { formatCount } from "../../../utils/formatCount";
import type { NamespacedName } from "../actions/names";
import { formatUtcTimestamp } from "../framework/times";
import { formatRfc3339Time } from "../restore/parseTime";

/** Lines are printed as they arrive, so the columns have fixed widths. This one fits an 8-digit number. */
const GTID_WIDTH = 45;
const TIME_WIDTH = "2026-11-21 09:41:07Z".length;
const MAX_LISTED_CHANGES = 10;
const MAX_DATABASE_NAME_LENGTH = 64;

const formatRow = (time: string, gtid: string, changes: string): string =>
  [time.padEnd(TIME_WIDTH), gtid.padEnd(GTID_WIDTH), changes].join("   ");

export const TRANSACTION_HEADER = formatRow("TIME", "GTID", "CHANGES");

/** Names can contain line breaks and colour codes, with which a user could forge or hide a line. */
const removeControlCharacters = (text: string): string => text.replace(/\p{Cc}/gu, "�");

function formatRowChange({ kind, database = "", table = "", rows }: TransactionChange): string {
  const count = rows === undefined ? "" : ` (${formatCount(rows, "row")})`;
  return `${kind} ${formatTableName({ database, name: table })}${count}`;
}

export function formatTransactionLine(transaction: FoundTransaction): string {
  const { committedMicros, gtid, changes, statement, formerTimeline } = transaction;
  const rowChanges = changes
    .filter(({ kind, rows }) => kind !== "ddl" && (statement === undefined || rows !== undefined))
    .sort((a, b) => Number(a.excluded ?? false) - Number(b.excluded ?? false));
  const database = changes[0]?.database;
  const omitted = rowChanges.length - MAX_LISTED_CHANGES;
  const parts = [
    ...(statement === undefined ? [] : [database ? `${statement} (in ${database})` : statement]),
    ...rowChanges.slice(0, MAX_LISTED_CHANGES).map(formatRowChange),
    ...(omitted > 0 ? [`and ${omitted} more`] : []),
  ];
  const timeline = formerTimeline === undefined ? "" : `[timeline ${formerTimeline}] `;
  const time = formatUtcTimestamp(committedMicros / 1_000);
  return removeControlCharacters(formatRow(time, gtid, timeline + parts.join(", ")));
}

const formatMicros = (micros: number): string =>
  formatRfc3339Time({
    ms: Math.floor(micros / 1_000),
    micros: String(micros % 1_000).padStart(3, "0"),
    zone: "UTC",
  });

/** Returns the object for `-o json` and `-o yaml`. */
export const buildTransactionRecord = (
  { committedMicros, ...transaction }: FoundTransaction,
  restore: string,
): object => ({ time: formatMicros(committedMicros), ...transaction, restore });

const quoteForShell = (text: string): string =>
  /^[\w.:@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

export interface RestoreCommandContext extends NamespacedName {
  /** The flags that selected the Kubernetes cluster, if the user gave any. */
  readonly connection: Readonly<Record<string, string | undefined>>;
}

/** The command overwrites nothing that still exists: it restores dropped objects, or makes a copy. */
export function formatRestoreCommand(transaction: FoundTransaction, cluster: RestoreCommandContext): string {
  const { gtid, committedMicros, formerTimeline, changes } = transaction;
  // A GTID would select the newest timeline that has used it.
  const target = formerTimeline === undefined ? `before ${gtid}` : formatMicros(committedMicros - 1);
  const formatFlags = (flags: readonly (readonly [string, string | undefined])[]): string[] =>
    flags.flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag}=${quoteForShell(value)}`]));
  return [
    `kubectl porpoise restore ${cluster.name} -n ${cluster.namespace}`,
    ...formatFlags(Object.entries(cluster.connection)),
    `--to="${target}"`,
    ...formatFlags(selectRestoreScope(changes) ?? [["into", `${cluster.name}-recovered`]]),
  ].join(" ");
}

/** Returns undefined if only a new cluster can show the earlier state, as for a view or an account. */
function selectRestoreScope(changes: readonly TransactionChange[]): [string, string][] | undefined {
  const created = changes.filter(({ effect }) => effect === "created");
  const damaged = changes.filter(
    ({ excluded, database, table }) =>
      excluded !== true &&
      database !== undefined &&
      !isReservedDatabase(database) &&
      !created.some((change) => change.database === database && change.table === table),
  );
  const [{ database, table, effect } = {} as Partial<TransactionChange>] = damaged;
  if (database === undefined) return undefined;
  if (table === undefined) return effect === "dropped" ? [["database", database]] : undefined;
  // A copy holds the tables of one database, because their names could otherwise collide.
  const names = damaged
    .filter((change) => effect === "dropped" || change.database === database)
    .map((change) => formatTableName({ database: change.database ?? "", name: change.table ?? "" }));
  const tables = [...new Set(names)].map((name): [string, string] => ["table", name]);
  const suffix = "_recovered";
  const copy = database.slice(0, MAX_DATABASE_NAME_LENGTH - suffix.length) + suffix;
  return effect === "dropped" ? tables : [...tables, ["into", copy]];
}
