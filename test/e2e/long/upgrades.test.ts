/**
 * Upgrades the MySQL image with a MySQLOperation under load. A working image rolls out with the primary last.
 * An image without mysqld restarts one replica twice and is rolled back. Both are in the same series;
 * test/process/long/upgradeRollback.test.ts covers rollback across series.
 */
import { describe, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { readCluster, readPods } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { nameAgain } from "../../../sandbox/images";
import { applyManifests, kubectl, kubectlJson } from "../../../sandbox/kube";
import { instancesOf, switchTo } from "../members";
import { awaitSuccess, operationManifest, readOperation } from "../operations";
import { NAMESPACE, SHOP, scenario, underWriters, UNHURRIED, WHOLE_MS, wholeShop } from "../shop";
import { noteGap } from "../silence";

interface PodImages {
  readonly spec: {
    readonly containers: readonly { readonly image: string }[];
    readonly initContainers?: readonly { readonly image: string }[];
  };
}

const podOf = (instance: string): Promise<PodImages> =>
  kubectlJson<PodImages>(["-n", NAMESPACE, "get", "pod", names.pod(instance)]);
const engineOf = async (instance: string): Promise<string> =>
  (await podOf(instance)).spec.containers[0]?.image ?? "";
const all = instancesOf(SHOP, 3);
const uids = async (): Promise<ReadonlyMap<string, string | undefined>> =>
  new Map((await readPods(SHOP)).map(({ instance, uid }) => [instance, uid]));

const upgrade = (name: string, image: string): Promise<string> =>
  applyManifests(operationManifest(name, { type: "upgrade", upgrade: { version: "9.7.4", image } }));

describe("a MySQL image upgrade under load", () => {
  scenario("rolls out a working image, and rolls back a broken one after the first replica", () =>
    underWriters(UNHURRIED, async (writers) => {
      const { primary } = leadershipOf(await wholeShop());
      const planned = Date.now();
      await switchTo(SHOP, all.find((name) => name !== primary) ?? "");
      await wholeShop();
      noteGap("planned switchover, before an upgrade", writers, planned);

      const image = `${(await engineOf("shop-0")).replace(/:[^:/]*$/, "")}:next`;
      await nameAgain(await engineOf("shop-0"), image);
      const began = Date.now();
      await upgrade("upgrade-next", image);
      await awaitSuccess("upgrade-next", 2 * WHOLE_MS);
      await wholeShop();
      expect(await Promise.all(all.map(engineOf))).toEqual(all.map(() => image));
      noteGap("upgrade of MySQL", writers, began);

      const before = await uids();
      const leader = leadershipOf(await wholeShop()).primary;
      const without = (await podOf("shop-0")).spec.initContainers?.[0]?.image ?? "";
      const broken = Date.now();
      await upgrade("upgrade-broken", without);
      const ended = await waitFor(
        "the upgrade to finish",
        { deadlineMs: 2 * WHOLE_MS, everyMs: 1_000 },
        async () => {
          const { status } = await readOperation("upgrade-broken");
          const isOver = status?.phase === "Failed" || status?.phase === "Succeeded";
          return isOver ? { value: status } : (status?.conditions?.[0]?.message ?? "not started");
        },
      );
      expect(ended.result).toMatch(
        /^shop-\d failed to start: .*\. Reverted spec\.version to 9\.7\.4 and spec\.image to .*:next\.$/,
      );
      await wholeShop();
      noteGap("upgrade to an image without mysqld", writers, broken);
      const after = await uids();
      expect(all.filter((name) => before.get(name) !== after.get(name))).toHaveLength(1);
      expect(leadershipOf(await wholeShop()).primary).toBe(leader);
      expect((await readCluster(SHOP))?.spec.image).toBe(image);

      await kubectl(["-n", NAMESPACE, "delete", "mysqloperation", "upgrade-next", "upgrade-broken"]);
    }),
  );
});
