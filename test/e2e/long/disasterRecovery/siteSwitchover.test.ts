/**
 * Switches back and forth between a cluster and its replica cluster in another namespace, while eight clients
 * that know both addresses write.
 */
import { afterAll, beforeAll } from "vitest";
import { waitForHealthyCluster } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { switchPrimaryTo } from "../../support/members";
import { clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";
import {
  SITE_INSTANCE_COUNTS,
  switchWritableSite,
  EAST_CLUSTER,
  createSiteClusters,
  switchSitesByManifest,
  deleteSiteClusters,
  WEST_CLUSTER,
  runWithWritersOnBothSites,
} from "../../support/replicaClusters";

beforeAll(createSiteClusters, 900_000);
afterAll(deleteSiteClusters, 300_000);

clusterTest(
  "three rounds of site switchover and failback, by operation and by manifest, lose no acknowledged row",
  () =>
    runWithWritersOnBothSites(SITE_INSTANCE_COUNTS, async (writers) => {
      const planned = Date.now();
      const { primary } = getPrimaryAndTerm(
        await waitForHealthyCluster(EAST_CLUSTER, { deadlineMs: HEALTHY_TIMEOUT_MS }),
      );
      await switchPrimaryTo(EAST_CLUSTER, primary === "east-0" ? "east-1" : "east-0");
      await writers.waitForCommit(Date.now(), 30_000);
      console.log(
        `switchover: ${checkWriteGap("local switchover with a replica cluster", writers, planned)} ms`,
      );

      for (const round of [1, 2, 3])
        for (const [to, from] of [
          [WEST_CLUSTER, EAST_CLUSTER],
          [EAST_CLUSTER, WEST_CLUSTER],
        ] as const) {
          const act = round === 2 ? () => switchSitesByManifest(to, from) : undefined;
          await switchWritableSite(
            `site switchover to ${to.name}, round ${round}`,
            { from, to, writers },
            act,
          );
        }
    }),
  EAST_CLUSTER,
);
