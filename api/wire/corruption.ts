/** The corruption that is known in a member's data (agent/mysqld/storage/corruption.ts). */
import {
  countSchema,
  listSchema,
  maybe,
  objectSchema,
  stringSchema,
  truncatedStringSchema,
  type InferMessage,
} from "./schema";

export const CORRUPTION_SCHEMA = objectSchema({
  /** When the member was marked (RFC 3339). */
  since: stringSchema,
  /**
   * The affected tables as `database.table`, or the name of a tablespace that does not belong to a single
   * table. It is empty until mysqld has started.
   */
  tables: listSchema(stringSchema),
  /** The IDs of the affected tablespaces, which a clone preserves. Release 0.5.0 reports only `tables`. */
  spaces: maybe(listSchema(countSchema)),
});
export type Corruption = InferMessage<typeof CORRUPTION_SCHEMA>;

/** The file in the data directory that stores the mark. */
export const CORRUPTION_RECORD_FILE = "porpoise-corruption.json";

export const CORRUPTION_RECORD_SCHEMA = objectSchema({
  since: stringSchema,
  /** `table` is absent until a running mysqld has named the tablespace. */
  tablespaces: listSchema(objectSchema({ space: countSchema, table: maybe(stringSchema) })),
  /**
   * The tables of a donor that reported no tablespace IDs, until mysqld has looked them up. If the donor named
   * no table either, the list is empty and the mark lasts until the next clone.
   */
  inheritedTables: maybe(listSchema(stringSchema)),
});
export type CorruptionRecord = InferMessage<typeof CORRUPTION_RECORD_SCHEMA>;

/** A page that failed verification in a backup's copy. The member is corrupt if it stores the same bytes. */
export const SUSPECT_PAGE_SCHEMA = objectSchema({
  space: countSchema,
  /** Relative to the data directory. */
  file: truncatedStringSchema(1_024),
  offset: countSchema,
  length: countSchema,
  sha256: truncatedStringSchema(64),
});
export type SuspectPage = InferMessage<typeof SUSPECT_PAGE_SCHEMA>;

/** Accompanies the error of a backup Job whose copy failed page verification. */
export const COPY_CORRUPTION_SCHEMA = objectSchema({ suspectPage: maybe(SUSPECT_PAGE_SCHEMA) });
export type CopyCorruption = InferMessage<typeof COPY_CORRUPTION_SCHEMA>;
