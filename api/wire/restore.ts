/** POST /v1/restore: the controller restores one member's volume in place. */
import { fields, flag, literal, mark, matching, maybe, must, oneOf, variant, type MessageOf } from "./schema";

/** prepared: what a Job has restored. former: what was there before, to take a restore back. */
const dataBeside = oneOf("prepared", "former");

/**
 * Exchanges the data directory by data that lie beside it, and sets that aside. The member then begins alone
 * as cluster `clusterId`. Only while the cluster is closed (Intent.stopped).
 */
const RESTORE_SWAP = fields({
  step: literal("swap"),
  take: dataBeside,
  /** They are those of the cluster that this one follows, and keep its accounts. */
  follows: maybe(flag),
  clusterId: matching(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, "a UUID"),
});
export type RestoreSwap = MessageOf<typeof RESTORE_SWAP>;

/** Deletes what lies beside the data in use. */
const RESTORE_DISCARD = fields({ step: literal("discard"), what: dataBeside });

export const RESTORE_REQUEST = variant("step", [RESTORE_SWAP, RESTORE_DISCARD], must("swap or discard"));
export type RestoreRequest = MessageOf<typeof RESTORE_REQUEST>;

export const RESTORE_ANSWER = fields({
  /** false while the agent ends for it; its status then tells the new cluster's id. */
  done: flag,
  /**
   * Of an exchange: the other data get the accounts that there are now (earlierReleases.ts).
   */
  keepsAccounts: mark,
});
export type RestoreAnswer = MessageOf<typeof RESTORE_ANSWER>;
