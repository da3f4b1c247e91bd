/** Tests that a read pool's `maxUnavailable` overlaps the restarts of its replicas, but not those of voters. */
import { afterAll, expect, test } from "vitest";
import { kubectl } from "../../../../sandbox/kube";
import { applyCluster, deleteNamespace } from "../../../kit/cluster/create";
import {
  readCluster,
  readInstancePods,
  readMemberStatuses,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import { patchClusterSpec } from "../../support/members";

const CLUSTER: ClusterRef = { namespace: "porpoise-e2e-pools", name: "news" };
const VOTERS = ["news-0", "news-1", "news-witness"];
const REPLICAS = ["news-bi-0", "news-bi-1", "news-bi-2"];
const DEADLINE_MS = 900_000;

afterAll(() => deleteNamespace(CLUSTER.namespace, 300_000), 330_000);

async function isSettled(): Promise<boolean> {
  const { status, metadata } = (await readCluster(CLUSTER)) ?? {};
  return status?.phase === "Ready" && status.observedGeneration === metadata?.generation;
}

test(
  "a rolling restart replaces two replicas of a pool at once, and then the voters one at a time",
  async () => {
    await applyCluster(CLUSTER, {
      topology: "raft",
      instances: 2,
      witness: {},
      resources: { requests: { cpu: "50m", memory: "512Mi" } },
      readReplicas: [{ name: "bi", instances: 3, maxUnavailable: 2 }],
    });
    await waitFor("the cluster to become Ready", { deadlineMs: DEADLINE_MS, intervalMs: 2_000 }, async () =>
      (await isSettled()) ? { value: undefined } : "it is not Ready",
    );
    const readMinAvailable = (name: string) =>
      kubectl(["-n", CLUSTER.namespace, "get", "pdb", name, "-o", "jsonpath={.spec.minAvailable}"]);
    expect([await readMinAvailable("news-bi"), await readMinAvailable("news")]).toEqual(["1", "2"]);

    const oldUids = (await readInstancePods(CLUSTER)).map(({ uid }) => uid);
    await patchClusterSpec(CLUSTER, { pod: { labels: { restarted: "yes" } } });
    const hasReturned = new Set<string>();
    const samples: string[][] = [];
    await waitFor("every pod to be replaced", { deadlineMs: DEADLINE_MS, intervalMs: 500 }, async () => {
      const pods = await readInstancePods(CLUSTER);
      // The agents are asked last, so a member that let the next restart begin is already seen as ready.
      const members = await readMemberStatuses(
        pods.filter(({ uid }) => !oldUids.includes(uid)),
        20_000,
      );
      for (const [name, { ready }] of members) if (ready) hasReturned.add(name);
      const untouched = pods.filter(({ uid, deleting }) => oldUids.includes(uid) && !deleting);
      const pending = [...VOTERS, ...REPLICAS].filter((name) => !hasReturned.has(name));
      samples.push(pending.filter((name) => !untouched.some(({ instance }) => instance === name)));
      return pending.length === 0 && (await isSettled())
        ? { value: undefined }
        : `${pending.join(", ")} pending`;
    });

    const overlaps = [...new Set(samples.filter((down) => down.length > 1).map((down) => down.join(" ")))];
    console.log(`Restarted together: ${overlaps.join("; ")}`);
    expect(overlaps).toContain("news-bi-1 news-bi-2");
    expect(overlaps.filter((down) => !/^news-bi-\d news-bi-\d$/.test(down))).toEqual([]);
  },
  2 * DEADLINE_MS,
);
