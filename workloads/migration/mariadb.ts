/** Pure functions that translate MariaDB's GTIDs, SQL modes and table definitions for MySQL. */
import { parseGtidSet, formatUuid, type GtidSet } from "../../api/mysql/gtid";

export interface MariadbGtid {
  readonly domain: number;
  readonly serverId: number;
  readonly sequence: number;
}

/** "mariadb" in hexadecimal. */
const UUID_PREFIX = "6d617269616462";

/**
 * Encodes the domain and server ID in the UUID, so that no mapping has to be stored. `part` is 1 for the
 * CREATE of a `CREATE TABLE … SELECT`, which becomes a separate transaction.
 */
export function encodeMariadbSourceUuid({ domain, serverId }: MariadbGtid, part = 0): Buffer {
  const bytes = Buffer.concat([Buffer.from(UUID_PREFIX, "hex"), Buffer.of(part), Buffer.alloc(8)]);
  bytes.writeUInt32BE(domain, 8);
  bytes.writeUInt32BE(serverId, 12);
  return bytes;
}

/**
 * Converts a position such as `0-1-77,2-1-5`. It lists the last GTID of each domain, which implies all
 * earlier ones.
 */
export function parseMariadbPosition(position: string): GtidSet {
  const names = (position.match(/\d+-\d+-\d+/g) ?? []).map((one) => {
    const [domain = 0, serverId = 0, sequence = 0] = one.split("-").map(Number);
    return `${formatUuid(encodeMariadbSourceUuid({ domain, serverId, sequence }))}:${sequence}`;
  });
  return parseGtidSet(names.join(","));
}

/** Returns the last GTID of each domain, which is where replication resumes. */
export function findMariadbResumePosition(known: GtidSet): readonly MariadbGtid[] {
  const last = new Map<number, MariadbGtid>();
  for (const [source, intervals] of known) {
    const hex = source.replaceAll("-", "");
    if (!hex.startsWith(`${UUID_PREFIX}00`)) continue;
    const [domain, serverId] = [parseInt(hex.slice(16, 24), 16), parseInt(hex.slice(24, 32), 16)];
    const sequence = intervals.at(-1)?.[1] ?? 0;
    if (sequence > (last.get(domain)?.sequence ?? 0)) last.set(domain, { domain, serverId, sequence });
  }
  return [...last.values()];
}

export const formatMariadbGtid = ({ domain, serverId, sequence }: MariadbGtid): string =>
  `${domain}-${serverId}-${sequence}`;

/** By default, MariaDB truncates fractional seconds and MySQL rounds them. */
export function translateMariadbSqlMode(sqlMode: string): string {
  const modes: readonly string[] = sqlMode.match(/\w+/g) ?? [];
  const others = modes.filter((mode) => mode !== "TIME_ROUND_FRACTIONAL");
  return (others.length < modes.length ? others : [...modes, "TIME_TRUNCATE_FRACTIONAL"]).join(",");
}

const COLUMN = "^(  `(?:[^`]|``)+` ";
/**
 * MySQL requires parentheses around a default that is a function call or belongs to a TEXT or BLOB column.
 */
const FUNCTION_DEFAULT = new RegExp(
  `${COLUMN}[^'\\n]* DEFAULT )((?!current_timestamp\\()\\w+\\([^'\\n]*\\))(?= COMMENT |,?$)`,
  "gm",
);
const TEXT_DEFAULT = new RegExp(
  `${COLUMN}\\w*(?:text|blob) (?:[^'\\n]* )?DEFAULT )('(?:[^'\\\\]|''|\\\\.)*')`,
  "gm",
);

export const translateMariadbTableDefinition = (definition: string): string =>
  definition.replace(FUNCTION_DEFAULT, "$1($2)").replace(TEXT_DEFAULT, "$1($2)");
