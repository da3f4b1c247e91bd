/**
 * The result of a migration's preflight check. The Job writes it to its log, because a termination message
 * holds only 4 KiB, and `kubectl porpoise preflight` reads it from there.
 */
import {
  listSchema,
  mapSchema,
  objectSchema,
  parseWireMessageJson,
  stringSchema,
  type InferMessage,
} from "./schema";

const MIGRATION_REPORT_SCHEMA = objectSchema({
  /** The source's address and version. */
  source: stringSchema,
  /** The cluster's release series. */
  target: stringSchema,
  /** What prevents the migration. Each entry includes its fix. */
  problems: listSchema(stringSchema),
  warnings: listSchema(stringSchema),
  automaticFixes: listSchema(stringSchema),
  /** The entries of `spec.config` that the problems and warnings recommend. */
  config: mapSchema(stringSchema),
  /** The additions to `exclude` that would leave the rejected objects behind. */
  exclude: mapSchema(listSchema(stringSchema)),
});
export type MigrationReport = InferMessage<typeof MIGRATION_REPORT_SCHEMA>;

export const formatMigrationReportLine = (report: MigrationReport): string =>
  `preflight report: ${JSON.stringify(report)}`;

/** The line starts with the Job's timestamp. Returns undefined for any other line of the log. */
export function parseMigrationReportLine(line: string): MigrationReport | undefined {
  const report = parseWireMessageJson(
    MIGRATION_REPORT_SCHEMA,
    /^\S+ preflight report: (.+)/s.exec(line)?.[1],
  );
  return typeof report === "string" ? undefined : report;
}
