import { expect, test } from "vitest";
import { limitedReader, type Source } from "./reader";

const never = () => new Promise<never>(() => {});
const source = (get: Source["get"], list: Source["list"] = async () => []): Source => ({ get, list });

test("returns an existing object, null for a missing one, and lists", async () => {
  const asked: unknown[] = [];
  const reader = limitedReader({
    get: async (...request) => (asked.push(request), request[2] === "shop" ? { found: true } : null),
    list: async (...request) => (asked.push(request), [1, 2]),
  });
  expect(await reader.get("MySQLCluster", "retail", "shop")).toEqual({ found: true });
  expect(await reader.get("MySQLBackup", "retail", "none")).toBeNull();
  expect(await reader.list("StorageClass")).toEqual([1, 2]);
  expect(asked).toEqual([
    ["MySQLCluster", "retail", "shop"],
    ["MySQLBackup", "retail", "none"],
    ["StorageClass", undefined],
  ]);
});

test("returns undefined, not null, when a read fails", async () => {
  const refused = () => Promise.reject(new Error("403"));
  const reader = limitedReader(source(refused, refused));
  expect(await reader.get("MySQLBackup", "retail", "one")).toBeUndefined();
  expect(await reader.list("MySQLBackup", "retail")).toBeUndefined();
});

test("returns undefined when the source throws synchronously", async () => {
  const reader = limitedReader(
    source(() => {
      throw new Error("no client");
    }),
  );
  expect(await reader.get("MySQLBackup", "retail", "one")).toBeUndefined();
});

test("applies one deadline to all reads of a request", async () => {
  const reader = limitedReader(source(never, never), 1_000);
  const startMs = performance.now();
  expect(await reader.get("MySQLBackup", "retail", "one")).toBeUndefined();
  expect(await reader.get("MySQLBackup", "retail", "two")).toBeUndefined();
  expect(await reader.list("MySQLBackup", "retail")).toBeUndefined();
  expect(performance.now() - startMs).toBeLessThan(2_500);
});
