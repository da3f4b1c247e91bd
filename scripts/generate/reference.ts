/** Generates docs/api.md from the CRDs, with the type, default and description of every field. */
import { getCrdSchema, type CrdManifest, type CrdSchema } from "./schema";
import { isNumberOrStringSchema } from "./types";

export function renderApiReference(crds: readonly CrdManifest[]): string {
  return [
    "# API reference",
    "",
    "This page is generated from `crds/` by `npm run generate`. `kubectl explain mysql.spec` shows the same descriptions,",
    "and `kubectl get porpoise` lists the objects of all kinds. The [admission webhooks](admission.md) apply further checks",
    "in addition to the rules below.",
    "",
    "| Kind | Short name | Description |",
    "|---|---|---|",
    ...crds.map(renderKindRow),
    ...crds.flatMap(renderKindSection),
    "",
  ].join("\n");
}

function renderKindRow(crd: CrdManifest): string {
  const { kind, shortNames = [] } = crd.spec.names;
  const first = /^.*?[.:](?= |$)/s.exec(getCrdSchema(crd).description ?? "")?.[0] ?? "";
  const text = escapeMarkdown(first.trim().replace(/:$/, "."));
  return `| [${kind}](#${kind.toLowerCase()}) | ${code(shortNames.join(", "))} | ${text} |`;
}

function renderKindSection(crd: CrdManifest): string[] {
  const { kind, shortNames = [] } = crd.spec.names;
  const schema = getCrdSchema(crd);
  const version = crd.spec.versions[0];
  const columns = (version?.additionalPrinterColumns ?? []).map(({ name, priority }) =>
    priority ? `${name} (wide)` : name,
  );
  const { spec = {}, status = {} } = schema.properties ?? {};
  return [
    "",
    `## ${kind}`,
    "",
    `\`${crd.spec.group}/${version?.name ?? ""}\`, short name \`${shortNames.join("`, `")}\`. ${escapeMarkdown(schema.description ?? "")}`,
    "",
    `\`kubectl get\` shows ${columns.join(", ")}.`,
    "",
    "### spec",
    "",
    ...renderFieldTable(spec, "spec"),
    "",
    "### Rules",
    "",
    "The API server enforces these rules even when Porpoise is not running:",
    "",
    ...[...new Set(listRuleMessages(schema))].map((rule) => `- ${escapeMarkdown(rule)}`),
    "",
    "### status",
    "",
    ...renderFieldTable(status, "status"),
  ];
}

function renderFieldTable(schema: CrdSchema, path: string): string[] {
  return ["| Field | Type | Default | Description |", "|---|---|---|---|", ...renderFieldRows(schema, path)];
}

function renderFieldRows(schema: CrdSchema, path: string): string[] {
  return Object.entries(schema.properties ?? {}).flatMap(([name, property]) => {
    const here = `${path}.${name}`;
    const shown =
      property.default === undefined || property.properties !== undefined
        ? ""
        : code(JSON.stringify(property.default));
    const meaning = escapeMarkdown((property.description ?? "").trim());
    const row = `| ${code(here)} | ${typeName(property)} | ${shown} | ${meaning} |`;
    return [
      row,
      ...renderFieldRows(property, here),
      ...(property.items === undefined ? [] : renderFieldRows(property.items, `${here}[]`)),
    ];
  });
}

function typeName(schema: CrdSchema): string {
  if (schema.enum !== undefined) return schema.enum.map((value) => code(String(value))).join(", ");
  if (isNumberOrStringSchema(schema)) return "number or string";
  if (schema.type === "array") return `list of ${typeName(schema.items ?? {})}`;
  if (schema.additionalProperties !== undefined) return "map";
  return schema.type ?? "any";
}

/** Lists the messages of all validation rules in a schema. */
function listRuleMessages(schema: CrdSchema): string[] {
  const own = (schema["x-kubernetes-validations"] ?? []).map(
    ({ message, messageExpression = "" }) => message ?? summariseMessageExpression(messageExpression),
  );
  const below = [...Object.values(schema.properties ?? {}), schema.items, schema.additionalProperties];
  return [...own, ...below.flatMap((one) => (one === undefined ? [] : listRuleMessages(one)))];
}

/** Joins the string literals of a CEL message expression, with … in place of each computed value. */
function summariseMessageExpression(expression: string): string {
  const texts: string[] = [];
  let depth = 0;
  for (const [token, text] of expression.matchAll(/'([^']*)'|[()]/g)) {
    if (text === undefined) depth += token === "(" ? 1 : -1;
    else if (depth === 0) texts.push(text);
  }
  return texts.join("…").replace(/%d%s|%[ds]/g, "…");
}

const escapeMarkdown = (text: string): string => text.replaceAll("<", "\\<").replaceAll("*", "\\*");
const code = (text: string): string => `\`${text.replaceAll("|", "\\|")}\``;
