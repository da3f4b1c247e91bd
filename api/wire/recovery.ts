/** POST /v1/recover: an administrator recovers a cluster from quorum loss, in two steps. */
import { fields, listOf, literal, must, number, secret, text, variant, type MessageOf } from "./schema";

export const RECOVER_REQUEST = variant(
  "step",
  [
    /** Describes the recovery and the possible data loss, without changing anything. */
    fields({ step: literal("plan") }),
    /** Makes this member the only member of a new cluster. The others rejoin by being rebuilt. */
    fields({
      step: literal("execute"),
      token: secret<string>((value) => typeof value === "string" && value !== "", "the token of the plan"),
      acceptDataLoss: literal(true, must("true: the plan says what may be lost")),
    }),
  ],
  must("plan or execute"),
);
export type RecoverRequest = MessageOf<typeof RECOVER_REQUEST>;

/** The plan that the administrator reviews. */
export const RECOVER_PLAN = fields({
  /**
   * Identifies the plan in the second step. It expires after RECOVERY_PLAN_TTL_MS, or when the facts change.
   */
  token: text,
  /** The cluster id that the new cluster will have. */
  clusterId: text,
  term: number,
  /** The highest barrier in this member's GTID set. */
  lastTerm: number,
  /** The GTID set that this member has received. */
  received: text,
  /** The member IDs of the reachable voters, including this member, and of the unreachable ones. */
  reachable: listOf(text),
  missing: listOf(text),
  /** Names what may be lost, in one sentence. */
  mayBeLost: text,
});
export type RecoverPlan = MessageOf<typeof RECOVER_PLAN>;

export const RECOVERED = fields({ clusterId: text });
export type Recovered = MessageOf<typeof RECOVERED>;

export const RECOVER_PLAN_MS = 10 * 60_000;
