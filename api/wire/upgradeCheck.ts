/**
 * GET /v1/gone/<series>: the features that the member's accounts and data use and that the series has
 * removed.
 */
import { fields, listOf, maybe, text, type MessageOf } from "./schema";

const UPGRADE_FINDING = fields({
  message: text,
  /** The finding does not apply if the new series runs with this option ON. */
  unlessOption: maybe(text),
});
export type UpgradeFinding = MessageOf<typeof UPGRADE_FINDING>;

export const GONE_ANSWER = fields({
  /** One message for each removed feature, with the affected objects and the remedy. */
  gone: listOf(text),
  /** The same with details. Absent from agents before 0.4.0, whose check is incomplete. */
  findings: maybe(listOf(UPGRADE_FINDING)),
});
export type GoneAnswer = MessageOf<typeof GONE_ANSWER>;
