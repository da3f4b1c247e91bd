/**
 * An errant transaction on a replica is reported and kept until an administrator requests a rebuild
 * (docs/recover.md).
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { readCluster } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { applyManifests } from "../../../../sandbox/kube";
import {
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../sharedCluster";
import { readDocCommands } from "../../../samples/docCommands";
import { waitForOperationSuccess, buildOperationManifest } from "../../operations";
import { writeErrantTransaction } from "../../errantTransaction";
import { runInUserShell } from "../userShell";

clusterTest("a diverged replica reports its errant transactions and is rebuilt only with acceptLoss", () =>
  runUnderWriteLoad({}, async () => {
    const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
    const replica = ["shop-0", "shop-1", "shop-2"].find((name) => name !== primary) ?? "";
    await writeErrantTransaction(E2E_NAMESPACE, replica);
    const message = await waitFor(
      "the condition",
      { deadlineMs: HEALTHY_TIMEOUT_MS, everyMs: 500 },
      async () => {
        const conditions = (await readCluster(SHOP_CLUSTER))?.status?.conditions ?? [];
        const found = conditions.find(({ type }) => type === "Replicating");
        return found?.reason === "Diverged" ? { value: found.message } : (found?.message ?? "no status");
      },
    );
    expect(message).toMatch(new RegExp(`${replica} has [0-9a-f-]{36}:\\d+`));

    const directory = mkdtempSync(join(tmpdir(), "porpoise-diverged-"));
    try {
      const lines = readDocCommands("diverged", "recover.md").map((line) =>
        line.replace("=shop-2", `=${replica}`),
      );
      await runInUserShell(lines, { namespace: E2E_NAMESPACE, directory });
      const saved = readFileSync(join(directory, `${replica}.txt`), "utf8");
      expect(saved).toMatch(/CREATE TABLE .*strange/);
      expect(saved).toContain("@1='by hand'");
    } finally {
      rmSync(directory, { recursive: true });
    }

    const rebuild = (acceptLoss: boolean): Promise<string> =>
      applyManifests(
        buildOperationManifest("rebuild-diverged", {
          type: "rebuild",
          rebuild: { instances: [replica], acceptLoss },
        }),
      );
    await expect(rebuild(false)).rejects.toThrow("acceptLoss");
    await rebuild(true);
    await waitForOperationSuccess("rebuild-diverged");
    await ensureHealthyCluster();
  }),
);
