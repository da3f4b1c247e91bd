/** POST /v1/restore: the controller restores one member's volume in place. */
import { fields, flag, literal, mark, matching, maybe, must, oneOf, variant, type MessageOf } from "./schema";

/**
 * `prepared` is the data that a Job restored. `former` is the previous data, kept so that the restore can be
 * reverted.
 */
const dataBeside = oneOf("prepared", "former");

/**
 * Swaps the data directory with an inactive one. The member then starts as the only member of cluster
 * `clusterId`. It is allowed only while the intent has `stopped` set.
 */
const RESTORE_SWAP = fields({
  step: literal("swap"),
  take: dataBeside,
  /** The data comes from this cluster's replication source, and keeps the source's accounts. */
  follows: maybe(flag),
  clusterId: matching(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, "a UUID"),
});
export type RestoreSwap = MessageOf<typeof RESTORE_SWAP>;

/** Deletes an inactive data directory. */
const RESTORE_DISCARD = fields({ step: literal("discard"), what: dataBeside });

export const RESTORE_REQUEST = variant("step", [RESTORE_SWAP, RESTORE_DISCARD], must("swap or discard"));
export type RestoreRequest = MessageOf<typeof RESTORE_REQUEST>;

export const RESTORE_ANSWER = fields({
  /** False while the agent is restarting for the swap. Its status then reports the new cluster ID. */
  done: flag,
  /** After a swap, the current accounts are applied to the new data (earlierReleases.ts). */
  keepsAccounts: mark,
});
export type RestoreAnswer = MessageOf<typeof RESTORE_ANSWER>;
