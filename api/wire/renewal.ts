/** PUT /v1/agent: the agent restarts with the uploaded bundle while mysqld keeps running. */
import { fields, flag, maybe, text, type MessageOf } from "./schema";

export const RENEW_ANSWER = fields({
  /** Hex SHA-256 of the bundle that is now in place. */
  sha256: text,
  /** False if the agent is already running this bundle. */
  restarts: flag,
  /** The instance that took over as primary first. Absent if this member was not the primary. */
  transferredTo: maybe(text),
});
export type RenewAnswer = MessageOf<typeof RENEW_ANSWER>;
