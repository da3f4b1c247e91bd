/** Describes the fields of a CRD schema as the table rows of docs/api.md. */
import type { CrdSchema } from "./schema";
import { isNumberOrStringSchema } from "./types";

/** All cells except `path` are Markdown. */
export interface FieldRow {
  /** Relative to the schema that was listed, such as `storage.extra[].size`. */
  readonly path: string;
  readonly type: string;
  readonly defaultValue: string;
  readonly description: string;
}

/** Lists all fields of a schema, each followed by its nested fields. */
export function listFieldRows(schema: CrdSchema, prefix = ""): FieldRow[] {
  return Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
    const path = prefix + name;
    const row = {
      path,
      type: describeType(field),
      defaultValue: describeDefault(field, schema.required?.includes(name) === true),
      description: formatDescription(field.description ?? ""),
    };
    return [row, ...listFieldRows(field, `${path}.`), ...listFieldRows(field.items ?? {}, `${path}[].`)];
  });
}

function describeDefault(schema: CrdSchema, isRequired: boolean): string {
  if (schema.default === undefined) return isRequired ? "required" : "";
  // The rows of an object's fields show their own defaults.
  return schema.properties === undefined ? formatCode(JSON.stringify(schema.default)) : "";
}

/** Returns the type with its allowed values, range or units. */
function describeType(schema: CrdSchema): string {
  if (schema.enum !== undefined)
    return schema.enum.map((value) => formatCode(value === "" ? '""' : String(value))).join(", ");
  if (schema.type === "array") return describeListType(schema);
  if (schema.additionalProperties !== undefined)
    return schema.maxProperties === undefined ? "map" : `map (max. ${schema.maxProperties})`;
  return describeScalarType(schema);
}

function describeListType({ items = {}, maxItems }: CrdSchema): string {
  const list = items.type === "object" ? "list" : `list of ${describeType(items)}`;
  return maxItems === undefined ? list : `${list} (max. ${maxItems})`;
}

function describeScalarType(schema: CrdSchema): string {
  const { minimum, maximum } = schema;
  const type = isNumberOrStringSchema(schema) ? "number or string" : (schema.type ?? "any");
  if (minimum !== undefined)
    return maximum === undefined ? `${type}, ${minimum} or more` : `${type}, ${minimum} to ${maximum}`;
  if (schema.format === "date-time") return "time";
  const requirement = findRequirement(schema);
  if (requirement === "a size") return "size";
  if (/^\d\S* to \d\S*$/.test(requirement)) return `${type}, ${requirement}`;
  const units = /^(?:a whole number of|whole) ((?:ms|s|m|h|hours|days)\b.*)/.exec(requirement)?.[1];
  return units === undefined ? type : `duration in ${units}`;
}

/**
 * Returns the words after "must be" in the field's own CEL rule. Many ranges and all units are stated only
 * there, because a rule's message can give a remedy and those of `minimum` and `pattern` cannot.
 */
function findRequirement(schema: CrdSchema): string {
  const [rule] = schema["x-kubernetes-validations"] ?? [];
  return /: must be (.+?)(?:; got|\. )/.exec(rule?.message ?? rule?.messageExpression ?? "")?.[1] ?? "";
}

/**
 * Converts a description to Markdown. A name with a placeholder becomes code, because MkDocs has no backslash
 * escape for "<". A cited page becomes a link.
 */
export const formatDescription = (text: string): string =>
  text
    .trim()
    .replaceAll("*", "\\*")
    .replace(/<\w+>(?:[-./](?:<\w+>|\w+))*|</g, (name) => (name === "<" ? "&lt;" : formatCode(name)))
    .replace(/\bdocs\/([\w-]+\.md)/g, "[$1]($1)");

export const formatCode = (text: string): string => `\`${text}\``;
