/** Adds and removes voters with `kubectl scale` under load, including an immediately reverted scale-in. */
import { afterAll, describe, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { awaitHealthy, kube, readEvents, type ClusterRef } from "../../../testkit/cluster/read";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import type { KubeObject } from "../../../kube/objects";
import { claimsOf } from "../leftovers";
import { awaitMembers, instancesOf, scale, switchTo } from "../members";
import { NAMESPACE, SHOP, scenario, underWriters, WHOLE_MS, wholeShop, writingTo } from "../shop";
import { noteGap } from "../silence";

const all = (count: number) => ({ members: instancesOf(SHOP, count) });

describe("scaling under load", () => {
  scenario(
    "going from 3 to 5 instances and back loses no row, retains the volumes and lets a removed instance rejoin",
    () =>
      underWriters({}, async (writers) => {
        const first = leadershipOf(await wholeShop()).primary;
        const second = instancesOf(SHOP, 3).find((name) => name !== first) ?? "";
        await switchTo(SHOP, second);
        const out = Date.now();
        await scale(SHOP, 5);
        await awaitMembers(SHOP, all(5));
        await awaitHealthy(SHOP, { deadlineMs: WHOLE_MS, instances: 5 });
        noteGap("scale 3 -> 5", writers, out);
        const back = Date.now();
        await scale(SHOP, 3);
        await awaitMembers(SHOP, all(3));
        await wholeShop();
        noteGap("scale 5 -> 3", writers, back);
        const removed = (await readEvents(SHOP, back - 1_000)).filter(
          ({ reason, message }) => reason === "MemberRemoved" && message.startsWith("Removed "),
        );
        expect(removed.map(({ message }) => message.split(" ")[1]).sort()).toEqual(["shop-3", "shop-4"]);
        expect(await claimsOf(SHOP)).toContain("persistentvolumeclaim/data-shop-3-0");
        // Switch to a member that was primary before the scaling: it must not wait for anything from the
        // removed members. On two cores, scaling may have cost `second` its lease (docs/benchmarks.md). In
        // that case `first` is already the primary, and `second` serves equally well as the target.
        const { primary } = leadershipOf(await wholeShop());
        const again = Date.now();
        await switchTo(SHOP, primary === first ? second : first);
        await wholeShop();
        noteGap("switchover after scaling in", writers, again);
        await scale(SHOP, 4);
        await awaitMembers(SHOP, all(4));
        await scale(SHOP, 3);
        await awaitMembers(SHOP, all(3));
      }),
  );
});

describe("reverting a scale-in while its pod and volume are being deleted", () => {
  const PAIR: ClusterRef = { namespace: NAMESPACE, name: "pair" };
  const two = { members: instancesOf(PAIR, 2) };
  afterAll(() => deleteCluster(PAIR), 150_000);

  scenario(
    "does not cost the remaining instance its quorum",
    async () => {
      await applyCluster(PAIR, { instances: 2, storage: { scaleIn: "delete" } });
      await awaitMembers(PAIR, two);
      await writingTo({ ref: PAIR, copies: 2 }, async (writers) => {
        const at = Date.now();
        await scale(PAIR, 1);
        await waitFor("the volume to be deleted", { deadlineMs: WHOLE_MS, everyMs: 50 }, async () => {
          const claim = await kube().get<KubeObject>({
            apiVersion: "v1",
            kind: "PersistentVolumeClaim",
            namespace: NAMESPACE,
            name: names.dataVolume("pair-1"),
          });
          const isGoing = claim === undefined || claim.metadata.deletionTimestamp !== undefined;
          return isGoing ? { value: undefined } : "the claim has no deletionTimestamp";
        });
        await scale(PAIR, 2);
        await awaitMembers(PAIR, two);
        noteGap("scale 2 -> 1 -> 2 at once", writers, at);
      });
    },
    PAIR,
  );
});
