/** Pure checks of restored data, archive contents and error messages. Each returns a list of failures. */
import { hasGtid, type GtidSet } from "../../../api/mysql/gtid";
import { checkRows } from "../../kit/clients/rowChecker";

/**
 * A row that a writer sent. Without `ackedAt`, it may or may not have been committed. Times are in
 * milliseconds since the epoch.
 */
export interface WrittenRow {
  readonly writer: number;
  readonly seq: number;
  readonly sentAt: number;
  readonly ackedAt?: number;
  readonly gtid?: string;
}

export interface RestoredRows {
  readonly gtids: GtidSet;
  /** Row keys in the form "writer/seq". */
  readonly rowKeys: ReadonlySet<string>;
  /** The row count per writer, as maintained by the trigger. */
  readonly rowCountByWriter: ReadonlyMap<number, number>;
}

const formatRowKey = ({ writer, seq }: Pick<WrittenRow, "writer" | "seq">): string => `${writer}/${seq}`;

const MAX_ROWS_SHOWN = 5;
const reportRows = (what: string, rows: readonly string[]): string[] =>
  rows.length === 0 ? [] : [`${what} (${rows.length}): ${rows.slice(0, MAX_ROWS_SHOWN).join(", ")}`];

/** Checks that the restored rows are exactly those of the restored GTID set. */
export function checkRowsMatchGtids(
  written: readonly WrittenRow[],
  { gtids, rowKeys, rowCountByWriter }: RestoredRows,
): string[] {
  const acknowledged = written
    .filter(({ gtid }) => gtid !== undefined && hasGtid(gtids, gtid))
    .map(formatRowKey);
  const unknown = written.filter(({ gtid }) => gtid === undefined).map(formatRowKey);
  const { lost, unexpected } = checkRows({ instance: "restored", rows: rowKeys }, { acknowledged, unknown });
  const counted = new Map<number, number>();
  for (const name of rowKeys) {
    const writer = Number(name.split("/")[0]);
    counted.set(writer, (counted.get(writer) ?? 0) + 1);
  }
  return [
    ...reportRows("missing rows whose GTIDs were restored", lost),
    ...reportRows("restored rows whose GTIDs are missing", unexpected),
    ...[...counted].flatMap(([writer, n]) =>
      rowCountByWriter.get(writer) === n
        ? []
        : [
            `the row count of writer ${writer} is ${n}, but its stored total is ${rowCountByWriter.get(writer)}`,
          ],
    ),
  ];
}

/** Checks that `held` contains every commit acknowledged before `at` (epoch milliseconds or a timestamp). */
export function checkEarlierCommitsPresent(
  written: readonly WrittenRow[],
  at: number | string,
  held: GtidSet,
): string[] {
  const timeMs = typeof at === "number" ? at : Date.parse(at);
  // Both clocks have a resolution of one millisecond.
  const lost = written.filter(
    ({ ackedAt = Infinity, gtid = "" }) => ackedAt < timeMs && !hasGtid(held, gtid),
  );
  return reportRows(
    `missing rows acknowledged before ${new Date(timeMs).toISOString()}`,
    lost.map(formatRowKey),
  );
}

/** Checks that `held` contains no commit sent after `timeMs`. */
export function checkLaterCommitsAbsent(
  written: readonly WrittenRow[],
  timeMs: number,
  held: GtidSet,
): string[] {
  const early = written.filter(
    ({ sentAt, gtid = "" }) => sentAt > timeMs && gtid !== "" && hasGtid(held, gtid),
  );
  return reportRows(`unexpected rows sent after ${new Date(timeMs).toISOString()}`, early.map(formatRowKey));
}

const REMEDY =
  /\b(make|give|use|name|correct|check|create|allow|set|look|try|take|restore|see|free|add|write|run|delete|leave|wait|next|again|retry|retries|automatically|grant|increase|choose|fix|remove|synchronise|generate|convert|specify)\b/i;
/** A terminated pod or a lost server needs no remedy other than the next attempt. */
const TRANSIENT_ERROR =
  /terminated by SIG|donor became unavailable|has become the primary|closed the connection|no primary|is not the primary|sent no binary log events|cannot read from/;
/** Matches stack traces and low-level errors that have no explanation. */
const RAW_ERROR = /\bat .*:\d+:\d+\b|\[object|\bundefined\b|^E[A-Z]+\b|^\w*Error\b/;
const MAX_MESSAGE_LENGTH = 700;

/** Checks that an error message tells the user what happened and what to do. */
export function checkErrorMessageQuality(text: string): string[] {
  if (text.trim() === "") return ["the error message is empty"];
  const defects = [
    ...(RAW_ERROR.test(text) ? ["is an unexplained low-level error"] : []),
    ...(text.includes("\n") ? ["has several lines"] : []),
    ...(text.length > MAX_MESSAGE_LENGTH ? [`has ${text.length} characters`] : []),
    ...(REMEDY.test(text) || TRANSIENT_ERROR.test(text) ? [] : ["names no remedy"]),
  ];
  return defects.length === 0 ? [] : [`the error message ${defects.join(", ")}: ${text}`];
}
