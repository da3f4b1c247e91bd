/** The primary's report on the accounts that came with restored or cloned data, and are still locked. */
import { listSchema, maybe, objectSchema, stringSchema, type InferMessage } from "./schema";

/** A longer list is truncated. */
export const MAX_LOCKED_ACCOUNTS = 100;

export const LOCKED_ACCOUNTS_SCHEMA = listSchema(
  objectSchema({
    user: stringSchema,
    host: stringSchema,
    /** The MySQLUser of the source cluster, as namespace/name. */
    formerOwner: maybe(stringSchema),
  }),
);
export type LockedAccounts = InferMessage<typeof LOCKED_ACCOUNTS_SCHEMA>;
