/** Incidents of `shop` and its replica cluster `west`. */
import { expect } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { healPodPartitions, partitionPod } from "../../../sandbox/faults";
import { findReplicationLinkPod, waitUntilReplicating } from "../../e2e/support/replicaClusters";
import type { ClusterRef } from "../../kit/cluster/read";
import type { DrillContext } from "../context";
import type { Drill, DrillStage } from "../drill";
import { connectToMember } from "../members";
import { losePods, provideNodePool } from "../nodePool";

const STALLED = "PorpoiseReplicaClusterStalled@west";
const DISCARDED = "PorpoiseTransactionsDiscarded";
const UNREPLICATED_ORDER = "an order that never reached west";

const getWest = ({ namespace }: DrillContext): ClusterRef => ({ namespace, name: "west" });

const findLinkPod = async (drill: DrillContext): Promise<string> =>
  `${drill.namespace}/${await findReplicationLinkPod(getWest(drill))}`;

const cutLink = async (drill: DrillContext): Promise<void> =>
  partitionPod(await findLinkPod(drill), { direction: "both" });

const CREATE_REPLICA_CLUSTER: DrillStage = {
  async act(drill) {
    const west = getWest(drill);
    drill.survivingClusters = [drill.cluster, west];
    await drill.applyCluster({ replicaOf: { cluster: drill.cluster.name } }, west);
    await drill.waitUntilHealthy(west);
    await waitUntilReplicating(west);
    await drill.waitUntilMonitored(west);
  },
  expectedAlerts: [],
};

async function loseSiteWithUnreplicatedCommit(drill: DrillContext): Promise<void> {
  const client = await connectToMember(drill, "primary");
  await client.query("CREATE TABLE orders (note VARCHAR(100) PRIMARY KEY)");
  // Once west has a later row, it also has the table.
  await drill.startWriter();
  await drill.verifyRows(getWest(drill));
  await cutLink(drill);
  await client.query("INSERT INTO orders VALUES (?)", [UNREPLICATED_ORDER]);
  await losePods(drill, `${LABEL.cluster}=${drill.cluster.name}`);
  await healPodPartitions(await findLinkPod(drill));
}

async function forcePromotion(drill: DrillContext): Promise<void> {
  // The first command only reports the possible loss, and exits with 1.
  const output = await drill.runRunbook(STALLED, "Remedy", "promote", (command) =>
    command.includes("--accept-data-loss") ? command : `! ${command} 2>&1`,
  );
  expect(output).toContain("Possible data loss");
  await drill.startWriter(getWest(drill));
  await drill.waitForSeries(`min(mysql_up{namespace="${drill.namespace}",cluster="west"}) == 1`);
}

async function reviewDiscardedTransactions(drill: DrillContext): Promise<void> {
  const report = await drill.runRunbook(DISCARDED, "Diagnosis");
  const [, member = "", file = ""] = / on (\S+), kept in discarded\/(\S+)\.binlog/.exec(report) ?? [];
  const rows = await drill.runRunbook(DISCARDED, "Remedy", "mysqlbinlog", (command) =>
    command.replace("shop-0", member).replace("NAME", file),
  );
  expect(rows).toContain(UNREPLICATED_ORDER);
  await waitUntilReplicating(drill.cluster);
}

export const SITE_DRILLS: readonly Drill[] = [
  {
    name: "lost-site",
    instances: [1, 3],
    hasSecondSite: true,
    stages: [
      CREATE_REPLICA_CLUSTER,
      { act: loseSiteWithUnreplicatedCommit, expectedAlerts: ["PorpoiseNobodyWrites", STALLED] },
      { act: forcePromotion, expectedAlerts: ["PorpoiseNobodyWrites"] },
      { act: provideNodePool, expectedAlerts: [DISCARDED], extraWaitMs: 60_000 },
    ],
    recover: reviewDiscardedTransactions,
  },
  {
    name: "stalled-replica-cluster",
    instances: [1, 3],
    hasSecondSite: true,
    stages: [CREATE_REPLICA_CLUSTER, { act: cutLink, expectedAlerts: [STALLED] }],
    async recover(drill) {
      const zeroLag = `max(porpoise_site_lag_seconds{namespace="${drill.namespace}"}) == 0`;
      expect(await drill.prometheus.queryInstant(zeroLag)).toEqual([]);
      await healPodPartitions(await findLinkPod(drill));
    },
  },
];
