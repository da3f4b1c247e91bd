import { readFileSync, readdirSync } from "node:fs";
import path from "node:path";
import { load, loadAll } from "js-yaml";
import { expect, test } from "vitest";
import type { MySQLCluster } from "../api/kinds/mysqlcluster";
import { getCrdSchema, type CrdManifest, type CrdSchema } from "../scripts/generate/schema";
import { validateCluster } from "./mysqlcluster/validate";

const ROOT = path.join(__dirname, "..");
const crd = load(readFileSync(path.join(ROOT, "crds/mysqlcluster.yaml"), "utf8")) as CrdManifest;
const examples = ["", "services"].flatMap((folder) =>
  readdirSync(path.join(ROOT, "examples", folder))
    .filter((name) => name.endsWith(".yaml"))
    .map((name) => path.join(folder, name)),
);

/** Returns the paths that the schema does not define, which the API server would reject or prune. */
function findUnknownFields(value: unknown, schema: CrdSchema | undefined, at: string): string[] {
  if (schema === undefined) return [at];
  if (Array.isArray(value))
    return value.flatMap((item, i) => findUnknownFields(item, schema.items, `${at}[${i}]`));
  if (typeof value !== "object" || value === null || schema["x-kubernetes-preserve-unknown-fields"])
    return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    findUnknownFields(inner, schema.properties?.[key] ?? schema.additionalProperties, `${at}.${key}`),
  );
}

test.each(examples)("example %s is admitted without errors or advice", (file) => {
  for (const object of loadAll(readFileSync(path.join(ROOT, "examples", file), "utf8")) as MySQLCluster[]) {
    if (object.kind !== "MySQLCluster") continue;
    expect(findUnknownFields(object.spec, getCrdSchema(crd).properties?.["spec"], "spec")).toEqual([]);
    const problems = validateCluster({ ...object, spec: object.spec ?? {} });
    expect(problems.filter(({ severity }) => severity !== "plan")).toEqual([]);
  }
});
