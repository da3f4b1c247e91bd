/**
 * Fails over a MySQL 8.0 cluster under load and upgrades it to 8.4. Runs only with `MYSQL=8.0`, on images
 * built by images/ofSeries.ts.
 */
import { beforeAll, describe, expect } from "vitest";
import { seriesImage } from "../../../images/ofSeries";
import { loadTar } from "../../../sandbox/images";
import type { Writers } from "../../../testkit/clients/writers";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, readCluster, type ClusterRef } from "../../../testkit/cluster/read";
import { FAULTS, incident, leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { instancesOf, patchSpec, switchTo } from "../members";
import { NAMESPACE, scenario, UNHURRIED, WHOLE_MS, writingTo } from "../shop";
import { noteGap } from "../silence";

const OLD: ClusterRef = { namespace: NAMESPACE, name: "old" };
/** Each instance upgrades MySQL's system tables on its first start. */
const UPGRADE_MS = 4 * WHOLE_MS;

const whole = (deadlineMs = WHOLE_MS) => awaitHealthy(OLD, { deadlineMs });
const versionOf = async (): Promise<string> => (await readCluster(OLD))?.status?.version ?? "none";

describe.runIf(process.env["MYSQL"] === "8.0")("MySQL 8.0", () => {
  beforeAll(async () => {
    await ensureNamespace(NAMESPACE);
    for (const series of ["8.0", "8.4"]) await loadTar(await seriesImage(series));
  });

  scenario(
    "fails over, and upgrades to 8.4 with only a short write gap",
    async () => {
      await applyCluster(OLD, { version: "8.0" });
      await whole();
      expect(await versionOf()).toMatch(/^8\.0\./);
      const judged = { ref: OLD, copies: 3, settled: () => whole(UPGRADE_MS) };
      const failsOverAndGoesOn = async (writers: Writers): Promise<void> => {
        const killed = Date.now();
        await incident(OLD, writers, FAULTS["mysqld-sigkill"]);
        noteGap("mysqld of 8.0 killed", writers, killed);
        const { primary } = leadershipOf(await whole());
        const planned = Date.now();
        await switchTo(OLD, instancesOf(OLD, 3).find((name) => name !== primary) ?? "");
        await whole();
        noteGap("planned switchover of 8.0", writers, planned);

        const began = Date.now();
        await patchSpec(OLD, { version: "8.4" });
        await waitFor("8.4", { deadlineMs: UPGRADE_MS, everyMs: 1_000 }, async () => {
          const version = await versionOf();
          return version.startsWith("8.4.") ? { value: version } : version;
        });
        await whole(UPGRADE_MS);
        noteGap("upgrade from 8.0 to 8.4", writers, began);
      };
      await writingTo(judged, failsOverAndGoesOn, UNHURRIED);
      await deleteCluster(OLD);
    },
    OLD,
  );
});
