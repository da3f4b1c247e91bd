/**
 * GET /v1/gone/<series>: the features that the member's accounts and data use and that the series has
 * removed.
 */
import { objectSchema, listSchema, maybe, stringSchema, type InferMessage } from "./schema";

const UPGRADE_FINDING = objectSchema({
  message: stringSchema,
  /** The finding does not apply if the new series runs with this option ON. */
  unlessOption: maybe(stringSchema),
});
export type UpgradeFinding = InferMessage<typeof UPGRADE_FINDING>;

export const UPGRADE_CHECK_RESPONSE_SCHEMA = objectSchema({
  /** One message for each removed feature, with the affected objects and the remedy. */
  gone: listSchema(stringSchema),
  /** The same with details. Absent from agents before 0.4.0, whose check is incomplete. */
  findings: maybe(listSchema(UPGRADE_FINDING)),
});
export type UpgradeCheckResponse = InferMessage<typeof UPGRADE_CHECK_RESPONSE_SCHEMA>;
