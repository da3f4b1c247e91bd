/**
 * Decides which failures of the schema trial block an upgrade. MySQL keeps some existing objects that it would
 * refuse to create, and the empty server lacks what an administrator has installed. Pure.
 */
import type { SchemaCheckResult } from "../../api/wire/upgradeCheck";
import { quoteObjectName, type ExternalServerSchema } from "../migration/schema";
import {
  describeTrialFailure,
  formatRejection,
  formatSchemaObject,
} from "../migration/trial/describeFailure";
import type { SchemaTrialFailure } from "../migration/trial/schemaTrial";

export interface SourceFacts {
  /** The quoted names of the views that the running version cannot resolve either. */
  readonly brokenViews: ReadonlySet<string>;
  /** In upper case. They stay installed through an upgrade. */
  readonly loadableFunctions: ReadonlySet<string>;
}

interface ReportFacts extends SourceFacts, Pick<ExternalServerSchema, "unreadable"> {
  readonly series: string;
}

/**
 * An unknown database, full-text parser, time zone, function, data directory, tablespace or spatial reference
 * system. The trial reports a removed built-in function separately.
 */
const NOT_INSTALLED: ReadonlySet<number> = new Set([1049, 1128, 1298, 1305, 3121, 3510, 3548]);

/** Returns why the failure says nothing about the upgrade, or undefined if it does. */
function explainInconclusive({ object, cause }: SchemaTrialFailure, facts: SourceFacts): string | undefined {
  if (object.kind === "VIEW" && facts.brokenViews.has(quoteObjectName(object)))
    return "the check cannot query it on the current version either";
  if (cause.kind === "dependent") return `it depends on the ${formatSchemaObject(cause.dependency)}`;
  if (cause.kind === "missingFunctions")
    return cause.functions.every((name) => facts.loadableFunctions.has(name))
      ? `the new image must provide ${cause.functions.join(", ")}`
      : undefined;
  return NOT_INSTALLED.has(cause.error.errno) ? formatRejection(cause.error) : undefined;
}

export function buildSchemaCheckResult(
  failures: readonly SchemaTrialFailure[],
  facts: ReportFacts,
): SchemaCheckResult {
  const { series, unreadable = [] } = facts;
  const problems: string[] = [];
  const warnings = unreadable.map(
    (one) => `The ${formatSchemaObject(one)} was not checked (its definition cannot be read).`,
  );
  for (const failure of failures) {
    const { object, cause } = failure;
    const subject = `The ${formatSchemaObject(object)}`;
    const reason = explainInconclusive(failure, facts);
    if (reason !== undefined) warnings.push(`${subject} was not checked (${reason}).`);
    else if (cause.kind === "needsOptionOff")
      warnings.push(
        `${subject} keeps working, but MySQL ${series} can create it again only with ${cause.option}: "OFF" (${formatRejection(cause.error)}).`,
      );
    else {
      const { problem, remedy } = describeTrialFailure(failure, series);
      problems.push(`${problem} ${remedy}.`);
    }
  }
  return { problems, warnings, omitted: 0 };
}

/** Leaves room for the agent's findings in an operation's result. */
const MAX_RESULT_BYTES = 2_400;

/** Problems take precedence over warnings. */
export function truncateSchemaCheckResult(all: SchemaCheckResult): SchemaCheckResult {
  let bytes = 0;
  const fits = (text: string): boolean =>
    (bytes += Buffer.byteLength(JSON.stringify(text))) <= MAX_RESULT_BYTES;
  const problems = all.problems.filter((text, at) => fits(text) || at === 0);
  const warnings = all.warnings.filter(fits);
  return {
    problems,
    warnings,
    omitted: all.problems.length + all.warnings.length - problems.length - warnings.length,
  };
}
