/** POST /v1/recover: an administrator recovers a cluster from quorum loss, in two steps. */
import {
  objectSchema,
  listSchema,
  literal,
  mustBeMessage,
  numberSchema,
  secretSchema,
  stringSchema,
  trueOrAbsentSchema,
  variant,
  type InferMessage,
} from "./schema";

export const QUORUM_RECOVERY_REQUEST_SCHEMA = variant(
  "step",
  [
    /** Describes the recovery and the possible data loss, without changing anything. */
    objectSchema({ step: literal("plan") }),
    /** Makes this member the only member of a new cluster. The others rejoin by being rebuilt. */
    objectSchema({
      step: literal("execute"),
      token: secretSchema<string>(
        (value) => typeof value === "string" && value !== "",
        "the token of the plan",
      ),
      acceptDataLoss: literal(true, mustBeMessage("true: the plan says what may be lost")),
    }),
  ],
  mustBeMessage("plan or execute"),
);
export type QuorumRecoveryRequest = InferMessage<typeof QUORUM_RECOVERY_REQUEST_SCHEMA>;

export const QUORUM_RECOVERY_PLAN_SCHEMA = objectSchema({
  /**
   * Identifies the plan in the second step. It expires after RECOVERY_PLAN_TTL_MS, or when the facts change.
   */
  token: stringSchema,
  /** The cluster id that the new cluster will have. */
  clusterId: stringSchema,
  term: numberSchema,
  /** The highest barrier in this member's GTID set. */
  lastTerm: numberSchema,
  received: stringSchema,
  /** The member IDs of the reachable voters, including this member, and of the unreachable ones. */
  reachable: listSchema(stringSchema),
  missing: listSchema(stringSchema),
  /** Names what may be lost, in one sentence. */
  mayBeLost: stringSchema,
  /** The recovery discards nothing, so it needs no consent. */
  lossless: trueOrAbsentSchema,
  /** The survivor has corrupt data, so the plan of an intact member is preferred. */
  corrupt: trueOrAbsentSchema,
});
export type QuorumRecoveryPlan = InferMessage<typeof QUORUM_RECOVERY_PLAN_SCHEMA>;

export const QUORUM_RECOVERY_RESULT_SCHEMA = objectSchema({ clusterId: stringSchema });
export type QuorumRecoveryResult = InferMessage<typeof QUORUM_RECOVERY_RESULT_SCHEMA>;

/** Accompanies the `reason` of a rejection. */
export type RecoveryRejectionCode = "HasQuorum" | "MysqldStarting" | "NotPossible";

export const RECOVERY_PLAN_TTL_MS = 10 * 60_000;
