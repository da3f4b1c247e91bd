/**
 * Tests `spec.storage.emptyDir` under load. An instance loses its data with its pod, and must be cloned again
 * before the next pod is replaced.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { nodeDown, nodeUp } from "../../../sandbox/faults";
import { kubectl } from "../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import { awaitHealthy, readCluster, readView, type ClusterRef } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { awaitMembers, instancesOf, leaderOf, patchSpec, switchTo } from "../members";
import { NAMESPACE, scenario, UNHURRIED, WHOLE_MS, writingTo } from "../shop";
import { noteGap } from "../silence";

const BRIEF: ClusterRef = { namespace: NAMESPACE, name: "brief" };
const ALL = instancesOf(BRIEF, 3);
/** Covers three consecutive clones. */
const ROLLING_MS = 480_000;

const whole = () => awaitHealthy(BRIEF, { deadlineMs: WHOLE_MS });
const replicaOf = (primary: string): string => ALL.find((name) => name !== primary) ?? "";

beforeAll(async () => {
  await applyCluster(BRIEF, { instances: 3, storage: { emptyDir: {} } });
  await whole();
}, 600_000);
afterAll(() => deleteCluster(BRIEF), 150_000);

/** Returns the voters' IDs. An instance that loses its volume rejoins with a new ID. */
const memberIds = async (): Promise<readonly string[]> => (await leaderOf(BRIEF)).configuration?.voters ?? [];

/** Waits until these instances are voters again under new member IDs. */
async function awaitCopies(before: readonly string[], instances: readonly string[]): Promise<void> {
  await waitFor(
    `the rebuild of ${instances.join(", ")}`,
    { deadlineMs: ROLLING_MS, everyMs: 1_000 },
    async () => {
      const now = await memberIds().catch(() => []);
      const fresh = now.filter((id) => !before.includes(id)).map((id) => id.replace(/\..*$/, ""));
      const isDone = now.length === ALL.length && instances.every((name) => fresh.includes(name));
      return isDone ? { value: undefined } : `voters: ${now.length}; rebuilt: ${fresh.join(", ")}`;
    },
  );
  await awaitMembers(BRIEF, { members: ALL }, ROLLING_MS);
}

scenario(
  "emptyDir instances are rebuilt without data loss after pod deletion, rolling restart and node loss",
  () =>
    writingTo(
      { ref: BRIEF, copies: 3, settled: whole },
      async (writers) => {
        const claims = ["-n", NAMESPACE, "get", "pvc", "-l", "porpoise.dev/cluster=brief", "-o", "name"];
        expect(await kubectl(claims)).toBe("");
        const { primary } = leadershipOf(await whole());
        const planned = Date.now();
        await switchTo(BRIEF, replicaOf(primary));
        await whole();
        noteGap("planned switchover with emptyDir", writers, planned);

        const leader = leadershipOf(await whole()).primary;
        const first = await memberIds();
        const deleted = Date.now();
        await kubectl(["-n", NAMESPACE, "delete", "pod", names.pod(leader), "--wait=false"]);
        await awaitCopies(first, [leader]);
        noteGap("the primary's pod deleted, with its data", writers, deleted);

        const second = await memberIds();
        const changed = Date.now();
        await patchSpec(BRIEF, { config: { innodb_page_cleaners: 2 } });
        await awaitCopies(second, ALL);
        noteGap("rolling restart with emptyDir", writers, changed);

        const view = await readView(BRIEF);
        const lost = replicaOf(leadershipOf(view).primary);
        const node = view.pods.find(({ instance }) => instance === lost)?.node ?? "";
        const third = await memberIds();
        const fell = Date.now();
        await nodeDown(node);
        try {
          await kubectl(["cordon", node]);
          await kubectl(["-n", NAMESPACE, "delete", "pod", names.pod(lost), "--force"]);
          await awaitCopies(third, [lost]);
        } finally {
          await nodeUp(node);
          await kubectl(["uncordon", node]);
        }
        noteGap("a replica's node lost, with its data", writers, fell);
        await expect(patchSpec(BRIEF, { stopped: true })).rejects.toThrow(/emptyDir would lose all data/);
        expect((await readCluster(BRIEF))?.status?.phase).toBe("Ready");
      },
      { ...UNHURRIED, writers: 8 },
    ),
  BRIEF,
);

scenario(
  "losing all emptyDir pods reports DataLost with a remedy instead of starting an empty cluster",
  async () => {
    await whole();
    const pods = ALL.map((name) => names.pod(name));
    await kubectl(["-n", NAMESPACE, "delete", "pod", ...pods, "--force", "--grace-period=0"]);
    await waitFor("DataLost", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
      const { conditions = [], phase } = (await readCluster(BRIEF))?.status ?? {};
      const stalled = conditions.find(({ type }) => type === "Stalled");
      const isTold =
        stalled?.reason === "DataLost" && stalled.message.includes("delete brief and recreate it");
      return isTold ? { value: undefined } : `${phase}: ${stalled?.reason} ${stalled?.message}`;
    });
    await expect(leaderOf(BRIEF)).rejects.toThrow("has no primary");
  },
  BRIEF,
);
