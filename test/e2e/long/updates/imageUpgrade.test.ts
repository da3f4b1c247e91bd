/**
 * Upgrades the MySQL image with a MySQLOperation under load. A working image rolls out with the primary last.
 * An image without mysqld fails its trial pod and is rolled back. Both are in the same series;
 * test/process/long/updates/upgradeRollback.test.ts covers rollback across series.
 */
import { describe, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { readCluster, readInstancePods } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { tagImageOnNodes } from "../../../../sandbox/images";
import { applyManifests, kubectlJson } from "../../../../sandbox/kube";
import { listInstanceNames, switchPrimaryTo } from "../../support/members";
import { waitForOperationSuccess, buildOperationManifest, readOperation } from "../../support/operations";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

interface PodImages {
  readonly spec: {
    readonly containers: readonly { readonly image: string }[];
    readonly initContainers?: readonly { readonly image: string }[];
  };
}

const readInstancePod = (instance: string): Promise<PodImages> =>
  kubectlJson<PodImages>(["-n", E2E_NAMESPACE, "get", "pod", resourceNames.pod(instance)]);
const readMysqlImage = async (instance: string): Promise<string> =>
  (await readInstancePod(instance)).spec.containers[0]?.image ?? "";
const all = listInstanceNames(SHOP_CLUSTER, 3);
const uids = async (): Promise<ReadonlyMap<string, string | undefined>> =>
  new Map((await readInstancePods(SHOP_CLUSTER)).map(({ instance, uid }) => [instance, uid]));

const upgrade = (name: string, image: string): Promise<string> =>
  applyManifests(buildOperationManifest(name, { type: "upgrade", upgrade: { version: "9.7.4", image } }));

describe("a MySQL image upgrade under load", () => {
  clusterTest("rolls out a working image, and rolls back a broken one without a restart", () =>
    runUnderWriteLoad(LIGHT_WRITE_LOAD, async (writers) => {
      const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
      const planned = Date.now();
      await switchPrimaryTo(SHOP_CLUSTER, all.find((name) => name !== primary) ?? "");
      await ensureHealthyCluster();
      checkWriteGap("planned switchover, before an upgrade", writers, planned);

      const image = `${(await readMysqlImage("shop-0")).replace(/:[^:/]*$/, "")}:next`;
      await tagImageOnNodes(await readMysqlImage("shop-0"), image);
      const startedAt = Date.now();
      await upgrade("upgrade-next", image);
      await waitForOperationSuccess("upgrade-next", 2 * HEALTHY_TIMEOUT_MS);
      await ensureHealthyCluster();
      expect(await Promise.all(all.map(readMysqlImage))).toEqual(all.map(() => image));
      checkWriteGap("upgrade of MySQL", writers, startedAt);

      const before = await uids();
      const leader = getPrimaryAndTerm(await ensureHealthyCluster()).primary;
      const imageWithoutMysqld = (await readInstancePod("shop-0")).spec.initContainers?.[0]?.image ?? "";
      const broken = Date.now();
      await upgrade("upgrade-broken", imageWithoutMysqld);
      const ended = await waitFor(
        "the upgrade to finish",
        { deadlineMs: 2 * HEALTHY_TIMEOUT_MS, intervalMs: 1_000 },
        async () => {
          const { status } = await readOperation("upgrade-broken");
          const isFinished = status?.phase === "Failed" || status?.phase === "Succeeded";
          return isFinished ? { value: status } : (status?.conditions?.[0]?.message ?? "not started");
        },
      );
      expect(ended.result).toMatch(
        /^shop-\d keeps running, .*mysqld does not run in image .*\. Reverted spec\.version to 9\.7\.4 and spec\.image to .*:next\.$/,
      );
      await ensureHealthyCluster();
      checkWriteGap("upgrade to an image without mysqld", writers, broken);
      const after = await uids();
      expect(all.filter((name) => before.get(name) !== after.get(name))).toEqual([]);
      expect(getPrimaryAndTerm(await ensureHealthyCluster()).primary).toBe(leader);
      expect((await readCluster(SHOP_CLUSTER))?.spec.image).toBe(image);

      await kubectlInNamespace("delete", "mysqloperation", "upgrade-next", "upgrade-broken");
    }),
  );
});
