/** Destroys two of three members with their volumes, then runs the commands of docs/recover.md. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import {
  readClusterCondition,
  waitForHealthyCluster,
  readClusterEvents,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { applyExampleCluster, deleteNamespace } from "../../../kit/cluster/create";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import {
  isDataConsistent,
  checkDataConsistency,
  formatConsistencyReport,
} from "../../../kit/clients/consistency";
import { waitFor } from "../../../kit/waits";
import { WriteLoadGenerator } from "../../../kit/clients/writers";
import { kubectl } from "../../../../sandbox/kube";
import { readDocCommands } from "../../../samples/docCommands";
import { clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";
import { runInUserShell } from "../userShell";

const LOST: ClusterRef = { namespace: "porpoise-e2e-lost", name: "shop" };

/** Runs the plan and execute blocks, replacing THE TOKEN with the plan's token. Returns the output. */
function recover(survivor: string, directory: string): Promise<string> {
  const planCommands = readDocCommands("plan", "recover.md").map((line) =>
    line
      .replace("survivor=shop-1", `survivor=${survivor}`)
      .replace(".default.svc", `.${LOST.namespace}.svc`)
      .replace(/^(agent \/v1\/recover .*)$/, 'plan=$($1); echo "$plan"'),
  );
  const token = `token=$(node -pe 'JSON.parse(process.argv[1]).token' "$plan")`;
  const execute = readDocCommands("execute", "recover.md").map((line) =>
    line.replace("THE TOKEN", `'"$token"'`),
  );
  return runInUserShell([...planCommands, token, ...execute], { namespace: LOST.namespace, directory });
}

describe("permanent quorum loss", () => {
  const directory = mkdtempSync(join(tmpdir(), "porpoise-lost-"));
  afterAll(async () => {
    rmSync(directory, { recursive: true });
    await deleteNamespace(LOST.namespace);
  }, 150_000);

  clusterTest(
    "the two-step recovery promotes the survivor and rebuilds the other members from it",
    async () => {
      await deleteNamespace(LOST.namespace); // An interrupted run may have left it behind.
      await applyExampleCluster(LOST.namespace);
      const before = await waitForHealthyCluster(LOST, { deadlineMs: HEALTHY_TIMEOUT_MS });
      const writers = await WriteLoadGenerator.start(LOST, { writers: 2 });
      await writers.waitForCommit(Date.now() + 1_000, 30_000).finally(() => writers.stop());
      const written = [{ run: writers.run, entries: writers.entries() }];
      expect(isDataConsistent(await checkDataConsistency(LOST, written, { instances: 3 }))).toBe(true); // The survivor has every row.

      const { primary } = getPrimaryAndTerm(before);
      const survivor = before.pods.find(({ instance }) => instance !== primary)?.instance ?? "";
      for (const { instance, name } of before.pods.filter((pod) => pod.instance !== survivor)) {
        const { namespace } = LOST;
        await kubectl(["-n", namespace, "delete", "pvc", resourceNames.dataVolume(instance), "--wait=false"]);
        await kubectl(["-n", namespace, "delete", "pod", name, "--force"]);
      }
      await waitFor(
        "the status to report NoQuorum",
        { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
        async () => {
          const available = await readClusterCondition(LOST, "Available");
          return available?.reason === "NoQuorum"
            ? { value: undefined }
            : (available?.message ?? "no status");
        },
      );

      const clusterId = before.cluster?.status?.clusterId;
      const printed = await waitFor(
        "the recovery",
        { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 2_000 },
        async () => {
          const responses = await recover(survivor, directory);
          return /"clusterId"[^{]*$/.test(responses) ? { value: responses } : responses;
        },
      );
      expect(printed).toContain("mayBeLost");
      const { cluster } = await waitForHealthyCluster(LOST, { deadlineMs: HEALTHY_TIMEOUT_MS });
      expect(cluster?.status?.formerClusterIds).toEqual([clusterId]);
      expect((await readClusterEvents(LOST, 0)).map(({ reason }) => reason)).toContain("Recovered");
      const consistency = await checkDataConsistency(LOST, written, { instances: 3 });
      expect(isDataConsistent(consistency), formatConsistencyReport(consistency)).toBe(true);
      writers.deleteLog();
    },
    LOST,
  );
});
