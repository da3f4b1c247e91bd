/** Admission's reads are bounded, so that one tenant's objects cannot block admission for others. */
import { expect, test } from "vitest";
import { sourceOf, type Client } from "./source";

test("creates the client lazily and limits the size of every read", async () => {
  const asked: unknown[][] = [];
  let made = 0;
  const client: Client = {
    get: async (...args) => void asked.push(args),
    list: async (...args) => (asked.push(args), []),
  };
  const source = sourceOf(() => ((made += 1), client));
  expect(made).toBe(0);
  expect(await source.get("MySQLCluster", "retail", "shop")).toBeNull();
  await source.list("StorageClass", undefined);
  await source.list("MySQLOperation", "retail", "shop");
  expect(made).toBe(1);
  const limits = { most: 500, mostBytes: 1_048_576 };
  const apiVersion = "porpoise.dev/v1";
  expect(asked).toEqual([
    [{ apiVersion, kind: "MySQLCluster", namespace: "retail", name: "shop" }, 262_144],
    [{ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", ...limits }],
    [
      {
        apiVersion,
        kind: "MySQLOperation",
        namespace: "retail",
        labels: { "porpoise.dev/cluster": "shop" },
        ...limits,
      },
    ],
  ]);
});
