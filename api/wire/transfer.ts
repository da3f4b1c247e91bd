/** POST /v1/transfer: requests a switchover from the leader. */
import { pipe, transform } from "valibot";
import {
  fields,
  flag,
  literal,
  mark,
  maybe,
  must,
  name,
  number,
  text,
  variant,
  type MessageOf,
} from "./schema";

const REASON_MAX = 200;

export const TRANSFER = fields({
  /** The target instance. Defaults to the best candidate. */
  to: maybe(text),
  reason: pipe(
    name,
    transform((reason) => reason.slice(0, REASON_MAX)),
  ),
  /**
   * Defers the switchover for up to a minute while it would interrupt long transactions or a backup's locks.
   */
  spare: maybe(flag),
});
export type Transfer = MessageOf<typeof TRANSFER>;

export const TRANSFER_ANSWER = variant(
  "accepted",
  [
    fields({
      accepted: literal(true),
      term: number,
      /** Describes the long transactions and locks that the switchover interrupts, if any. */
      loses: maybe(text),
    }),
    fields({
      accepted: literal(false),
      reason: text,
      /** The caller should retry. `reason` says what the leader is waiting for. */
      waits: mark,
    }),
  ],
  must("true or false"),
);
export type TransferAnswer = MessageOf<typeof TRANSFER_ANSWER>;
