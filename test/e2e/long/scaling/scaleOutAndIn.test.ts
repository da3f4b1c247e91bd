/** Adds and removes voters with `kubectl scale` under load, including an immediately reverted scale-in. */
import { afterAll, describe, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import {
  waitForHealthyCluster,
  getSandboxKubeClient,
  readClusterEvents,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import type { KubeObject } from "../../../../lib/kube/objects";
import { listClusterClaims } from "../../support/leftovers";
import {
  waitForClusterMembers,
  listInstanceNames,
  scaleCluster,
  switchPrimaryTo,
} from "../../support/members";
import {
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
  runWithWriters,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

const all = (count: number) => ({ members: listInstanceNames(SHOP_CLUSTER, count) });

describe("scaling under load", () => {
  clusterTest(
    "going from 3 to 5 instances and back loses no row, retains the volumes and lets a removed instance rejoin",
    () =>
      runUnderWriteLoad({}, async (writers) => {
        const first = getPrimaryAndTerm(await ensureHealthyCluster()).primary;
        const second = listInstanceNames(SHOP_CLUSTER, 3).find((name) => name !== first) ?? "";
        await switchPrimaryTo(SHOP_CLUSTER, second);
        const out = Date.now();
        await scaleCluster(SHOP_CLUSTER, 5);
        await waitForClusterMembers(SHOP_CLUSTER, all(5));
        await waitForHealthyCluster(SHOP_CLUSTER, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 5 });
        checkWriteGap("scale 3 -> 5", writers, out);
        const back = Date.now();
        await scaleCluster(SHOP_CLUSTER, 3);
        await waitForClusterMembers(SHOP_CLUSTER, all(3));
        await ensureHealthyCluster();
        checkWriteGap("scale 5 -> 3", writers, back);
        const removed = (await readClusterEvents(SHOP_CLUSTER, back - 1_000)).filter(
          ({ reason, message }) => reason === "MemberRemoved" && message.startsWith("Removed "),
        );
        expect(removed.map(({ message }) => message.split(" ")[1]).sort()).toEqual(["shop-3", "shop-4"]);
        expect(await listClusterClaims(SHOP_CLUSTER)).toContain("persistentvolumeclaim/data-shop-3-0");
        // Switch to a member that was primary before the scaling: it must not wait for anything from the
        // removed members. On two cores, scaling may have cost `second` its lease. In
        // that case `first` is already the primary, and `second` serves equally well as the target.
        const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
        const again = Date.now();
        await switchPrimaryTo(SHOP_CLUSTER, primary === first ? second : first);
        await ensureHealthyCluster();
        checkWriteGap("switchover after scaling in", writers, again);
        await scaleCluster(SHOP_CLUSTER, 4);
        await waitForClusterMembers(SHOP_CLUSTER, all(4));
        await scaleCluster(SHOP_CLUSTER, 3);
        await waitForClusterMembers(SHOP_CLUSTER, all(3));
      }),
  );
});

describe("reverting a scale-in while its pod and volume are being deleted", () => {
  const PAIR: ClusterRef = { namespace: E2E_NAMESPACE, name: "pair" };
  const two = { members: listInstanceNames(PAIR, 2) };
  afterAll(() => deleteCluster(PAIR), 150_000);

  clusterTest(
    "does not cost the remaining instance its quorum",
    async () => {
      await applyCluster(PAIR, { instances: 2, storage: { scaleIn: "delete" } });
      await waitForClusterMembers(PAIR, two);
      await runWithWriters({ ref: PAIR, instanceCount: 2 }, async (writers) => {
        const at = Date.now();
        await scaleCluster(PAIR, 1);
        await waitFor(
          "the volume to be deleted",
          { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 50 },
          async () => {
            const claim = await getSandboxKubeClient().get<KubeObject>({
              apiVersion: "v1",
              kind: "PersistentVolumeClaim",
              namespace: E2E_NAMESPACE,
              name: resourceNames.dataVolume("pair-1"),
            });
            const isBeingDeleted = claim === undefined || claim.metadata.deletionTimestamp !== undefined;
            return isBeingDeleted ? { value: undefined } : "the claim has no deletionTimestamp";
          },
        );
        await scaleCluster(PAIR, 2);
        await waitForClusterMembers(PAIR, two);
        checkWriteGap("scale 2 -> 1 -> 2 at once", writers, at);
      });
    },
    PAIR,
  );
});
