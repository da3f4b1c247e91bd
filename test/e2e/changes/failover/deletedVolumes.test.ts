/**
 * Deletes every volume of a cluster under load, as a pruning GitOps tool might. Each instance must get a new
 * volume without losing an acknowledged row.
 */
import { expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { readCluster } from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import { kubectl } from "../../../../sandbox/kube";
import {
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  LIGHT_WRITE_LOAD,
  ensureHealthyCluster,
} from "../../sharedCluster";

const CLAIMS = [0, 1, 2].map((ordinal) => resourceNames.dataVolume(resourceNames.instance("shop", ordinal)));
const REPLACED_MS = 600_000;

const readStorageCondition = async () =>
  (await readCluster(SHOP_CLUSTER))?.status?.conditions?.find(({ type }) => type === "StorageHealthy");

/** Returns the UIDs of the claims that are not being deleted. */
async function listLiveClaimUids(): Promise<readonly string[]> {
  const path = '{range .items[*]}{.metadata.uid} {.metadata.deletionTimestamp}{"\\n"}{end}';
  const found = await kubectl(["-n", E2E_NAMESPACE, "get", "pvc", ...CLAIMS, "-o", `jsonpath=${path}`]);
  return found.split("\n").flatMap((line) => {
    const [uid = "", deletedAt] = line.trim().split(" ");
    return uid !== "" && deletedAt === undefined ? [uid] : [];
  });
}

clusterTest("replaces all volumes without data loss when their claims are deleted under load", () =>
  runUnderWriteLoad(LIGHT_WRITE_LOAD, async () => {
    const former = await listLiveClaimUids();
    expect(former).toHaveLength(3);
    await kubectl(["-n", E2E_NAMESPACE, "delete", "pvc", ...CLAIMS, "--wait=false"]);
    await waitFor("StorageHealthy to report the deletion", { deadlineMs: 30_000, everyMs: 300 }, async () => {
      const found = await readStorageCondition();
      return found?.reason === "Deleted" ? { value: found } : (found?.message ?? "no condition");
    });
    const stop = ["patch", "mysqlcluster", "shop", "--type=merge", "-p", '{"spec":{"stopped":true}}'];
    await expect(kubectl(["-n", E2E_NAMESPACE, ...stop])).rejects.toThrow(
      "deleted while in use would be lost with their pods",
    );
    await waitFor("three new volumes", { deadlineMs: REPLACED_MS, everyMs: 2_000 }, async () => {
      const [found, now] = [await readStorageCondition(), await listLiveClaimUids().catch(() => [])];
      const isDone =
        now.length === 3 && now.every((uid) => !former.includes(uid)) && found?.status === "True";
      return isDone ? { value: now } : `${now.length} of 3 claims exist; ${found?.message ?? ""}`;
    });
    await ensureHealthyCluster();
  }),
);
