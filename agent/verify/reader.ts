/** Reads table chunks from the local mysqld in a dedicated session. */
import { CHECKSUM_REQUEST, type ChecksumAnswer, type ChecksumRequest } from "../../api/wire/verification";
import { messageIn } from "../../api/wire/schema";
import type { Row } from "../mysqld/session";
import { untilExecuted } from "../mysqld/sql";
import type { TableReader } from "../replication/control";
import { sumOf, type Part } from "./parts";
import { columnsOf, shapeOf, type Across, type TableShape } from "./shape";

/** If a chunk is slow to read, the following ones are smaller. */
export const PART_LIMIT_MS = 20_000;
const LOOK_LIMIT_MS = 10_000;

export type Reader = TableReader & { readonly across?: Across | undefined };

export async function readShape(
  reader: Reader,
  database: string,
  table: string,
): Promise<TableShape | undefined> {
  const [columns = []] = await reader.ask([columnsOf(database, table)], LOOK_LIMIT_MS);
  return shapeOf(database, table, columns, reader.across);
}

export interface Sum {
  readonly rows: string;
  readonly sum: string;
}

export const sumIn = (row: Row | undefined): Sum => ({
  rows: String(row?.["rows"] ?? ""),
  sum: String(row?.["sum"] ?? ""),
});

/**
 * The shape of the table that each reader read last. Reading a table's columns takes longer than reading a
 * thousand rows, and a table has many chunks.
 */
const LAST = new WeakMap<TableReader, TableShape>();

/** The first chunk bypasses the cache, so that it reveals any difference in the table's definition. */
async function shapeFor(
  reader: TableReader,
  { database, table, after }: Pick<ChecksumRequest, "database" | "table" | "after">,
): Promise<TableShape | undefined> {
  const last = LAST.get(reader);
  if (after && last?.database === database && last.table === table) return last;
  const shape = await readShape(reader, database, table);
  if (shape) LAST.set(reader, shape);
  return shape;
}

/** Handles POST /v1/checksum. Returns an error message if the request is invalid. */
export async function answerChecksum(reader: TableReader, body: unknown): Promise<ChecksumAnswer | string> {
  const wanted = messageIn(CHECKSUM_REQUEST, body);
  if (typeof wanted === "string") return wanted;
  const { after, upTo, gtids, waitMs } = wanted;
  const wait = untilExecuted(gtids, waitMs / 1_000);
  const [waited] = await reader.ask([wait], waitMs + LOOK_LIMIT_MS);
  if (Number(waited?.[0]?.["late"]) !== 0) return { late: true };
  const shape = await shapeFor(reader, wanted);
  if (!shape) return {};
  const part: Part = { ...(after && { after }), ...(upTo && { upTo }) };
  const [sums] = await reader.ask([sumOf(shape, part)], PART_LIMIT_MS);
  return { shape: shape.digest, ...sumIn(sums?.[0]) };
}
