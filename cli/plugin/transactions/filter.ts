/** Converts the flags of `transactions` to a filter. Pure. */
import { CHANGE_KINDS, type ChangeKind, type TransactionFilter } from "../../../api/wire/transactionSearch";
import { createUsageError } from "../framework/errors";
import { parsePointInTime, type TimeParsingContext } from "../restore/parseTime";
import { parseTableFlag } from "../restore/selection";

export interface FilterFlags {
  readonly since: string | undefined;
  readonly until: string | undefined;
  readonly table: readonly string[];
  readonly kind: readonly string[];
  readonly "min-rows": string | undefined;
}

/** @throws CliError */
export function parseTransactionFilter(flags: FilterFlags, context: TimeParsingContext): TransactionFilter {
  const [sinceMicros, untilMicros] = [flags.since, flags.until].map((text) => {
    if (text === undefined) return undefined;
    const { ms, micros } = parsePointInTime(text, context);
    return ms * 1_000 + Number(micros);
  });
  if (sinceMicros !== undefined && untilMicros !== undefined && sinceMicros > untilMicros)
    throw createUsageError(
      `--since=${JSON.stringify(flags.since)} is later than --until=${JSON.stringify(flags.until)}; swap them, or add a date`,
    );
  const kinds = flags.kind.flatMap((list) => list.split(",")).map(parseKind);
  const { "min-rows": minRows = "0" } = flags;
  if (!/^\d{1,15}$/.test(minRows))
    throw createUsageError(`--min-rows must be a whole number; got ${JSON.stringify(minRows)}`);
  if (Number(minRows) > 0 && kinds.includes("ddl"))
    throw createUsageError("--min-rows never matches --kind=ddl, which has no rows; omit one of them");
  const tables = flags.table.map(parseTableFlag);
  return { sinceMicros, untilMicros, tables, kinds, minRows: Number(minRows) };
}

function parseKind(text: string): ChangeKind {
  const kind = CHANGE_KINDS.find((known) => known === text.trim().toLowerCase());
  if (kind !== undefined) return kind;
  throw createUsageError(
    `--kind must be a list of ${CHANGE_KINDS.join(", ")}; got ${JSON.stringify(text)}. DROP and TRUNCATE are ddl`,
  );
}
