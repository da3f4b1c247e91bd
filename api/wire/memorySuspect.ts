/** The client that stood out by its memory usage just before mysqld exited. */
import { maybe, objectSchema, stringSchema, type InferMessage } from "./schema";

export const MEMORY_SUSPECT_SCHEMA = objectSchema({
  /** The user name. */
  account: stringSchema,
  /** Absent if the session was idle, or if MySQL computed no digest. */
  digest: maybe(stringSchema),
  /** The start of the digest's text, in which MySQL has replaced every literal with a question mark. */
  statement: maybe(stringSchema),
});

export type MemorySuspect = InferMessage<typeof MEMORY_SUSPECT_SCHEMA>;
