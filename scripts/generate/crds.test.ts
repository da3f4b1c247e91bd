/**
 * Checks the conventions that every CRD schema follows. test/process/core/admission.test.ts tests the schemas
 * against a real API server.
 */
import { readFileSync, readdirSync } from "node:fs";
import path from "node:path";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import { CONDITIONS_BY_KIND } from "../../api/kinds/conditions";
import { getCrdSchema, type CrdManifest, type CrdSchema } from "./schema";

const FOLDER = path.join(__dirname, "../../crds");
const crds = readdirSync(FOLDER).map(
  (file) => load(readFileSync(path.join(FOLDER, file), "utf8")) as FullCrd,
);

interface FullCrd extends CrdManifest {
  readonly spec: CrdManifest["spec"] & {
    readonly names: { readonly categories?: readonly string[] };
    readonly versions: readonly { readonly subresources?: { readonly status?: object } }[];
  };
}

/** Yields every nested schema with its path. */
function* walkSchemas(schema: CrdSchema, at: string): Generator<readonly [string, CrdSchema]> {
  for (const [name, one] of Object.entries(schema.properties ?? {})) {
    yield [`${at}.${name}`, one];
    yield* walkSchemas(one, `${at}.${name}`);
  }
  for (const [mark, one] of [
    ["[]", schema.items],
    ["{}", schema.additionalProperties],
  ] as const) {
    if (typeof one !== "object") continue;
    yield [at + mark, one];
    yield* walkSchemas(one, at + mark);
  }
}

/** Yields keys without a value, which YAML produces from "{ description: Why, in one word. }". */
function* emptyKeys(value: unknown, at: string): Generator<string> {
  if (value === null) yield at;
  if (typeof value !== "object" || value === null) return;
  for (const [key, one] of Object.entries(value)) yield* emptyKeys(one, `${at}.${key}`);
}

const getNestedSchema = (schema: CrdSchema, ...names: readonly string[]): CrdSchema =>
  names.reduce((one, name) => one.properties?.[name] ?? {}, schema);

/** Builds the CEL rule for an immutable field. An optional field must not be added or removed either. */
function buildImmutabilityRule(name: string, { required = [], properties = {} }: CrdSchema): string {
  const [now, before] = [`self.${name}`, `oldSelf.${name}`];
  if (required.includes(name) || properties[name]?.default !== undefined) return `${now} == ${before}`;
  return `has(${now}) == has(${before}) && (!has(${now}) || ${now} == ${before})`;
}

/** Lists a schema's immutable fields with their rules. */
const listImmutableFields = (schema: CrdSchema): (readonly [name: string, rule: string])[] =>
  (schema["x-kubernetes-validations"] ?? []).flatMap(({ rule, fieldPath = "", message = "" }) =>
    /^spec\.\S+: cannot be changed after creation/.test(message) && /^\.\w+$/.test(fieldPath)
      ? [[fieldPath.slice(1), rule] as const]
      : [],
  );

test("every kind that defines conditions has a CRD, and no other kind does", () => {
  expect(crds.map(({ spec }) => spec.names.kind).sort()).toEqual(Object.keys(CONDITIONS_BY_KIND).sort());
});

