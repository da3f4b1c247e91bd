/** What the events inside a transaction are about, and which of that concerns one cluster alone. Pure. */
import { LINK_USERNAME } from "../kinds/reservedNames";
import { HEADER_BYTES } from "./binlog";

export const TYPE = {
  query: 2,
  commit: 16,
  tableMap: 19,
  /** The statement that rows came from, as a comment. */
  rowsQuery: 29,
  insert: 30,
  update: 31,
  delete: 32,
} as const;

/** Tables of the agents that are about one cluster. `event` and `site` are about the data. */
export const OF_ONE_CLUSTER: ReadonlySet<string> = new Set([
  "porpoise.term",
  "porpoise.nudge",
  "porpoise.account",
  "porpoise.ask",
]);

/** Accounts by which a cluster's members know each other. */
export type OwnAccounts = readonly string[];

/** Behind number (6) and flags (2): lengths and names, each with a 0 at its end. */
export function tableOf(event: Buffer): string {
  const at = HEADER_BYTES + 8;
  const database = event.readUInt8(at);
  const table = event.readUInt8(at + 1 + database + 1);
  const name = (from: number, length: number): string => event.toString("utf8", from, from + length);
  return `${name(at + 1, database)}.${name(at + 1 + database + 2, table)}`;
}

const POST_HEADER_BYTES = 13;
export const CHECKSUM_BYTES = 4;

/** Where the text of a statement begins, behind its settings and its database. */
export function textAt(event: Buffer): number {
  const database = event.readUInt8(HEADER_BYTES + 8);
  const settings = event.readUInt16LE(HEADER_BYTES + 11);
  return HEADER_BYTES + POST_HEADER_BYTES + settings + database + 1;
}

/** The default one of a statement; "" = it had none. */
export function databaseOf(event: Buffer): string {
  const end = textAt(event) - 1;
  return event.toString("utf8", end - event.readUInt8(HEADER_BYTES + 8), end);
}

export const textOf = (event: Buffer): string =>
  event.toString("utf8", textAt(event), event.length - CHECKSUM_BYTES);

/** mysqld writes them so, whatever was typed; the agents name no other account beside their own. */
export function isAboutOwnAccounts(text: string, accounts: OwnAccounts): boolean {
  if (!/^\s*((CREATE|ALTER|DROP|RENAME)\s+USER|GRANT|REVOKE|SET\s+PASSWORD)\b/i.test(text)) return false;
  const named = text.match(/(['`])((?:(?!\1).)*)\1@(['`])/g)?.map((who) => who.slice(1, -3)) ?? [];
  return named.length > 0 && named.every((name) => name === LINK_USERNAME || accounts.includes(name));
}
