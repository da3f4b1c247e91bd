/** Admission's reads are bounded, so that one tenant's objects cannot block admission for others. */
import { expect, test } from "vitest";
import { createApiServerSource, type AdmissionKubeClient } from "./source";

test("creates the client lazily and limits the size of every read", async () => {
  const requests: unknown[][] = [];
  let clientsCreated = 0;
  const client: AdmissionKubeClient = {
    get: async (...args) => void requests.push(args),
    list: async (...args) => (requests.push(args), []),
  };
  const source = createApiServerSource(() => ((clientsCreated += 1), client));
  expect(clientsCreated).toBe(0);
  expect(await source.get("MySQLCluster", "retail", "shop")).toBeNull();
  await source.list("StorageClass", undefined);
  await source.list("MySQLOperation", "retail", "shop");
  expect(clientsCreated).toBe(1);
  const limits = { maxItems: 500, maxBytes: 1_048_576 };
  const apiVersion = "porpoise.dev/v1";
  expect(requests).toEqual([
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
