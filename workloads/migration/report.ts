/** Assembles the findings of the preflight check into one report. Pure. */
import { acceptsDifference, type AcceptedDifference } from "../../api/kinds/dataDifferences";
import {
  EXCLUSION_FIELD,
  isExcludedObject,
  listExclusions,
  type ExcludableObject,
} from "../../api/kinds/migrationExclusions";
import type { MigrationDestination } from "../../api/wire/externalServer";
import { formatFindingCounts, type MigrationReport } from "../../api/wire/migrationReport";
import type { MigrationPreflightResult } from "./preflight";
import { describeProgramRisks } from "./programWarnings";
import type { ExternalServerSchema } from "./schema";
import { describeTrialFailure, formatSchemaObject, isLooseGrouping } from "./trial/describeFailure";
import type { SchemaTrialResult } from "./trial/schemaTrial";

export interface MigrationFindings extends MigrationPreflightResult {
  readonly fixes?: readonly string[];
  /** The objects whose exclusion would remove a blocker. */
  readonly rejectedObjects?: readonly ExcludableObject[];
}

export function buildMigrationReport(
  servers: Pick<MigrationReport, "source" | "target">,
  findings: readonly MigrationFindings[],
  accepted: readonly AcceptedDifference[] = [],
): MigrationReport {
  const differences = findings.flatMap((one) => one.differences ?? []);
  const refused = differences.filter(({ kind }) => !acceptsDifference(accepted, kind));
  const exclude: Record<string, string[]> = {};
  for (const { kind, db, name } of findings.flatMap(({ rejectedObjects = [] }) => rejectedObjects)) {
    const list = (exclude[EXCLUSION_FIELD[kind]] ??= []);
    if (!list.includes(`${db}.${name}`)) list.push(`${db}.${name}`);
  }
  return {
    ...servers,
    problems: [
      ...findings.flatMap(({ blockers }) => blockers),
      ...refused.map(
        ({ kind, message }) => `${message} To accept this, add ${kind} to spec.acceptDifferences.`,
      ),
    ],
    warnings: [
      ...findings.flatMap(({ notes }) => notes),
      ...differences.filter((one) => !refused.includes(one)).map(({ message }) => message),
    ],
    automaticFixes: findings.flatMap(({ fixes = [] }) => fixes),
    config: Object.fromEntries(
      findings.flatMap(({ recommendedConfig = {} }) => Object.entries(recommendedConfig)),
    ),
    exclude,
  };
}

export function describeTrialResult(
  { failures, reservedWords }: SchemaTrialResult,
  { tables }: ExternalServerSchema,
  series: string,
): MigrationFindings {
  // A trigger is fixed or excluded together with its table.
  const reported = failures.filter(
    ({ object, cause }) => object.kind !== "TRIGGER" || cause.kind !== "dependent",
  );
  const excludable = reported.filter(
    ({ cause }) => cause.kind !== "needsOptionOff" && !isLooseGrouping(cause),
  );
  const isReserved = (name: string): boolean => reservedWords.has(name.toUpperCase());
  const names = tables.flatMap(({ db, name, columns }) => [
    ...(isReserved(name) ? [`${db}.${name}`] : []),
    ...columns.filter((column) => isReserved(column.name)).map((column) => `${db}.${name}.${column.name}`),
  ]);
  return {
    blockers: reported.map((failure) => {
      const { problem, remedy } = describeTrialFailure(failure, series);
      return `${problem} ${remedy}.${excludable.includes(failure) ? ` ${offerExclusion(failure.object)}` : ""}`;
    }),
    notes:
      names.length === 0
        ? []
        : [
            `These names are reserved words in MySQL ${series}, so the application must quote them: ${names.join(", ")}.`,
          ],
    recommendedConfig: Object.fromEntries(
      reported.flatMap(({ cause }) => (cause.kind === "needsOptionOff" ? [[cause.option, "OFF"]] : [])),
    ),
    rejectedObjects: excludable.map(({ object }) => object),
  };
}

const offerExclusion = ({ kind }: ExcludableObject): string =>
  `Alternatively, list it in exclude.${EXCLUSION_FIELD[kind]}.`;

/** Reports the objects that could not be read, the consequences of the exclusions, and what the trial cannot detect. */
export function describeSchemaScope(
  schema: ExternalServerSchema,
  destination: MigrationDestination,
): MigrationFindings {
  const { tables, programs, excluded = [], unreadable = [], packages = [], readOnlyDatabases = [] } = schema;
  const unmatched = listExclusions(destination.exclude).filter(
    ({ field, entry }) =>
      !excluded.some((object) => isExcludedObject(object, { ...destination, exclude: { [field]: [entry] } })),
  );
  const usable = excluded.filter(({ kind }) => kind !== "TRIGGER" && kind !== "EVENT");
  const mentions = programs
    .filter(({ kind }) => kind !== "VIEW")
    .flatMap((program) => {
      const text = program.definition.toString().toLowerCase();
      const words = new Set(text.match(/[\p{L}\w$]+/gu));
      return usable
        .filter(
          ({ db, name }) =>
            words.has(name.toLowerCase()) && (db === program.db || words.has(db.toLowerCase())),
        )
        .map(
          (object) =>
            `The ${formatSchemaObject(program)} mentions the excluded ${formatSchemaObject(object)}, and fails in the cluster if it uses it. Change it or exclude it too.`,
        );
    });
  return {
    blockers: [
      ...unreadable.map(
        (object) =>
          `The definition of the ${formatSchemaObject(object)} cannot be read (${object.reason}). Check the object and the migration account's privileges. ${offerExclusion(object)}`,
      ),
      ...packages.map(
        ({ db, name }) =>
          `MySQL does not support the MariaDB package ${db}.${name}. Replace it with routines, or list it in exclude.routines.`,
      ),
    ],
    notes: [
      ...unmatched.map(
        ({ field, entry }) =>
          `The entry ${entry} in exclude.${field} matches nothing in the migrated databases. Check its spelling.`,
      ),
      ...mentions,
      ...describeProgramRisks(schema, destination.series),
      ...readOnlyDatabases.map(
        (db) =>
          `The database ${db} is read-only on the source, but not in the cluster. Run ALTER DATABASE with READ ONLY = 1 after the cutover.`,
      ),
    ],
    differences: tables
      .flatMap(({ uncertainColumns = [] }) => uncertainColumns)
      .map((column) => ({
        kind: "definitions",
        message: `The definition of the column ${column} contains a question mark, which this source also shows in place of an emoji. If an ENUM or SET member has one, change the column to VARCHAR on the source. If the default value has one, set it again after the cutover.`,
      })),
    rejectedObjects: [...unreadable, ...packages],
  };
}

/** Leaves room for the closing sentence within the limits of a termination message and of the status. */
const MAX_SUMMARY_BYTES = 2_500;

/** Lists as many whole problems as fit into the cluster's status. */
export function summariseMigrationReport(report: MigrationReport): string {
  const parts = [formatFindingCounts(report)];
  for (const problem of report.problems)
    if (Buffer.byteLength(JSON.stringify([...parts, problem])) <= MAX_SUMMARY_BYTES) parts.push(problem);
  return `${parts.join(" ")} For the full report, run kubectl porpoise preflight with this cluster's name.`;
}
