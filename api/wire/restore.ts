/**
 * The messages of a MySQLRestore: POST /v1/restore, with which the controller restores one member's volume in
 * place, and the configuration of the Job that restores part of the data.
 */
import type { TableName } from "../mysql/tableName";
import type { DatabaseRestoreConfig } from "./backups";
import {
  objectSchema,
  booleanSchema,
  literal,
  trueOrAbsentSchema,
  patternSchema,
  maybe,
  mustBeMessage,
  enumSchema,
  variant,
  type InferMessage,
} from "./schema";

/** The data that a Job restored, and the data that it replaced, which is kept so that it can be swapped back. */
export const INACTIVE_DATA = { restored: "prepared", previous: "former" } as const;
export type InactiveData = (typeof INACTIVE_DATA)[keyof typeof INACTIVE_DATA];
const inactiveData = enumSchema(INACTIVE_DATA.restored, INACTIVE_DATA.previous);

/**
 * Swaps the data directory with an inactive one. The member then starts as the only member of cluster
 * `clusterId`. That must be the intent's `pendingClusterId`, and the member stays closed until an intent commits it.
 */
const RESTORE_SWAP = objectSchema({
  step: literal("swap"),
  /** The data that becomes the data directory. */
  take: inactiveData,
  /** The data comes from this cluster's replication source, and keeps the source's accounts. */
  follows: maybe(booleanSchema),
  /** The restored data never served a client, so the accounts of the previous data are still current. */
  isRollback: trueOrAbsentSchema,
  clusterId: patternSchema(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, "a UUID"),
});
export type RestoreSwapRequest = InferMessage<typeof RESTORE_SWAP>;

/** Deletes the inactive data directory that `what` names. */
const RESTORE_DISCARD = objectSchema({ step: literal("discard"), what: inactiveData });

export const IN_PLACE_RESTORE_REQUEST_SCHEMA = variant(
  "step",
  [RESTORE_SWAP, RESTORE_DISCARD],
  mustBeMessage("swap or discard"),
);
export type InPlaceRestoreRequest = InferMessage<typeof IN_PLACE_RESTORE_REQUEST_SCHEMA>;

export const IN_PLACE_RESTORE_RESPONSE_SCHEMA = objectSchema({
  /** False while the agent is restarting for the swap. Its status then reports the new cluster ID. */
  done: booleanSchema,
  /** A revert could not read the current accounts, so those that were created in SQL return locked. */
  locksAccounts: trueOrAbsentSchema,
});
export type InPlaceRestoreResponse = InferMessage<typeof IN_PLACE_RESTORE_RESPONSE_SCHEMA>;

/** The code of a refusal that no retry can overcome, because the volume lacks the data to swap in. */
export const SWAP_DATA_MISSING = "DataMissing";

export interface InPlaceRestoreRefusal {
  readonly refusal: string;
  readonly code?: typeof SWAP_DATA_MISSING;
}

export interface TableSelection {
  readonly tables: readonly TableName[];
  /** The database that receives copies of the tables. If unset, the tables replace the live ones. */
  readonly into?: string;
}

/** The configuration of the `databases` command. With `selection`, `databases` is empty. */
export interface PartialRestoreConfig extends DatabaseRestoreConfig {
  readonly selection?: TableSelection;
  /** If set, the Job restores only what the selection needs, or ends with a `PartialRestoreRetry`. */
  readonly selective?: ScratchSizes;
  /** The Job also tries the swap, which for copies in another database touches no live table. */
  readonly swapsIn?: true;
}

export interface ScratchSizes {
  /** The size of the Job's scratch volume. */
  readonly bytes: number;
  /** The size that a full restore would get. */
  readonly fullBytes: number;
}

/** The result of a selective Job that has changed nothing, because the restore needs another Job. */
export interface PartialRestoreRetry {
  readonly retry:
    | { readonly scratchBytes: number }
    /** A clause that follows "because". */
    | { readonly fullBecause: string };
}
