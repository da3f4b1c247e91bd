/**
 * The result of a migration's preflight check. The Job writes it to its log, because a termination message
 * holds only 4 KiB, and `kubectl porpoise preflight` reads it from there.
 */
import { formatCount } from "../../utils/formatCount";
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

/** The start of the termination message of a Job that has completed the check. The controller parses it. */
export const formatFindingCounts = ({ source, problems, warnings }: MigrationReport): string =>
  `found ${formatCount(problems.length, "problem")} and ${formatCount(warnings.length, "warning")} on ${source}.`;

/** Returns undefined if the Job ended for another reason. `error` may have a prefix that ends with a colon. */
export function parseProblemCount(error: string): number | undefined {
  const [, count] = /^(?:[^:]*: )?found ([\d,]+) problems? and /.exec(error) ?? [];
  return count === undefined ? undefined : Number(count.replaceAll(",", ""));
}
