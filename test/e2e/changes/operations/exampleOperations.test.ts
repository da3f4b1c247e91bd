/** Applies the MySQLOperations in examples/operations/ as documented. */
import { describe, expect } from "vitest";
import { readCluster, readClusterEvents, readInstancePods } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { applyManifests } from "../../../../sandbox/kube";
import {
  applyExampleOperation,
  runExampleOperation,
  waitForOperationSuccess,
  buildOperationManifest,
  readOperation,
} from "../../support/operations";
import { switchPrimaryTo } from "../../support/members";
import {
  kubectlInNamespace,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

async function captureRejection(manifest: string): Promise<string> {
  return applyManifests(manifest).then(
    () => "accepted",
    (error: unknown) => String(error),
  );
}

describe("MySQLOperations under load", () => {
  clusterTest("switchover, rebuild, queued operations, stop and start lose no acknowledged row", () =>
    runUnderWriteLoad({}, async () => {
      await ensureHealthyCluster();
      await switchPrimaryTo(SHOP_CLUSTER, "shop-1");
      await ensureHealthyCluster();
      const at = Date.now();

      await runExampleOperation("switchover");
      await ensureHealthyCluster();
      await switchPrimaryTo(SHOP_CLUSTER, "shop-0");
      expect(
        await captureRejection(
          buildOperationManifest("no", { type: "rebuild", rebuild: { instances: ["shop-0"] } }),
        ),
      ).toContain("spec.rebuild.instances: is the primary; got shop-0. Switch over first.");
      await ensureHealthyCluster();
      const unknownTarget = buildOperationManifest("no", {
        type: "switchover",
        switchover: { to: "shop-7" },
      });
      const named = /spec\.switchover\.to: is not a healthy voting replica; got shop-7\. Choose shop-\d/;
      // Admission uses the cluster status, which lags behind the agents by a poll or two.
      await waitFor(
        "the error to list the healthy voters",
        { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
        async () => {
          const text = await captureRejection(unknownTarget);
          return named.test(text) ? { value: text } : text;
        },
      );
      const volume = async (): Promise<string> =>
        kubectlInNamespace("get", "pvc", "data-shop-2-0", "-o", "jsonpath={.metadata.uid}");
      const old = await volume();
      await runExampleOperation("rebuild");
      expect(await volume(), "the volume was replaced").not.toBe(old);

      await ensureHealthyCluster();
      const before = new Set((await readInstancePods(SHOP_CLUSTER)).map(({ uid }) => uid));
      await kubectlInNamespace("delete", "mysqloperation", "second", "--ignore-not-found");
      await applyExampleOperation("restart");
      await applyManifests(buildOperationManifest("second", { type: "switchover" }));
      await waitFor(
        "the second operation to be queued",
        { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 300 },
        async () => {
          const { phase, conditions } = (await readOperation("second")).status ?? {};
          const conditionMessage = conditions?.[0]?.message ?? "";
          return phase === "Queued" && conditionMessage.includes("shop-restart to finish")
            ? { value: conditionMessage }
            : `${phase ?? ""}: ${conditionMessage}`;
        },
      );
      const restarted = await waitForOperationSuccess("shop-restart");
      expect(restarted.status?.progress).toBe("4/4");
      const left = (await readInstancePods(SHOP_CLUSTER)).filter(({ uid }) => before.has(uid));
      expect(left, "every pod was recreated").toEqual([]);
      await waitForOperationSuccess("second");

      const { term } = getPrimaryAndTerm(await ensureHealthyCluster());
      await runExampleOperation("stop");
      const cluster = await readCluster(SHOP_CLUSTER);
      expect(cluster?.status).toMatchObject({ phase: "Stopped" });
      expect(await readInstancePods(SHOP_CLUSTER)).toEqual([]);
      expect(await kubectlInNamespace("get", "endpointslices", "-o", "name")).not.toContain("shop-primary");
      await runExampleOperation("start");
      expect(getPrimaryAndTerm(await ensureHealthyCluster()).term).toBeGreaterThan(term);
      const reasons = (await readClusterEvents(SHOP_CLUSTER, at - 1_000)).map(({ reason }) => reason);
      expect(reasons).toEqual(expect.arrayContaining(["SwitchedOver", "Restarted", "Stopped", "Started"]));
    }),
  );
});
