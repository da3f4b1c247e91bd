/** Finds the data options under which transactions were committed, so that a replay can use the same (ADR 106). */
import {
  LIFT_SELECT_LIMITS,
  DATA_OPTION_DEFAULTS,
  parseDataOptions,
  SHOW_DATA_OPTIONS,
  toVariableName,
  type DataOptions,
} from "../../api/mysql/dataOptions";
import { connectToBinlogSource, type BinlogSourceEndpoint } from "../binlog/source";

/** Times are in microseconds since the Unix epoch, by the server's clock. */
export interface ServerDataOptions {
  readonly values: DataOptions;
  readonly startedMicros: number;
  /** When each variable was last set. A variable that has not changed since the start is absent. */
  readonly setMicros: ReadonlyMap<string, number>;
}

export async function readServerDataOptions(endpoint: BinlogSourceEndpoint): Promise<ServerDataOptions> {
  const session = await connectToBinlogSource(endpoint);
  try {
    await session.queryRows(LIFT_SELECT_LIMITS);
    const values = parseDataOptions(await session.queryRows(SHOW_DATA_OPTIONS));
    const { started } = await session.queryRow(
      "SELECT UNIX_TIMESTAMP() - variable_value started FROM performance_schema.global_status WHERE variable_name = 'Uptime' LIMIT 1",
    );
    const changes = await session.queryRows(
      "SELECT variable_name name, UNIX_TIMESTAMP(set_time) at FROM performance_schema.variables_info WHERE set_time IS NOT NULL",
    );
    const setMicros = new Map(changes.map(({ name, at }) => [String(name), Number(at) * 1e6]));
    return { values, startedMicros: Number(started ?? 0) * 1e6, setMicros };
  } finally {
    session.socket.destroy();
  }
}

/**
 * Returns the leading transactions that were committed under the same options, and those options.
 * @param previous the options of the previous segment
 */
export function splitAtOptionChange<T extends { readonly committedMicros: number }>(
  transactions: readonly T[],
  { values, startedMicros, setMicros }: ServerDataOptions,
  previous: DataOptions = values,
): { readonly transactions: readonly T[]; readonly dataOptions: DataOptions } {
  const firstMicros = transactions[0]?.committedMicros ?? Infinity;
  const dataOptions: Record<string, string> = {};
  let endMicros = Infinity;
  for (const name of Object.keys(DATA_OPTION_DEFAULTS)) {
    const changedMicros = setMicros.get(toVariableName(name)) ?? startedMicros;
    const changesLater = previous[name] !== values[name] && changedMicros > firstMicros;
    if (changesLater) endMicros = Math.min(endMicros, changedMicros);
    const value = (changesLater ? previous : values)[name];
    if (value !== undefined) dataOptions[name] = value;
  }
  const end = transactions.findIndex(({ committedMicros }) => committedMicros >= endMicros);
  return { transactions: end < 0 ? transactions : transactions.slice(0, end), dataOptions };
}
