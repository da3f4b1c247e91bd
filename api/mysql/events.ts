/**
 * Parses the events inside a transaction, and identifies those that apply only to the cluster that wrote
 * them. Pure.
 */
import { LINK_USERNAME } from "../kinds/reservedNames";
import { EVENT_HEADER_BYTES } from "./binlog";

/**
 * Agent tables that are specific to one cluster. The `event` and `site` tables describe the data, so they are
 * not listed.
 */
export const CLUSTER_LOCAL_TABLES: ReadonlySet<string> = new Set([
  "porpoise.term",
  "porpoise.nudge",
  "porpoise.account",
  "porpoise.ask",
]);

/** The accounts with which a cluster's members authenticate to each other. */
export type InternalAccountNames = readonly string[];

/** The length-prefixed, null-terminated names follow the table ID (6 bytes) and the flags (2 bytes). */
export function readMappedTable(event: Buffer): { readonly db: string; readonly name: string } {
  const at = EVENT_HEADER_BYTES + 8;
  const database = event.readUInt8(at);
  const table = event.readUInt8(at + 1 + database + 1);
  const name = (from: number, length: number): string => event.toString("utf8", from, from + length);
  return { db: name(at + 1, database), name: name(at + 1 + database + 2, table) };
}

export function readMappedTableName(event: Buffer): string {
  const { db, name } = readMappedTable(event);
  return `${db}.${name}`;
}

/** The flags of a row event follow the table ID. */
export const ROW_FLAGS_AT = EVENT_HEADER_BYTES + 6;
/** The length of the prefix of a row event that includes its flags. */
export const ROW_EVENT_HEADER_BYTES = ROW_FLAGS_AT + 2;

export const ROW_FLAG = {
  endsStatement: 0x1,
  noForeignKeys: 0x2,
  noUniqueKeys: 0x4,
  /** Since MySQL 9.6, the server rather than InnoDB executes foreign key cascades, and logs their changes. */
  cascadesLogged: 0x10,
} as const;

/** True if foreign keys may have changed other rows without logging them. The row event starts at `at`. */
export const mayHaveUnloggedCascades = (bytes: Buffer, at = 0): boolean =>
  (bytes.readUInt16LE(at + ROW_FLAGS_AT) & (ROW_FLAG.noForeignKeys | ROW_FLAG.cascadesLogged)) === 0;

const POST_HEADER_BYTES = 13;
export const EVENT_CHECKSUM_BYTES = 4;

/** The statement text follows the status variables and the database name. */
export function findQueryTextOffset(event: Buffer): number {
  const database = event.readUInt8(EVENT_HEADER_BYTES + 8);
  const settings = event.readUInt16LE(EVENT_HEADER_BYTES + 11);
  return EVENT_HEADER_BYTES + POST_HEADER_BYTES + settings + database + 1;
}

/** Returns the statement's default database, or "" if it had none. */
export function readQueryDatabase(event: Buffer): string {
  const end = findQueryTextOffset(event) - 1;
  return event.toString("utf8", end - event.readUInt8(EVENT_HEADER_BYTES + 8), end);
}

export const readQueryText = (event: Buffer): string =>
  event.toString("utf8", findQueryTextOffset(event), event.length - EVENT_CHECKSUM_BYTES);

/**
 * mysqld logs account statements in this normalised form. The agents never mix internal and other accounts in
 * one statement.
 */
export function isInternalAccountStatement(text: string, accounts: InternalAccountNames): boolean {
  if (!/^\s*((CREATE|ALTER|DROP|RENAME)\s+USER|GRANT|REVOKE|SET\s+PASSWORD)\b/i.test(text)) return false;
  const named = text.match(/(['`])((?:(?!\1).)*)\1@(['`])/g)?.map((account) => account.slice(1, -3)) ?? [];
  return named.length > 0 && named.every((name) => name === LINK_USERNAME || accounts.includes(name));
}
