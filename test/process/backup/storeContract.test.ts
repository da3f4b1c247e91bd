/** Runs the store contract against fake-gcs-server and Azurite. long/backup/objectStores.test.ts adds faults. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, vi } from "vitest";
import { openBackupStore } from "../../../workloads/store/open";
import {
  DISABLE_CLOUD_METADATA_ENV,
  startAzureBlobServer,
  startGcsServer,
  type ObjectStoreServer,
} from "../../kit/stores/servers";
import { defineStoreContractTests } from "../../samples/storeContract";

/** Just enough for a second page in a listing. */
const OBJECT_COUNT = 1_010;

const home = mkdtempSync(join(tmpdir(), "store-contract-"));
const servers: Record<string, Promise<ObjectStoreServer>> = {};

// On a new machine, Azurite is installed and tested while fake-gcs-server is being built.
beforeAll(() => {
  for (const [name, value] of Object.entries(DISABLE_CLOUD_METADATA_ENV)) vi.stubEnv(name, value);
  servers["Azurite"] = startAzureBlobServer(join(home, "azure"));
  servers["fake-gcs-server"] = startGcsServer(join(home, "gcs"));
  // Each suite reports its own server's failure to start.
  void Promise.allSettled(Object.values(servers));
});
afterAll(async () => {
  await Promise.allSettled(
    Object.values(servers).map(async (server) => (await server).child.stop("SIGKILL")),
  );
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true, force: true });
});

describe.each(["Azurite", "fake-gcs-server"])("%s", (name) => {
  defineStoreContractTests(async () => openBackupStore((await servers[name]).config()), OBJECT_COUNT);
});
