import { expect, test } from "vitest";
import { enforceDeclaredDataFlow } from "../../../test/kit/controller/reconcilers";
import { describeReconcilers } from "../../permissions";
import type { ReconcileContext } from "./context";
import type { Reconciler } from "./reconciler";
import { resolveReconcilerOrder, sortReconcilers, type ReconcilerDependencies } from "./reconcilerOrder";

const RELEASED_ORDER =
  `catalog tls accounts config services network durability link restore init instances claims exchange members
  templates sites pools storage certified endpoints declared filling upgradeCheck operations replacement restores
  backups archive monitoring proxy binlog retirement resources hours rollout preference stop`.split(/\s+/);

test("reconcilers keep their order and metric labels, whatever order they are registered in", () => {
  const reversed = [...describeReconcilers()].reverse();
  expect(sortReconcilers(reversed).map(({ name }) => name)).toEqual(RELEASED_ORDER);
});

test("a declared dependency overrides a reconciler's position in the table", () => {
  expect(resolveReconcilerOrder({ a: { after: ["c"] }, b: {}, c: {} })).toEqual(["c", "a", "b"]);
});

test.each<[string, Record<string, ReconcilerDependencies>, string]>([
  ["a cycle", { a: { after: ["b"] }, b: { after: ["a"] } }, "cycle: a -> b -> a"],
  ["a read before the write", { a: { reads: ["tls"] }, b: { writes: ["tls"] } }, "a reads tls before"],
  ["a read that relies on position", { a: { writes: ["tls"] }, b: { reads: ["tls"] } }, "must depend on a"],
])("rejects a dependency table with %s", (_, graph, message) => {
  expect(() => resolveReconcilerOrder(graph)).toThrow(message);
});

test("rejects a missing or duplicate reconciler", () => {
  const all = describeReconcilers();
  expect(() => sortReconcilers(all.slice(1))).toThrow("catalog is registered 0 times");
  expect(() => sortReconcilers([...all, ...all])).toThrow("catalog is registered 2 times");
});

test.each<[string, Reconciler["reconcile"]]>([
  ["reads", async ({ observed }) => ({ publishError: observed.keyFingerprint })],
  ["writes", async () => ({ keyFingerprint: "shop" })],
])("the test kit fails a reconciler that %s an undeclared field", async (access, reconcile) => {
  const reconciler = enforceDeclaredDataFlow({ name: "endpoints", reconcile });
  const context = { observed: { keyFingerprint: "shop" } } as ReconcileContext;
  await expect(reconciler.reconcile(context)).rejects.toThrow(`endpoints ${access} keyFingerprint`);
});
