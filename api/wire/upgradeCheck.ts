/**
 * GET /v1/gone/<series>: the features that the member's accounts and data use and that the series has
 * removed. `backup.js upgrade-check` is the other half of the upgrade check.
 */
import type { InitJobConfig } from "./backups";
import type { ExternalServerConfig } from "./externalServer";
import {
  booleanSchema,
  countSchema,
  objectSchema,
  listSchema,
  maybe,
  stringSchema,
  type InferMessage,
} from "./schema";

const UPGRADE_FINDING = objectSchema({
  message: stringSchema,
  /** The finding does not apply if the new series runs with this option ON. */
  unlessOption: maybe(stringSchema),
  /** It comes from a text search, which also matches strings and comments. */
  isHeuristic: maybe(booleanSchema),
});
export type UpgradeFinding = InferMessage<typeof UPGRADE_FINDING>;

export const UPGRADE_CHECK_RESPONSE_SCHEMA = objectSchema({
  /** One message for each removed feature, with the affected objects and the remedy. */
  gone: listSchema(stringSchema),
  /** The same with details. */
  findings: maybe(listSchema(UPGRADE_FINDING)),
});
export type UpgradeCheckResponse = InferMessage<typeof UPGRADE_CHECK_RESPONSE_SCHEMA>;

export interface SchemaCheckJobConfig extends Pick<InitJobConfig, "data" | "mysqld" | "encryption"> {
  /** The series that the Job's mysqld must belong to. */
  readonly series: string;
  /** The cluster's primary. */
  readonly source: ExternalServerConfig;
}

export const SCHEMA_CHECK_RESULT_SCHEMA = objectSchema({
  /** Complete sentences. Only problems block the upgrade. */
  problems: listSchema(stringSchema),
  warnings: listSchema(stringSchema),
  /** The number of findings that are only in the Job's log. */
  omitted: countSchema,
});
export type SchemaCheckResult = InferMessage<typeof SCHEMA_CHECK_RESULT_SCHEMA>;
