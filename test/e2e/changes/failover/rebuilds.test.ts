/**
 * Rebuilds instances under load: a diverged replica on request (docs/recover.md), and all instances after
 * their claims are deleted, as a pruning GitOps tool might do.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { applyManifests } from "../../../../sandbox/kube";
import { readClusterCondition } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { readDocCommands } from "../../../samples/docCommands";
import { writeErrantTransaction } from "../../support/errantTransaction";
import { waitForOperationSuccess, buildOperationManifest } from "../../support/operations";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
  LIGHT_WRITE_LOAD,
} from "../../support/sharedCluster";
import { runInUserShell } from "../userShell";

clusterTest("a diverged replica reports its errant transactions and is rebuilt only with acceptLoss", () =>
  runUnderWriteLoad({}, async () => {
    const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
    const replica = ["shop-0", "shop-1", "shop-2"].find((name) => name !== primary) ?? "";
    await writeErrantTransaction(E2E_NAMESPACE, replica);
    const message = await waitFor(
      "the condition",
      { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
      async () => {
        const found = await readClusterCondition(SHOP_CLUSTER, "Replicating");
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

const CLAIMS = [0, 1, 2].map((ordinal) => resourceNames.dataVolume(resourceNames.instance("shop", ordinal)));
const REPLACED_MS = 600_000;

const readStorageCondition = () => readClusterCondition(SHOP_CLUSTER, "StorageHealthy");

/** Returns the UIDs of the claims that are not being deleted. */
async function listLiveClaimUids(): Promise<readonly string[]> {
  const path = '{range .items[*]}{.metadata.uid} {.metadata.deletionTimestamp}{"\\n"}{end}';
  const found = await kubectlInNamespace("get", "pvc", ...CLAIMS, "-o", `jsonpath=${path}`);
  return found.split("\n").flatMap((line) => {
    const [uid = "", deletedAt] = line.trim().split(" ");
    return uid !== "" && deletedAt === undefined ? [uid] : [];
  });
}

clusterTest("replaces all volumes without data loss when their claims are deleted under load", () =>
  runUnderWriteLoad(LIGHT_WRITE_LOAD, async () => {
    const former = await listLiveClaimUids();
    expect(former).toHaveLength(3);
    await kubectlInNamespace("delete", "pvc", ...CLAIMS, "--wait=false");
    await waitFor(
      "StorageHealthy to report the deletion",
      { deadlineMs: 30_000, intervalMs: 300 },
      async () => {
        const found = await readStorageCondition();
        return found?.reason === "Deleted" ? { value: found } : (found?.message ?? "no condition");
      },
    );
    const stop = ["patch", "mysqlcluster", "shop", "--type=merge", "-p", '{"spec":{"stopped":true}}'];
    await expect(kubectlInNamespace(...stop)).rejects.toThrow(
      "deleted while in use would be lost with their pods",
    );
    await waitFor("three new volumes", { deadlineMs: REPLACED_MS, intervalMs: 2_000 }, async () => {
      const [found, now] = [await readStorageCondition(), await listLiveClaimUids().catch(() => [])];
      const isDone =
        now.length === 3 && now.every((uid) => !former.includes(uid)) && found?.status === "True";
      return isDone ? { value: now } : `${now.length} of 3 claims exist; ${found?.message ?? ""}`;
    });
    await ensureHealthyCluster();
  }),
);
