/** The corruption that InnoDB has reported in a member's data (agent/mysqld/storage/corruption.ts). */
import { listSchema, objectSchema, stringSchema, type InferMessage } from "./schema";

export const CORRUPTION_SCHEMA = objectSchema({
  /** When InnoDB first reported it (RFC 3339). */
  since: stringSchema,
  /**
   * The affected tables as `database.table`, or the name of a tablespace that does not belong to a single
   * table. It is empty until mysqld has started.
   */
  tables: listSchema(stringSchema),
});
export type Corruption = InferMessage<typeof CORRUPTION_SCHEMA>;
