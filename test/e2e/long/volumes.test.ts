/**
 * Adds a log volume and then shrinks the data volumes under load. Like cloud disks, the disks can expand
 * online but cannot shrink.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { DISKS, startDisks } from "../../../sandbox/disks";
import { kubectl } from "../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import { awaitHealthy, readCluster, type ClusterRef } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { patchSpec, switchTo } from "../members";
import { NAMESPACE, podOf, scenario, WHOLE_MS, writingTo } from "../shop";
import { noteGap } from "../silence";

const LEAN: ClusterRef = { namespace: NAMESPACE, name: "lean" };
const whole = () => awaitHealthy(LEAN, { deadlineMs: WHOLE_MS });
/** Covers three consecutive restarts or clones. */
const ROLLING_MS = 420_000;

beforeAll(async () => {
  await startDisks();
  const storage = { size: "3Gi", storageClass: DISKS.growing };
  await applyCluster(LEAN, { instances: 3, storage });
  await whole();
}, 600_000);
afterAll(() => deleteCluster(LEAN), 150_000);

/** Waits until every volume satisfies `isDone` and no change is pending. */
async function awaitVolumes(what: string, isDone: (name: string, has: string) => boolean): Promise<void> {
  await waitFor(what, { deadlineMs: ROLLING_MS, everyMs: 1_000 }, async () => {
    const { status, metadata } = (await readCluster(LEAN)) ?? {};
    const { volumes = [], pending = [], phase } = status ?? {};
    const isSeen = status?.observedGeneration === metadata?.generation;
    const isWhole = isSeen && phase === "Ready" && pending.length === 0;
    const isThere = volumes.length >= 3 && volumes.every(({ name, has }) => isDone(name, has));
    return isWhole && isThere ? { value: undefined } : JSON.stringify({ phase, pending, volumes });
  });
}

scenario(
  "an extra volume is rolled out to every pod and holds the slow query log",
  () =>
    writingTo({ ref: LEAN, copies: 3, settled: whole }, async (writers) => {
      const { primary } = leadershipOf(await whole());
      const switched = Date.now();
      await switchTo(LEAN, primary === "lean-0" ? "lean-1" : "lean-0");
      await writers.awaitOk(Date.now(), 30_000);
      noteGap("baseline switchover for volume changes", writers, switched);
      const at = Date.now();
      const extra = [{ name: "logs", size: "300Mi", storageClass: DISKS.growing, mountPath: "/logs" }];
      const config = { slow_query_log: true, slow_query_log_file: "/logs/slow.log" };
      await patchSpec(LEAN, { storage: { extra }, config });
      await waitFor("six volumes", { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
        const { volumes = [] } = (await readCluster(LEAN))?.status ?? {};
        return volumes.length === 6 ? { value: undefined } : `${volumes.length} volumes`;
      });
      await awaitVolumes("the logs' volumes in use", () => true);
      await whole();
      noteGap("a volume for the logs", writers, at);
      for (const name of ["lean-0", "lean-1", "lean-2"]) {
        const [, pod = ""] = podOf(name, LEAN).split("/");
        const exec = ["-n", NAMESPACE, "exec", pod, "-c", "mysql", "--"];
        expect(await kubectl([...exec, "sh", "-c", "df -P /logs | tail -1; ls /logs"])).toMatch(
          / \/logs\n(.*\n)*slow\.log/,
        );
      }
    }),
  LEAN,
);

scenario(
  "shrinking volumes requires the allow annotation and then rebuilds each instance",
  () =>
    writingTo({ ref: LEAN, copies: 3, settled: whole }, async (writers) => {
      await expect(patchSpec(LEAN, { storage: { size: "2Gi" } })).rejects.toThrow(/volumes cannot shrink/);
      const at = Date.now();
      await kubectl(["-n", NAMESPACE, "annotate", "mysqlcluster", "lean", "porpoise.dev/allow=shrink"]);
      await patchSpec(LEAN, { storage: { size: "2Gi" } });
      await awaitVolumes("smaller volumes", (name, has) => !name.startsWith("data-") || has === "2Gi");
      await whole();
      noteGap("smaller volumes", writers, at);
      const claims = ["-n", NAMESPACE, "get", "pvc", "-l", "porpoise.dev/cluster=lean"];
      const path = "jsonpath={.items[*].status.capacity.storage}";
      expect((await kubectl([...claims, "-o", path])).split(" ").sort()).toEqual([
        ...["2Gi", "2Gi", "2Gi"],
        ...["300Mi", "300Mi", "300Mi"],
      ]);
    }),
  LEAN,
);
