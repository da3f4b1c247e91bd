/** Every CEL rule must have a case that test/process/core/admission.test.ts sends to a real API server. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { load } from "js-yaml";
import { UNLISTED_SCHEMA_CASES } from "../../samples/admission/unlistedSchemaCases";
import { SCHEMA_REJECTION_CASES } from "../../samples/admission/schemaCases";
import { listSchemaRules } from "../../samples/admission/schemaRules";

const CASES = [...SCHEMA_REJECTION_CASES, ...UNLISTED_SCHEMA_CASES].map(
  ({ create, existing = [], expectedMessage }) => ({ kind: (create ?? existing[0])?.kind, expectedMessage }),
);

test("every rule of the schemas has a case", () => {
  const uncovered = listSchemaRules().filter(
    (rule) =>
      !CASES.some(({ kind, expectedMessage }) => kind === rule.kind && rule.pattern.test(expectedMessage)),
  );
  expect(uncovered.map(({ kind, text }) => `${kind}: ${text}`)).toEqual([]);
});

const CRDS = join(__dirname, "../../../crds");
function readSchema(file: string) {
  type Version = { schema: { openAPIV3Schema: { properties: { spec: object } } } };
  const crd = load(readFileSync(join(CRDS, file), "utf8")) as { spec: { versions: [Version] } };
  return crd.spec.versions[0].schema.openAPIV3Schema;
}

const SCHEMA_KEYWORDS =
  /^(type|format|description|default|enum|pattern|properties|additionalProperties|items|required|anyOf|x-kubernetes-[a-z-]+|(min|max)(imum|Length|Items|Properties))$/;

/** Finds keywords that the API server would reject. A comma in an unquoted description also creates one. */
function findUnknownKeywords(schema: unknown, at: string): string[] {
  if (typeof schema !== "object" || schema === null) return [];
  const { properties = {}, items, additionalProperties } = schema as Record<string, unknown>;
  return [
    ...Object.keys(schema)
      .filter((word) => !SCHEMA_KEYWORDS.test(word))
      .map((word) => `${at}: ${word}`),
    ...Object.entries(properties as object).flatMap(([name, inner]) =>
      findUnknownKeywords(inner, `${at}.${name}`),
    ),
    ...findUnknownKeywords(items, `${at}[]`),
    ...findUnknownKeywords(additionalProperties, `${at}.*`),
  ];
}

test.each(readdirSync(CRDS))("%s uses only valid schema keywords", (file) => {
  expect(findUnknownKeywords(readSchema(file), "")).toEqual([]);
});

/** Paths of defaults in items of lists. */
function defaultsBelowLists(schema: unknown, at: string, isBelow = false): string[] {
  if (typeof schema !== "object" || schema === null) return [];
  const { properties = {}, items, additionalProperties, default: filled } = schema as Record<string, unknown>;
  return [
    ...(isBelow && filled !== undefined ? [at] : []),
    ...Object.entries(properties as object).flatMap(([name, inner]) =>
      defaultsBelowLists(inner, `${at}.${name}`, isBelow),
    ),
    ...defaultsBelowLists(items, `${at}[]`, true),
    ...defaultsBelowLists(additionalProperties, `${at}.*`, isBelow),
  ];
}

test.each(readdirSync(CRDS))(
  "%s has no default inside a list, which would cause a permanent diff",
  (file) => {
    expect(defaultsBelowLists(readSchema(file).properties.spec, "spec")).toEqual([]);
  },
);
