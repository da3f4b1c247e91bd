/**
 * Stores which tablespaces are corrupt. The file is in the data directory, so it stays with the damaged data
 * through a restore, its rollback or a volume snapshot. Earlier releases ignore it.
 */
import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { Corruption } from "../../../api/wire/corruption";
import {
  countSchema,
  listSchema,
  maybe,
  objectSchema,
  parseWireMessage,
  stringSchema,
  type InferMessage,
} from "../../../api/wire/schema";
import { replaceFileAtomically } from "../../../utils/replaceFile";

const RECORD_SCHEMA = objectSchema({
  since: stringSchema,
  /** `table` is absent until a running mysqld has named the tablespace. */
  tablespaces: listSchema(objectSchema({ space: countSchema, table: maybe(stringSchema) })),
});
export type CorruptionRecord = InferMessage<typeof RECORD_SCHEMA>;

const getFilePath = (datadir: string): string => join(datadir, "porpoise-corruption.json");

/** An unreadable file counts as absent, because InnoDB reports the page again when it next reads it. */
export function readCorruptionRecord(datadir: string): CorruptionRecord | undefined {
  try {
    const record = parseWireMessage(RECORD_SCHEMA, JSON.parse(readFileSync(getFilePath(datadir), "utf8")));
    return typeof record === "string" ? undefined : record;
  } catch {
    return undefined;
  }
}

/** @throws the file system's error */
export const saveCorruptionRecord = (datadir: string, record: CorruptionRecord | undefined): Promise<void> =>
  record === undefined
    ? rm(getFilePath(datadir), { force: true })
    : replaceFileAtomically(getFilePath(datadir), JSON.stringify(record), { durability: "contentAndName" });

const MAX_REPORTED_TABLES = 10;

export function summariseCorruption(record: CorruptionRecord | undefined): Corruption | undefined {
  if (record === undefined) return undefined;
  const tables = [...new Set(record.tablespaces.flatMap(({ table }) => table ?? []))];
  return { since: record.since, tables: tables.slice(0, MAX_REPORTED_TABLES) };
}
