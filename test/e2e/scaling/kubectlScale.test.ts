/** Adds and removes a voter with `kubectl scale` under load. */
import { expect } from "vitest";
import { waitForHealthyCluster, readClusterEvents } from "../../kit/cluster/read";
import { listClusterClaims } from "../support/leftovers";
import { waitForClusterMembers, listInstanceNames, scaleCluster } from "../support/members";
import {
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
} from "../support/sharedCluster";
import { checkWriteGap } from "../support/writeGap";

clusterTest("scaling from 3 to 4 instances and back loses no row and retains the volume", () =>
  runUnderWriteLoad(LIGHT_WRITE_LOAD, async (writers) => {
    const out = Date.now();
    await scaleCluster(SHOP_CLUSTER, 4);
    await waitForClusterMembers(SHOP_CLUSTER, { members: listInstanceNames(SHOP_CLUSTER, 4) });
    await waitForHealthyCluster(SHOP_CLUSTER, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 4 });
    checkWriteGap("scale 3 -> 4", writers, out);
    const back = Date.now();
    await scaleCluster(SHOP_CLUSTER, 3);
    await waitForClusterMembers(SHOP_CLUSTER, { members: listInstanceNames(SHOP_CLUSTER, 3) });
    checkWriteGap("scale 4 -> 3", writers, back);
    const messages = (await readClusterEvents(SHOP_CLUSTER, back - 1_000)).map(({ message }) => message);
    expect(messages.filter((message) => message.startsWith("Removed "))).toEqual([
      expect.stringMatching(/^Removed shop-3 from the cluster\./),
    ]);
    expect(await listClusterClaims(SHOP_CLUSTER)).toContain("persistentvolumeclaim/data-shop-3-0");
  }),
);
