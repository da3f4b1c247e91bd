/** Puts a failure of the schema trial into words. Pure. */
import type { SchemaObject, ServerRejection } from "./definitionSession";
import { SYNTAX_ERROR } from "./dialect";
import { MISSING_DEPENDENCY, type SchemaTrialCause, type SchemaTrialFailure } from "./schemaTrial";

export interface FailureDescription {
  /** One or more complete sentences. */
  readonly problem: string;
  /** An instruction without a final full stop, so that the caller can add alternatives. */
  readonly remedy: string;
}

/** The errors that ONLY_FULL_GROUP_BY causes. */
const LOOSE_GROUPING: ReadonlySet<number> = new Set([1055, 1140, 3065]);

export const isLooseGrouping = (cause: SchemaTrialCause): boolean =>
  cause.kind === "unusableView" && LOOSE_GROUPING.has(cause.error.errno);

export const formatSchemaObject = ({
  kind,
  db,
  name,
}: Pick<SchemaObject, "db" | "name"> & { readonly kind: string }): string =>
  `${kind.toLowerCase()} ${db}.${name}`;

/** A syntax error quotes the definition. The excerpt is cut before the first string, which may be a secret. */
export function formatRejection({ errno, message }: ServerRejection): string {
  if (errno !== SYNTAX_ERROR) return `error ${errno}: ${message.replace(/\.$/, "")}`;
  const [, excerpt = ""] = / near '([^'"\n]{0,40})/.exec(message) ?? [];
  return `error ${errno}: syntax error${/ at line \d+$/.exec(message)?.[0] ?? ""} near "${excerpt.trim()}"`;
}

const formatCalls = (names: readonly string[]): string => names.map((name) => `${name}()`).join(", ");

/** @param series of the target */
export function describeTrialFailure(
  { object, cause }: SchemaTrialFailure,
  series: string,
): FailureDescription {
  const subject = `The ${formatSchemaObject(object)}`;
  switch (cause.kind) {
    case "dependent":
      return {
        problem: `${subject} depends on the rejected ${formatSchemaObject(cause.dependency)}.`,
        remedy: "Fix that object",
      };
    case "missingFunctions":
      return {
        problem: `${subject} calls ${formatCalls(cause.functions)}, which MySQL ${series} does not have.`,
        remedy: "Replace the calls",
      };
    case "unusableView":
      return {
        problem: `${subject} cannot be queried on MySQL ${series} (${formatRejection(cause.error)}).`,
        remedy: isLooseGrouping(cause)
          ? "Set sql_mode without ONLY_FULL_GROUP_BY in spec.config"
          : "Correct the view or its definer's privileges",
      };
    case "needsOptionOff":
    case "rejected":
      return {
        problem: `${subject} cannot be created on MySQL ${series} (${formatRejection(cause.error)}).`,
        remedy:
          cause.kind === "rejected" ? suggestChange(cause) : `Set ${cause.option}: "OFF" in spec.config`,
      };
  }
}

function suggestChange({
  error,
  reservedWords,
  hashFunctions,
}: Extract<SchemaTrialCause, { kind: "rejected" }>): string {
  if (reservedWords.length > 0)
    return `Put backticks around the names that are now reserved words (${reservedWords.join(", ")})`;
  if (hashFunctions.length > 0)
    return `Replace ${formatCalls(hashFunctions)} with SHA2() or an ordinary column, or use spec.version "8.4"`;
  return MISSING_DEPENDENCY.has(error.errno)
    ? "Provide what it refers to, or drop it"
    : "Change its definition";
}
