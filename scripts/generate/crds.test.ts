/**
 * What every kind's schema has, whoever writes it. The API server's own opinion is in
 * test/process/admission.test.ts.
 */
import { readFileSync, readdirSync } from "node:fs";
import path from "node:path";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import { CONDITIONS_OF } from "../../api/kinds/conditions";
import { schemaOf, type Crd, type Schema } from "./schema";

const FOLDER = path.join(__dirname, "../../crds");
const crds = readdirSync(FOLDER).map((file) => load(readFileSync(path.join(FOLDER, file), "utf8")) as Whole);

interface Whole extends Crd {
  readonly spec: Crd["spec"] & {
    readonly names: { readonly categories?: readonly string[] };
    readonly versions: readonly { readonly subresources?: { readonly status?: object } }[];
  };
}

/** Every schema below this one with its path. */
function* below(schema: Schema, at: string): Generator<readonly [string, Schema]> {
  for (const [name, one] of Object.entries(schema.properties ?? {})) {
    yield [`${at}.${name}`, one];
    yield* below(one, `${at}.${name}`);
  }
  for (const [mark, one] of [
    ["[]", schema.items],
    ["{}", schema.additionalProperties],
  ] as const) {
    if (typeof one !== "object") continue;
    yield [at + mark, one];
    yield* below(one, at + mark);
  }
}

/** Keys without a value: what YAML makes of "{ description: Why, in one word. }". */
function* emptyKeys(value: unknown, at: string): Generator<string> {
  if (value === null) yield at;
  if (typeof value !== "object" || value === null) return;
  for (const [key, one] of Object.entries(value)) yield* emptyKeys(one, `${at}.${key}`);
}

/** A property of a property. */
const at = (schema: Schema, ...names: readonly string[]): Schema =>
  names.reduce((one, name) => one.properties?.[name] ?? {}, schema);

/** How CEL says that a field keeps its value. One that may be absent must not appear or go either. */
function keeps(name: string, { required = [], properties = {} }: Schema): string {
  const [now, before] = [`self.${name}`, `oldSelf.${name}`];
  if (required.includes(name) || properties[name]?.default !== undefined) return `${now} == ${before}`;
  return `has(${now}) == has(${before}) && (!has(${now}) || ${now} == ${before})`;
}

/** The fields of a schema that are cannot be changed after creation by a rule of it, with that rule. */
const fixedBy = (schema: Schema): (readonly [name: string, rule: string])[] =>
  (schema["x-kubernetes-validations"] ?? []).flatMap(({ rule, fieldPath = "", message = "" }) =>
    /^spec\.\S+: cannot be changed after creation/.test(message) && /^\.\w+$/.test(fieldPath)
      ? [[fieldPath.slice(1), rule] as const]
      : [],
  );

test("there are nine kinds", () => {
  expect(crds.map(({ spec }) => spec.names.kind).sort()).toEqual(Object.keys(CONDITIONS_OF).sort());
});

describe.each(crds.map((crd) => ({ kind: crd.spec.names.kind, crd })))("$kind", ({ kind, crd }) => {
  const fields = [...below(schemaOf(crd), "")].filter(([at]) => !at.startsWith(".metadata"));

  test("is listed with its kin, has a short name, and a status that only its controller writes", () => {
    expect(crd.spec.names.categories).toContain("porpoise");
    // kubectl takes a category before a short name: `kubectl get mysql shop` would look for users named shop,
    // too.
    expect(crd.spec.names.categories?.includes("mysql") === true).toBe(kind === "MySQLCluster");
    expect(crd.spec.names.shortNames).toHaveLength(1);
    expect(crd.spec.versions[0]?.subresources?.status).toEqual({});
  });

  test("has a sentence about every field", () => {
    const bare = fields.filter(
      ([at, { description = "" }]) => !/(\[\]|\{\})$/.test(at) && !/^\S.*\.$/s.test(description.trim()),
    );
    expect(bare.map(([at]) => at)).toEqual([]);
  });

  test("says of every list how it is merged", () => {
    const lists = fields.filter(([at, { type }]) => type === "array" && at.startsWith(".spec."));
    const silent = lists.filter(
      ([, schema]) => !("x-kubernetes-list-type" in schema) && schema.items?.type === "string",
    );
    expect(silent.map(([at]) => at)).toEqual([]);
  });

  test("bounds every list and map: the API server refuses rules that could cost too much", () => {
    const open = fields.filter(([at, schema]) => {
      const isMap = typeof schema.additionalProperties === "object";
      const bound = isMap ? "maxProperties" : "maxItems";
      return at.startsWith(".spec.") && (isMap || schema.type === "array") && !(bound in schema);
    });
    expect(open.map(([at]) => at)).toEqual([]);
  });

  test("holds each field that cannot be changed after creation, also against being added or taken away", () => {
    const parents = fields.filter(([, schema]) => fixedBy(schema).length > 0);
    const wrong = parents.flatMap(([path, schema]) =>
      fixedBy(schema)
        .filter(([name, rule]) => rule !== keeps(name, schema))
        .map(([name]) => `${path}.${name}`),
    );
    expect(wrong).toEqual([]);
    const messages = parents.flatMap(([path, schema]) =>
      (schema["x-kubernetes-validations"] ?? [])
        .filter(({ message = "" }) => message.includes("cannot be changed after creation"))
        .map(({ fieldPath = "", message }) => [`${path}${fieldPath}`.slice(1), message]),
    );
    const instead = kind === "MySQLCluster" ? "cluster" : kind;
    // Where the first data came from means nothing to a follower.
    const way = (field = "") =>
      kind === "MySQLCluster" && !/dataSource|bootstrap/.test(field)
        ? "Create a replica cluster (replicaOf) and promote it"
        : `Create a new ${instead}`;
    expect(messages).toEqual(
      messages.map(([field]) => [field, `${field}: cannot be changed after creation. ${way(field)}.`]),
    );
  });

  test("lets no more be changed afterwards than it says", () => {
    const spec = at(schemaOf(crd), "spec");
    const said = /Only (.+) can be changed after creation/s.exec(spec.description ?? "")?.[1];
    if (said === undefined) return;
    const fixed = fixedBy(spec).map(([name]) => name);
    const free = Object.keys(spec.properties ?? {}).filter((name) => !fixed.includes(name));
    expect(free.sort()).toEqual(said.split(/, | and /).sort());
  });

  test("has no key without a value", () => {
    expect([...emptyKeys(crd, "")].map((at) => at.slice(at.indexOf(".openAPIV3Schema")))).toEqual([]);
  });

  test("knows the phases, and conditions by their vocabulary", () => {
    const phases = at(schemaOf(crd), "status", "phase").enum ?? [];
    expect(phases.length).toBeGreaterThan(1);
    const condition = at(schemaOf(crd), "status", "conditions").items ?? {};
    expect(Object.keys(condition.properties ?? {})).toEqual(
      expect.arrayContaining(["type", "status", "reason", "message", "lastTransitionTime"]),
    );
    const known: readonly string[] = CONDITIONS_OF[kind as keyof typeof CONDITIONS_OF];
    const named = (at(condition, "type").description ?? "").match(/(?<= )[A-Z]\w+/g) ?? [];
    expect(named.length).toBeGreaterThan(0);
    expect(named.filter((word) => !known.includes(word))).toEqual([]);
  });
});
