/**
 * Generates TypeScript from a CRD schema: readonly interfaces, string-literal unions for enums, and a
 * constant with the defaults. kubernetes-fluent-client's generator is unsuitable, because api/ must not
 * import its base class and it gives enum values names such as `The97` (docs/design/pepr.md, Types).
 */
import { computeSchemaDefaults, getCrdSchema, type CrdManifest, type CrdSchema } from "./schema";

/**
 * A schema cannot express "string, number or boolean", or "fractional number or string". The CRDs omit the
 * type for both, and add a maxLength for the latter. Admission checks the values.
 */
const SCALAR = "string | number | boolean";
export const isNumberOrStringSchema = (schema: CrdSchema): boolean =>
  schema["x-kubernetes-int-or-string"] === true ||
  (schema.type === undefined && schema.maxLength !== undefined);

/** Renders the unformatted text of api/generated/<kind>.ts. */
export function renderCrdTypes(crd: CrdManifest, source: string): string {
  const { kind } = crd.spec.names;
  const { spec = {}, status = {} } = getCrdSchema(crd).properties ?? {};
  const out: string[] = [`// Generated from ${source} by \`npm run generate\`. Do not edit.\n`];
  writeInterface(out, `${kind}Spec`, spec);
  writeInterface(out, `${kind}Status`, status);
  writeDefaulted(out, `${kind}Spec`, spec);
  out.push(`/** The defaults of the schema, as the API server fills them in. */`);
  // A spec with a required field has no default itself, but its fields still have defaults.
  const defaults = computeSchemaDefaults({ ...spec, default: spec.default ?? {} });
  out.push(`export const ${kind}Defaults = ${JSON.stringify(defaults, null, 2)} as const;\n`);
  return out.join("\n");
}

/** A shape that the schema repeats is declared once. Returns the name of that declaration. */
function writeInterface(out: string[], name: string, schema: CrdSchema): string {
  const lines = Object.entries(schema.properties ?? {}).map(([field, property]) => {
    const optional = schema.required?.includes(field) === true ? "" : "?";
    return `${renderComment(property)}  readonly ${renderKey(field)}${optional}: ${renderType(out, name + toPascalCase(field), property)};`;
  });
  const body = ` {\n${lines.join("\n")}\n}\n`;
  const first = /export interface (\w+)/.exec(out.find((text) => text.endsWith(body)) ?? "")?.[1];
  const declaration = `${renderComment(schema, "")}export interface ${name}${body}`;
  out.push(first === undefined ? declaration : `export type ${name} = ${first};\n`);
  return first ?? name;
}

/** Writes the variant of an interface in which every field with a default is required. */
function writeDefaulted(out: string[], name: string, schema: CrdSchema): void {
  const defaulted = Object.entries(schema.properties ?? {}).filter(
    ([, property]) => property.default !== undefined,
  );
  const lines = defaulted.map(([field, property]) => {
    const nested = property.properties !== undefined && property.default !== undefined;
    if (nested) writeDefaulted(out, name + toPascalCase(field), property);
    const type = nested
      ? `Defaulted${name}${toPascalCase(field)}`
      : `NonNullable<${name}[${JSON.stringify(field)}]>`;
    return `  readonly ${renderKey(field)}: ${type};`;
  });
  out.push(`/** ${name} with the schema's defaults filled in. */`);
  out.push(`export interface Defaulted${name} extends ${name} {\n${lines.join("\n")}\n}\n`);
}

function renderType(out: string[], name: string, schema: CrdSchema): string {
  if (isNumberOrStringSchema(schema)) return "number | string";
  if (schema.enum !== undefined) return schema.enum.map((value) => JSON.stringify(value)).join(" | ");
  switch (schema.type) {
    case "string":
    case "boolean":
      return schema.type;
    case "integer":
    case "number":
      return "number";
    case "array":
      return `readonly (${renderType(out, `${name}Item`, schema.items ?? {})})[]`;
    case "object":
      return renderObjectType(out, name, schema);
    default:
      return schema["x-kubernetes-preserve-unknown-fields"] === true ? SCALAR : "unknown";
  }
}

function renderObjectType(out: string[], name: string, schema: CrdSchema): string {
  if (schema.properties !== undefined) return writeInterface(out, name, schema);
  return `Readonly<Record<string, ${renderType(out, `${name}Value`, schema.additionalProperties ?? {})}>>`;
}

const toPascalCase = (field: string): string =>
  field
    .split("-")
    .map((word) => word.charAt(0).toUpperCase() + word.slice(1))
    .join("");
const renderKey = (field: string): string => (/^[A-Za-z_]\w*$/.test(field) ? field : JSON.stringify(field));

function renderComment(schema: CrdSchema, indent = "  "): string {
  if (schema.description === undefined) return "";
  const value =
    schema.default === undefined || schema.properties !== undefined
      ? ""
      : ` Default: ${JSON.stringify(schema.default)}.`;
  return `${indent}/** ${schema.description.trim()}${value} */\n`;
}
