import { expect, test } from "vitest";
import { createReaderWithDeadline, type AdmissionDataSource } from "./reader";

const never = () => new Promise<never>(() => {});
const source = (
  get: AdmissionDataSource["get"],
  list: AdmissionDataSource["list"] = async () => [],
): AdmissionDataSource => ({ get, list });

test("returns an existing object, null for a missing one, and lists", async () => {
  const requests: unknown[] = [];
  const reader = createReaderWithDeadline({
    get: async (...request) => (requests.push(request), request[2] === "shop" ? { found: true } : null),
    list: async (...request) => (requests.push(request), [1, 2]),
  });
  expect(await reader.get("MySQLCluster", "retail", "shop")).toEqual({ found: true });
  expect(await reader.get("MySQLBackup", "retail", "none")).toBeNull();
  expect(await reader.list("StorageClass")).toEqual([1, 2]);
  expect(requests).toEqual([
    ["MySQLCluster", "retail", "shop"],
    ["MySQLBackup", "retail", "none"],
    ["StorageClass", undefined],
  ]);
});

test("returns undefined, not null, when a read fails", async () => {
  const refused = () => Promise.reject(new Error("403"));
  const reader = createReaderWithDeadline(source(refused, refused));
  expect(await reader.get("MySQLBackup", "retail", "one")).toBeUndefined();
  expect(await reader.list("MySQLBackup", "retail")).toBeUndefined();
});

test("returns undefined when the source throws synchronously", async () => {
  const reader = createReaderWithDeadline(
    source(() => {
      throw new Error("no client");
    }),
  );
  expect(await reader.get("MySQLBackup", "retail", "one")).toBeUndefined();
});

test("applies one deadline to all reads of a request", async () => {
  const reader = createReaderWithDeadline(source(never, never), 1_000);
  const startMs = performance.now();
  expect(await reader.get("MySQLBackup", "retail", "one")).toBeUndefined();
  expect(await reader.get("MySQLBackup", "retail", "two")).toBeUndefined();
  expect(await reader.list("MySQLBackup", "retail")).toBeUndefined();
  expect(performance.now() - startMs).toBeLessThan(2_500);
});
