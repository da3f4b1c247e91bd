/**
 * Sets, changes and removes every field of a MySQLCluster spec. Each time, the controller's objects and the
 * agents' latest intents must equal those of a new cluster with the same spec.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { formatValidationProblem } from "../../../api/kinds/problem";
import { getCrdSchema, type CrdManifest, type CrdSchema } from "../../../scripts/generate/schema";
import { buildShopCluster } from "../../samples/webhookCluster";
import { reviewClusterChange } from "../../../webhooks/mysqlcluster/validate";
import { FIELDS_TESTED_ELSEWHERE, SPEC_FIELD_CASES } from "./specFields";
import { ConvergingClusterSimulation } from "./simulatedCluster";
import { sampleVariants } from "../../kit/variants";

/** Objects that the controller does not create, or that it rewrites on every reconcile. */
const IGNORED_KINDS = /^(Event|MySQLCluster|Pod|EndpointSlice) /;
/** Keys that record a cluster's identity or history. The `applied` annotation is a digest that includes them. */
const PER_CLUSTER_KEYS =
  /^(resourceVersion|uid|generation|epoch|clusterId|porpoise\.dev\/(cluster-id|applied)|creationTimestamp)$/;
const CLUSTER_ID = /"clusterId":"[-\w]+"/;
/** These kinds inherit labels and annotations only at creation, as api.md documents. */
const INHERIT_ONCE = /^(Secret|PersistentVolumeClaim) /;

/** Removes the values that differ between two clusters with the same spec. */
function normalise(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalise);
  if (typeof value === "string") return value.replace(CLUSTER_ID, "");
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).filter(
    ([key, inner]) => !PER_CLUSTER_KEYS.test(key) && inner !== undefined,
  );
  return Object.fromEntries(entries.map(([key, inner]) => [key, normalise(inner)]));
}

function snapshotManagedState(cluster: ConvergingClusterSimulation): Readonly<Record<string, unknown>> {
  const volumes = cluster
    .listInstancesWith("Pod", "")
    .map((name) => `PersistentVolumeClaim retail/data-${name}-0`);
  const objects = [...cluster.kube.objects].filter(
    // Ignore the retained volumes of removed instances.
    ([name]) =>
      !IGNORED_KINDS.test(name) && (!name.startsWith("PersistentVolumeClaim ") || volumes.includes(name)),
  );
  const shown = objects.map(([name, object]): [string, unknown] => {
    const { data, status: _status, ...all } = object as typeof object & { data?: object; status?: unknown };
    const rest = INHERIT_ONCE.test(name) ? { ...all, metadata: {} } : all;
    // Passwords and certificates are random, so compare only the keys of Secrets.
    return [
      name,
      normalise(name.startsWith("Secret ") ? { ...rest, data: Object.keys(data ?? {}) } : { ...rest, data }),
    ];
  });
  const intents = cluster
    .listInstancesWith("Pod", "")
    .map((name): [string, unknown] => [
      `intent of ${name}`,
      normalise(cluster.agents.findAgent(name)?.disk.intent),
    ]);
  return Object.fromEntries([...shown, ...intents].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Caches the snapshots of new clusters, because many cases share a base spec. */
const snapshotsBySpec = new Map<string, Readonly<Record<string, unknown>>>();

async function snapshotNewCluster(spec: MySQLClusterSpec): Promise<Readonly<Record<string, unknown>>> {
  const key = JSON.stringify(spec);
  const cluster = new ConvergingClusterSimulation([0]);
  if (!snapshotsBySpec.has(key))
    await cluster.createAndSettle(spec).then(() => snapshotsBySpec.set(key, snapshotManagedState(cluster)));
  return snapshotsBySpec.get(key) ?? {};
}

const listAdmissionErrors = (after: MySQLClusterSpec, before: MySQLClusterSpec): string[] =>
  reviewClusterChange(buildShopCluster(after), buildShopCluster(before))
    .filter(({ severity }) => severity === "error")
    .map(formatValidationProblem);

test.each(sampleVariants(SPEC_FIELD_CASES, 3))(
  "setting, changing and removing $name gives the same state as a new cluster",
  { timeout: 60_000 },
  async ({ base = {}, first, second, onlyChecksRevert }) => {
    const cluster = new ConvergingClusterSimulation([0]);
    await cluster.createAndSettle(base);
    let before = base;
    for (const spec of [{ ...base, ...first }, { ...base, ...second }, base]) {
      expect(listAdmissionErrors(spec, before)).toEqual([]);
      await cluster.applyAndSettle(spec);
      if (onlyChecksRevert !== true || spec === base)
        expect(snapshotManagedState(cluster)).toEqual(await snapshotNewCluster(spec));
      before = spec;
    }
  },
);

/** Every leaf of the schema. */
function leaves({ properties = {}, items }: CrdSchema, here: string): string[] {
  if (items?.properties) return leaves(items, `${here}[]`);
  const names = Object.entries(properties);
  return names.length === 0
    ? [here]
    : names.flatMap(([name, below]) => leaves(below, here === "" ? name : `${here}.${name}`));
}

function has(value: unknown, [part, ...rest]: readonly string[]): boolean {
  if (part === undefined) return value !== undefined;
  if (typeof value !== "object" || value === null) return false;
  const inner = (value as Record<string, unknown>)[part.replace("[]", "")];
  return Array.isArray(inner) && part.endsWith("[]")
    ? inner.some((item) => has(item, rest))
    : has(inner, rest);
}

test("every supported spec field has a test case or is listed as tested elsewhere", () => {
  const crd = load(readFileSync(join(__dirname, "../../../crds/mysqlcluster.yaml"), "utf8")) as CrdManifest;
  const all = leaves(getCrdSchema(crd).properties?.["spec"] ?? {}, "");
  const isBelow = (leaf: string, entry: string): boolean =>
    leaf === entry || leaf.startsWith(`${entry}.`) || leaf.startsWith(`${entry}[]`);
  const specs = SPEC_FIELD_CASES.flatMap(({ first, second }) => [first, second]);
  const missing = all
    .filter((leaf) => !FIELDS_TESTED_ELSEWHERE.some((entry) => isBelow(leaf, entry)))
    .filter((leaf) => !specs.some((spec) => has(spec, leaf.split("."))));
  expect(missing).toEqual([]);
});
