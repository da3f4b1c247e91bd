/** POST /v1/transfer: requests a switchover from the leader. */
import { pipe, transform } from "valibot";
import {
  objectSchema,
  booleanSchema,
  literal,
  trueOrAbsentSchema,
  maybe,
  mustBeMessage,
  nameSchema,
  numberSchema,
  stringSchema,
  variant,
  type InferMessage,
} from "./schema";

/** Writers must wait for the target's applier, so a replica with more lag is chosen only if there is no other. */
export const MAX_SWITCHOVER_LAG_MS = 2_000;

const MAX_REASON_LENGTH = 200;

export const SWITCHOVER_REQUEST_SCHEMA = objectSchema({
  /** The target instance. Defaults to the best candidate. */
  to: maybe(stringSchema),
  reason: pipe(
    nameSchema,
    transform((reason) => reason.slice(0, MAX_REASON_LENGTH)),
  ),
  /**
   * Defers the switchover for up to a minute while it would interrupt long transactions or a backup's locks.
   */
  spare: maybe(booleanSchema),
});
export type SwitchoverRequest = InferMessage<typeof SWITCHOVER_REQUEST_SCHEMA>;

export const SWITCHOVER_RESPONSE_SCHEMA = variant(
  "accepted",
  [
    objectSchema({
      accepted: literal(true),
      term: numberSchema,
      /** Describes the long transactions and locks that the switchover interrupts, if any. */
      loses: maybe(stringSchema),
    }),
    objectSchema({
      accepted: literal(false),
      reason: stringSchema,
      /** The caller should retry. `reason` says what the leader is waiting for. */
      waits: trueOrAbsentSchema,
    }),
  ],
  mustBeMessage("true or false"),
);
export type SwitchoverResponse = InferMessage<typeof SWITCHOVER_RESPONSE_SCHEMA>;
