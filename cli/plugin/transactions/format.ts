/** Formats a transaction, and the command that recovers the data from before it. Pure. */
import { isReservedDatabase } from "../../../api/kinds/reservedNames";
import { formatTableName } from "../../../api/mysql/tableName";
import type { FoundTransaction, TransactionChange } from "../../../api/wire/transactionSearch";
import { formatCount } from "../../../utils/formatCount";
import { toPlainText, UNPRINTABLE_CHARACTERS } from "../../../utils/plainText";
import type { NamespacedName } from "../actions/names";
import { formatUtcTimestamp } from "../framework/times";
import { formatRfc3339Time } from "../restore/parseTime";

/** Lines are printed as they arrive, so the columns have fixed widths. This one fits an 8-digit number. */
const GTID_WIDTH = 45;
const TIME_WIDTH = "2026-11-21 09:41:07Z".length;
const MAX_LISTED_CHANGES = 10;
const MAX_DATABASE_NAME_LENGTH = 64;
/** The limit of `spec.tables` in a MySQLRestore. */
const MAX_RESTORED_TABLES = 100;

const formatRow = (time: string, gtid: string, changes: string): string =>
  [time.padEnd(TIME_WIDTH), gtid.padEnd(GTID_WIDTH), changes].join("   ");

export const TRANSACTION_HEADER = formatRow("TIME", "GTID", "CHANGES");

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
  return toPlainText(formatRow(time, gtid, timeline + parts.join(", ")));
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

/** Unprintable characters are written as $'\x0a', so that the command is one visible line and still works. */
function quoteForShell(text: string): string {
  if (/^[\w.:@/-]+$/.test(text)) return text;
  const escape = (character: string): string =>
    `'$'${encodeURIComponent(character).replaceAll("%", "\\x")}''`;
  return `'${text.replaceAll("'", "'\\''").replace(UNPRINTABLE_CHARACTERS, escape)}'`;
}

const formatChangedTable = ({ database = "", table = "" }: TransactionChange): string =>
  formatTableName({ database, name: table });

/** Returns the tables outside the filter that the transaction renamed, if it gave a table a name in the filter. */
function listFormerNames(changes: readonly TransactionChange[]): TransactionChange[] {
  if (!changes.some(({ effect, excluded }) => effect === "created" && !excluded)) return [];
  return changes.filter(({ kind, effect, excluded }) => kind === "ddl" && effect === undefined && excluded);
}

/** A search by name misses what happened to a table before it was renamed. */
export const describeFormerNames = ({ changes }: FoundTransaction): string[] =>
  listFormerNames(changes).map(
    (change) =>
      `A listed transaction renamed a table. To list its earlier changes, add --table=${quoteForShell(formatChangedTable(change))}`,
  );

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
  // A cascade or a trigger also destroys rows in tables that the user did not search for.
  const damaged = [
    ...changes.filter(({ excluded }) => !excluded),
    ...changes.filter(({ excluded, kind }) => excluded && (kind === "update" || kind === "delete")),
    ...listFormerNames(changes),
  ].filter(
    ({ database, table }) =>
      database !== undefined &&
      !isReservedDatabase(database) &&
      !created.some((change) => change.database === database && change.table === table),
  );
  const [{ database, table, effect } = {} as Partial<TransactionChange>] = damaged;
  if (database === undefined) return undefined;
  if (table === undefined) return effect === "dropped" ? [["database", database]] : undefined;
  const tables = [...new Set(damaged.map(formatChangedTable))].map((name): [string, string] => [
    "table",
    name,
  ]);
  if (tables.length > MAX_RESTORED_TABLES) return undefined;
  if (effect === "dropped") return tables;
  // The copies share one database, so their names must differ.
  if (new Set(damaged.map((change) => change.table)).size < tables.length) return undefined;
  const suffix = "_recovered";
  return [...tables, ["into", database.slice(0, MAX_DATABASE_NAME_LENGTH - suffix.length) + suffix]];
}
