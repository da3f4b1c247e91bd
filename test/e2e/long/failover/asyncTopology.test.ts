/** Tests `topology: async` under load. Planned changes lose nothing, and a failover reports what it loses. */
import { afterAll, describe, expect } from "vitest";
import { countGtids, parseGtidSet } from "../../../../api/mysql/gtid";
import { checkDataConsistency } from "../../../kit/clients/consistency";
import { WriteLoadGenerator } from "../../../kit/clients/writers";
import { readCluster } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { sleep, waitFor } from "../../../kit/waits";
import { partitionPod, healPodPartitions, killPodProcess } from "../../../../sandbox/faults";
import {
  listInstanceNames,
  readPrimaryStatus,
  patchClusterSpec,
  switchPrimaryTo,
} from "../../support/members";
import { checkWriteGap } from "../../support/writeGap";
import {
  getNamespacedPodName,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  waitForClusterRecovery,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

/** Changes the topology and waits until the FaultTolerant condition reflects it. */
const changeTopology = async (topology: "raft" | "async"): Promise<void> => {
  await patchClusterSpec(SHOP_CLUSTER, { topology });
  const expected = topology === "async" ? "LossyAsync" : "AsExpected";
  await waitFor(
    `topology ${topology} to take effect`,
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 250 },
    async () => {
      const { status, metadata } = (await readCluster(SHOP_CLUSTER)) ?? {};
      const found = status?.conditions?.find(({ type }) => type === "FaultTolerant")?.reason;
      const isNew = status?.observedGeneration === metadata?.generation;
      return isNew && found === expected ? { value: undefined } : `the reason is ${found}`;
    },
  );
};

describe("asynchronous replication", () => {
  afterAll(() => changeTopology("raft"));

  clusterTest("is enabled and disabled under load, with a lossless switchover in each topology", () =>
    runUnderWriteLoad({ writers: 8 }, async (writers) => {
      const { primary, term } = getPrimaryAndTerm(await ensureHealthyCluster());
      const [one = "", other = ""] = listInstanceNames(SHOP_CLUSTER, 3).filter((name) => name !== primary);
      const changed = Date.now();
      await changeTopology("async");
      checkWriteGap("raft to async", writers, changed);
      expect(getPrimaryAndTerm(await ensureHealthyCluster()).term).toBe(term);

      const planned = Date.now();
      await switchPrimaryTo(SHOP_CLUSTER, one);
      await ensureHealthyCluster();
      checkWriteGap("switchover with async", writers, planned);

      const back = Date.now();
      await changeTopology("raft");
      checkWriteGap("async to raft", writers, back);

      const startedAt = Date.now();
      await switchPrimaryTo(SHOP_CLUSTER, other);
      await ensureHealthyCluster();
      checkWriteGap("baseline switchover with raft", writers, startedAt);
    }),
  );

  clusterTest("reports the commits that are lost in a failover", async () => {
    await ensureHealthyCluster();
    await changeTopology("async");
    const writers = await WriteLoadGenerator.start(SHOP_CLUSTER, { writers: 8 });
    try {
      const before = await ensureHealthyCluster();
      const { primary } = getPrimaryAndTerm(before);
      const replicas = listInstanceNames(SHOP_CLUSTER, 3).filter((name) => name !== primary);
      for (const name of replicas)
        await partitionPod(getNamespacedPodName(primary), {
          direction: "out",
          peer: getNamespacedPodName(name),
        });
      await sleep(200);
      const { at } = await killPodProcess(getNamespacedPodName(primary), "mysqld");
      // Keep the partition until the failover, or buffered packets would still arrive.
      await waitFor("another primary", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 250 }, async () => {
        const { name } = await readPrimaryStatus(SHOP_CLUSTER);
        return name === primary ? "the primary has not changed" : { value: undefined };
      }).finally(() => healPodPartitions(getNamespacedPodName(primary)));
      await waitForClusterRecovery(before, { allowSameTerm: false });
      checkWriteGap("mysqld killed with async", writers, at);
    } finally {
      await writers.stop();
    }
    await ensureHealthyCluster();
    const { lost, divergent, acknowledged } = await checkDataConsistency(SHOP_CLUSTER, [
      { run: writers.run, entries: writers.entries() },
    ]);
    const rows = new Set(lost.map((row) => row.replace(/ on .*/, "")));
    const discardedGtids = (await readCluster(SHOP_CLUSTER))?.status?.lastFailover?.discarded ?? "";
    console.log(`lost ${rows.size} of ${acknowledged} acknowledged rows; reported: ${discardedGtids}`);
    expect(divergent).toEqual([]);
    expect(rows.size).toBeGreaterThan(0);
    expect(rows.size).toBeLessThanOrEqual(countGtids(parseGtidSet(discardedGtids)));
  });
});
