/**
 * Fails over a MySQL 8.0 cluster under load and upgrades it to 8.4. Runs only with `MYSQL=8.0`, on images
 * built by test/kit/seriesImage.ts.
 */
import { beforeAll, describe, expect } from "vitest";
import { buildMysqlSeriesImage } from "../../../kit/seriesImage";
import { loadImageArchive } from "../../../../sandbox/images";
import type { WriteLoadGenerator } from "../../../kit/clients/writers";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../kit/cluster/create";
import { waitForHealthyCluster, readCluster, type ClusterRef } from "../../../kit/cluster/read";
import { PRIMARY_FAULT_INJECTORS, measureFaultImpact, getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { listInstanceNames, patchClusterSpec, switchPrimaryTo } from "../../support/members";
import {
  E2E_NAMESPACE,
  clusterTest,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
  runWithWriters,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

const OLD: ClusterRef = { namespace: E2E_NAMESPACE, name: "old" };
/** Each instance upgrades MySQL's system tables on its first start. */
const UPGRADE_MS = 4 * HEALTHY_TIMEOUT_MS;

const waitUntilUp = (deadlineMs = HEALTHY_TIMEOUT_MS) => waitForHealthyCluster(OLD, { deadlineMs });
const readVersion = async (): Promise<string> => (await readCluster(OLD))?.status?.version ?? "none";

describe.runIf(process.env["MYSQL"] === "8.0")("MySQL 8.0", () => {
  beforeAll(async () => {
    await ensureNamespace(E2E_NAMESPACE);
    for (const series of ["8.0", "8.4"]) await loadImageArchive(await buildMysqlSeriesImage(series));
  });

  clusterTest(
    "fails over, and upgrades to 8.4 with only a short write gap",
    async () => {
      await applyCluster(OLD, { version: "8.0" });
      await waitUntilUp();
      expect(await readVersion()).toMatch(/^8\.0\./);
      const target = { ref: OLD, instanceCount: 3, waitUntilSettled: () => waitUntilUp(UPGRADE_MS) };
      const failOverAndUpgrade = async (writers: WriteLoadGenerator): Promise<void> => {
        const killed = Date.now();
        await measureFaultImpact(OLD, writers, PRIMARY_FAULT_INJECTORS["mysqld-sigkill"]);
        checkWriteGap("mysqld of 8.0 killed", writers, killed);
        const { primary } = getPrimaryAndTerm(await waitUntilUp());
        const planned = Date.now();
        await switchPrimaryTo(OLD, listInstanceNames(OLD, 3).find((name) => name !== primary) ?? "");
        await waitUntilUp();
        checkWriteGap("planned switchover of 8.0", writers, planned);

        const startedAt = Date.now();
        await patchClusterSpec(OLD, { version: "8.4" });
        await waitFor("8.4", { deadlineMs: UPGRADE_MS, intervalMs: 1_000 }, async () => {
          const version = await readVersion();
          return version.startsWith("8.4.") ? { value: version } : version;
        });
        await waitUntilUp(UPGRADE_MS);
        checkWriteGap("upgrade from 8.0 to 8.4", writers, startedAt);
      };
      await runWithWriters(target, failOverAndUpgrade, LIGHT_WRITE_LOAD);
      await deleteCluster(OLD);
    },
    OLD,
  );
});
