/**
 * Deletes every volume of a cluster under load, as a pruning GitOps tool might. Each instance must get a new
 * volume without losing an acknowledged row.
 */
import { expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { readCluster } from "../../../testkit/cluster/read";
import { waitFor } from "../../../testkit/waits";
import { kubectl } from "../../../sandbox/kube";
import { NAMESPACE, SHOP, scenario, underWriters, UNHURRIED, wholeShop } from "../shop";

const CLAIMS = [0, 1, 2].map((ordinal) => names.dataVolume(names.instance("shop", ordinal)));
const REPLACED_MS = 600_000;

const storage = async () =>
  (await readCluster(SHOP))?.status?.conditions?.find(({ type }) => type === "StorageHealthy");

/** Returns the UIDs of the claims that are not being deleted. */
async function volumes(): Promise<readonly string[]> {
  const path = '{range .items[*]}{.metadata.uid} {.metadata.deletionTimestamp}{"\\n"}{end}';
  const found = await kubectl(["-n", NAMESPACE, "get", "pvc", ...CLAIMS, "-o", `jsonpath=${path}`]);
  return found.split("\n").flatMap((line) => {
    const [uid = "", deletedAt] = line.trim().split(" ");
    return uid !== "" && deletedAt === undefined ? [uid] : [];
  });
}

scenario("replaces all volumes without data loss when their claims are deleted under load", () =>
  underWriters(UNHURRIED, async () => {
    const former = await volumes();
    expect(former).toHaveLength(3);
    await kubectl(["-n", NAMESPACE, "delete", "pvc", ...CLAIMS, "--wait=false"]);
    await waitFor("StorageHealthy to report the deletion", { deadlineMs: 30_000, everyMs: 300 }, async () => {
      const found = await storage();
      return found?.reason === "Deleted" ? { value: found } : (found?.message ?? "no condition");
    });
    const stop = ["patch", "mysqlcluster", "shop", "--type=merge", "-p", '{"spec":{"stopped":true}}'];
    await expect(kubectl(["-n", NAMESPACE, ...stop])).rejects.toThrow(
      "deleted while in use would be lost with their pods",
    );
    await waitFor("three new volumes", { deadlineMs: REPLACED_MS, everyMs: 2_000 }, async () => {
      const [found, now] = [await storage(), await volumes().catch(() => [])];
      const isDone =
        now.length === 3 && now.every((uid) => !former.includes(uid)) && found?.status === "True";
      return isDone ? { value: now } : `${now.length} of 3 claims exist; ${found?.message ?? ""}`;
    });
    await wholeShop();
  }),
);
