/**
 * Tests `spec.storage.emptyDir` under load. An instance loses its data with its pod, and must be cloned again
 * before the next pod is replaced.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { disconnectNode, reconnectNode } from "../../../../sandbox/faults";
import { kubectl } from "../../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import {
  waitForHealthyCluster,
  readCluster,
  readClusterSnapshot,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import {
  waitForClusterMembers,
  listInstanceNames,
  readPrimaryStatus,
  patchClusterSpec,
  switchPrimaryTo,
} from "../../support/members";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  clusterTest,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
  runWithWriters,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

const BRIEF: ClusterRef = { namespace: E2E_NAMESPACE, name: "brief" };
const ALL = listInstanceNames(BRIEF, 3);
/** Covers three consecutive clones. */
const ROLLING_MS = 480_000;

const waitUntilUp = () => waitForHealthyCluster(BRIEF, { deadlineMs: HEALTHY_TIMEOUT_MS });
const pickReplica = (primary: string): string => ALL.find((name) => name !== primary) ?? "";

beforeAll(async () => {
  await applyCluster(BRIEF, { instances: 3, storage: { emptyDir: {} } });
  await waitUntilUp();
}, 600_000);
afterAll(() => deleteCluster(BRIEF), 150_000);

/** Returns the voters' IDs. An instance that loses its volume rejoins with a new ID. */
const readVoterIds = async (): Promise<readonly string[]> =>
  (await readPrimaryStatus(BRIEF)).configuration?.voters ?? [];

/** Waits until these instances are voters again under new member IDs. */
async function waitForRebuild(before: readonly string[], instances: readonly string[]): Promise<void> {
  await waitFor(
    `the rebuild of ${instances.join(", ")}`,
    { deadlineMs: ROLLING_MS, intervalMs: 1_000 },
    async () => {
      const now = await readVoterIds().catch(() => []);
      const fresh = now.filter((id) => !before.includes(id)).map((id) => id.replace(/\..*$/, ""));
      const isDone = now.length === ALL.length && instances.every((name) => fresh.includes(name));
      return isDone ? { value: undefined } : `voters: ${now.length}; rebuilt: ${fresh.join(", ")}`;
    },
  );
  await waitForClusterMembers(BRIEF, { members: ALL }, ROLLING_MS);
}

clusterTest(
  "emptyDir instances are rebuilt without data loss after pod deletion, rolling restart and node loss",
  () =>
    runWithWriters(
      { ref: BRIEF, instanceCount: 3, waitUntilSettled: waitUntilUp },
      async (writers) => {
        const claims = ["-n", E2E_NAMESPACE, "get", "pvc", "-l", "porpoise.dev/cluster=brief", "-o", "name"];
        expect(await kubectl(claims)).toBe("");
        const { primary } = getPrimaryAndTerm(await waitUntilUp());
        const planned = Date.now();
        await switchPrimaryTo(BRIEF, pickReplica(primary));
        await waitUntilUp();
        checkWriteGap("planned switchover with emptyDir", writers, planned);

        const leader = getPrimaryAndTerm(await waitUntilUp()).primary;
        const first = await readVoterIds();
        const deleted = Date.now();
        await kubectlInNamespace("delete", "pod", resourceNames.pod(leader), "--wait=false");
        await waitForRebuild(first, [leader]);
        checkWriteGap("the primary's pod deleted, with its data", writers, deleted);

        const second = await readVoterIds();
        const changed = Date.now();
        await patchClusterSpec(BRIEF, { config: { innodb_page_cleaners: 2 } });
        await waitForRebuild(second, ALL);
        checkWriteGap("rolling restart with emptyDir", writers, changed);

        const view = await readClusterSnapshot(BRIEF);
        const lost = pickReplica(getPrimaryAndTerm(view).primary);
        const node = view.pods.find(({ instance }) => instance === lost)?.node ?? "";
        const third = await readVoterIds();
        const fell = Date.now();
        await disconnectNode(node);
        try {
          await kubectl(["cordon", node]);
          await kubectlInNamespace("delete", "pod", resourceNames.pod(lost), "--force");
          await waitForRebuild(third, [lost]);
        } finally {
          await reconnectNode(node);
          await kubectl(["uncordon", node]);
        }
        checkWriteGap("a replica's node lost, with its data", writers, fell);
        await expect(patchClusterSpec(BRIEF, { stopped: true })).rejects.toThrow(
          /emptyDir would lose all data/,
        );
        expect((await readCluster(BRIEF))?.status?.phase).toBe("Ready");
      },
      { ...LIGHT_WRITE_LOAD, writers: 8 },
    ),
  BRIEF,
);

clusterTest(
  "losing all emptyDir pods reports DataLost with a remedy instead of starting an empty cluster",
  async () => {
    await waitUntilUp();
    const pods = ALL.map((name) => resourceNames.pod(name));
    await kubectlInNamespace("delete", "pod", ...pods, "--force", "--grace-period=0");
    await waitFor("DataLost", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 1_000 }, async () => {
      const { conditions = [], phase } = (await readCluster(BRIEF))?.status ?? {};
      const stalled = conditions.find(({ type }) => type === "Stalled");
      const isReported =
        stalled?.reason === "DataLost" && stalled.message.includes("delete brief and recreate it");
      return isReported ? { value: undefined } : `${phase}: ${stalled?.reason} ${stalled?.message}`;
    });
    await expect(readPrimaryStatus(BRIEF)).rejects.toThrow("has no primary");
  },
  BRIEF,
);
