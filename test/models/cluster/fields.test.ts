/** Checks that the model covers the CRDs, and that its values mean what they claim. */
import { expect, test } from "vitest";
import { deriveFields, EXEMPTIONS, setField } from "./fields";
import { applySchemaDefaults, SPEC_SCHEMAS, validateSchema } from "./schema";

const { fields, exempt, uncovered } = deriveFields(SPEC_SCHEMAS);

function validate(kind: string, spec: object, previous?: object): string[] {
  const schema = SPEC_SCHEMAS[kind];
  return validateSchema(
    schema,
    applySchemaDefaults(schema, spec),
    previous && applySchemaDefaults(schema, previous),
  );
}

test("every field of every kind has values in values.ts or an exemption in fields.ts", () => {
  expect(uncovered).toEqual([]);
});

test("a new field of an unknown kind is reported as uncovered", () => {
  const properties = { colour: { type: "string" }, enabled: { type: "boolean" } };
  expect(deriveFields({ Example: { properties } }).uncovered).toEqual(["Example.colour"]);
});

test("every exemption applies to an existing field", () => {
  expect(EXEMPTIONS.filter(([pattern]) => !exempt.some((path) => pattern.test(path)))).toEqual([]);
});

test("the schema accepts at least one generated value of every field", () => {
  const unreachable = fields.filter(({ path, valid, invalid }) =>
    [...valid, ...invalid].every(
      (value) => validate(path.split(".")[0], setField(undefined, path, value)).length > 0,
    ),
  );
  expect(unreachable.map(({ path }) => path)).toEqual([]);
});

test.each([
  ["a value of the wrong type", { instances: "3" }],
  ["a value that a CEL rule forbids", { instances: 33 }],
  ["fields that exclude each other", { instances: 3, witness: {} }],
  ["a change to an immutable field", { topology: "group" }],
])("the simulated schema validation rejects %s", (_, spec) => {
  expect(validate("MySQLCluster", spec, {})).toHaveLength(1);
});