describe.each(crds.map((crd) => ({ kind: crd.spec.names.kind, crd })))("$kind", ({ kind, crd }) => {
  const fields = [...walkSchemas(getCrdSchema(crd), "")].filter(([at]) => !at.startsWith(".metadata"));

  test("has the porpoise category, one short name and a status subresource", () => {
    expect(crd.spec.names.categories).toContain("porpoise");
    // kubectl prefers a category to a short name, so `kubectl get mysql shop` would otherwise also look for
    // users named shop.
    expect(crd.spec.names.categories?.includes("mysql") === true).toBe(kind === "MySQLCluster");
    expect(crd.spec.names.shortNames).toHaveLength(1);
    expect(crd.spec.versions[0]?.subresources?.status).toEqual({});
  });

  test("has a default status that kstatus reads as not yet reconciled", () => {
    expect(getNestedSchema(getCrdSchema(crd), "status").default).toEqual({ observedGeneration: -1 });
  });

  test("describes every field with a sentence", () => {
    const bare = fields.filter(
      ([at, { description = "" }]) => !/(\[\]|\{\})$/.test(at) && !/^\S.*\.$/s.test(description.trim()),
    );
    expect(bare.map(([at]) => at)).toEqual([]);
  });

  test("declares a list type for every string list in the spec", () => {
    const lists = fields.filter(([at, { type }]) => type === "array" && at.startsWith(".spec."));
    const silent = lists.filter(
      ([, schema]) => !("x-kubernetes-list-type" in schema) && schema.items?.type === "string",
    );
    expect(silent.map(([at]) => at)).toEqual([]);
  });

  test("bounds every list and map, so that CEL rules stay within the API server's cost limit", () => {
    const open = fields.filter(([at, schema]) => {
      const isMap = typeof schema.additionalProperties === "object";
      const bound = isMap ? "maxProperties" : "maxItems";
      return at.startsWith(".spec.") && (isMap || schema.type === "array") && !(bound in schema);
    });
    expect(open.map(([at]) => at)).toEqual([]);
  });

  test("prevents immutable fields from being changed, added or removed", () => {
    const parents = fields.filter(([, schema]) => listImmutableFields(schema).length > 0);
    const wrong = parents.flatMap(([path, schema]) =>
      listImmutableFields(schema)
        .filter(([name, rule]) => rule !== buildImmutabilityRule(name, schema))
        .map(([name]) => `${path}.${name}`),
    );
    // The default timeout that earlier releases stored may be removed, and a key may move to or from a file.
    const exceptions = { MySQLOperation: [".spec.timeout"], MySQLCluster: [".spec.encryption"] };
    expect(wrong).toEqual(exceptions[kind] ?? []);
    const messages = parents.flatMap(([path, schema]) =>
      (schema["x-kubernetes-validations"] ?? [])
        .filter(({ message = "" }) => message.includes("cannot be changed after creation"))
        .map(({ fieldPath = "", message }) => [`${path}${fieldPath}`.slice(1), message]),
    );
    const instead = kind === "MySQLCluster" ? "cluster" : kind;
    // A replica cluster does not help with changing the bootstrap data.
    const getRemedy = (field = "") =>
      kind === "MySQLCluster" && !/dataSource|bootstrap/.test(field)
        ? "Create a replica cluster (replicaOf) and promote it"
        : `Create a new ${instead}`;
    expect(messages).toEqual(
      messages.map(([field]) => [field, `${field}: cannot be changed after creation. ${getRemedy(field)}.`]),
    );
  });

  test("has exactly the mutable fields that its description lists", () => {
    const spec = getNestedSchema(getCrdSchema(crd), "spec");
    const documented = /Only (.+) can be changed after creation/s.exec(spec.description ?? "")?.[1];
    if (documented === undefined) return;
    const fixed = listImmutableFields(spec).map(([name]) => name);
    const free = Object.keys(spec.properties ?? {}).filter((name) => !fixed.includes(name));
    expect(free.sort()).toEqual(documented.split(/, | and /).sort());
  });

  test("has no key without a value", () => {
    expect([...emptyKeys(crd, "")].map((at) => at.slice(at.indexOf(".openAPIV3Schema")))).toEqual([]);
  });

  test("lists its phases and documents only known condition types", () => {
    const phases = getNestedSchema(getCrdSchema(crd), "status", "phase").enum ?? [];
    expect(phases.length).toBeGreaterThan(1);
    const condition = getNestedSchema(getCrdSchema(crd), "status", "conditions").items ?? {};
    expect(Object.keys(condition.properties ?? {})).toEqual(
      expect.arrayContaining(["type", "status", "reason", "message", "lastTransitionTime"]),
    );
    const known: readonly string[] = CONDITIONS_BY_KIND[kind as keyof typeof CONDITIONS_BY_KIND];
    const named = (getNestedSchema(condition, "type").description ?? "").match(/(?<= )[A-Z]\w+/g) ?? [];
    expect(named.length).toBeGreaterThan(0);
    expect(named.filter((word) => !known.includes(word))).toEqual([]);
  });
});
