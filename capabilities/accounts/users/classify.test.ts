/** When two resources for the same account pass admission concurrently, one must own it permanently. */
import { expect, test } from "vitest";
import { rejectField } from "../../../api/kinds/problem";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import type { AccountResource, AccountResourceValidators } from "./resources";
import { classifyAccountResources, MAX_ACCOUNT_RESOURCES } from "./classify";

/** Rejects the later resource, as the webhook does. */
const taken = (_: unknown, __: unknown, others: readonly AccountResource[]) =>
  others
    .slice(0, 1)
    .map(({ metadata }) =>
      rejectField(["spec", "name"], `belongs to ${metadata.name}`, { remedy: "Edit that." }),
    );
const rules: AccountResourceValidators = { user: taken, database: taken };

const user = (
  name: string,
  { createdSecond = 0, phase }: { createdSecond?: number; phase?: string } = {},
): AccountResource =>
  ({
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLUser",
    metadata: { name, namespace: "retail", creationTimestamp: `2026-11-21T00:00:0${createdSecond}Z` },
    spec: { cluster: "shop", name: "api" },
    ...(phase !== undefined && { status: { phase } }),
  }) as AccountResource;

test.each<{ what: string; seen: readonly AccountResource[]; owner: string }>([
  { what: "the older resource", seen: [user("a", { createdSecond: 1 }), user("b")], owner: "b" },
  { what: "the first seen of two equally old resources", seen: [user("b"), user("a")], owner: "b" },
  {
    what: "the resource that is already Ready",
    seen: [user("a"), user("b", { phase: "Ready" })],
    owner: "b",
  },
])("$what owns a contested account", ({ seen, owner }) => {
  const { rejections, toRelease } = classifyAccountResources(seen, buildSampleCluster(), rules);
  expect([...rejections.values()].map(({ outcome }) => outcome.message)).toEqual([
    `spec.name: belongs to ${owner}. Edit that.`,
  ]);
  expect(toRelease).toEqual([]);
});

test("rejects resources beyond the limit of 5,000 without displacing existing ones", () => {
  const named = (name: string, createdSecond: number) => ({
    ...user(name, { createdSecond }),
    spec: { cluster: "shop" },
  });
  const late = named("late", 5);
  const seen = [late, ...Array.from({ length: MAX_ACCOUNT_RESOURCES }, (_, at) => named(`u${at}`, 1))];
  const { toSync, blocked } = classifyAccountResources(seen, buildSampleCluster(), rules);
  expect(toSync).toEqual(seen.slice(1));
  expect(blocked.map(([one, { message }]) => [one.metadata.name, message])).toEqual([
    [
      "late",
      "Cluster shop has reached its limit of 5000 MySQLUsers and MySQLDatabases. Delete some of them, or use another cluster.",
    ],
  ]);
});

test("at the limit, the cluster's own namespace takes priority over older resources from other namespaces", () => {
  const named = (name: string, createdSecond: number): AccountResource => ({
    ...user(name, { createdSecond }),
    spec: { cluster: "shop" },
  });
  const guest = {
    ...named("guest", 0),
    metadata: { name: "guest", namespace: "b", creationTimestamp: "2026-11-20T00:00:00Z" },
    spec: { cluster: "shop", clusterNamespace: "retail" },
  } as AccountResource;
  const own = Array.from({ length: MAX_ACCOUNT_RESOURCES }, (_, at) => named(`u${at}`, 1));
  const admitting = buildSampleCluster({ allowedNamespaces: ["b"] });
  expect(classifyAccountResources([guest, ...own], admitting, rules).blocked.map(([one]) => one)).toEqual([
    guest,
  ]);
});
