/** Voters come and go under load, by `kubectl scale`, also when it is taken back at once. */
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

describe("scaling under writers", () => {
  scenario(
    "3 -> 5 -> 3: nobody's row is lost, the volumes stay, and one that comes back is taken in again",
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
          ({ reason, message }) => reason === "MemberRemoved" && message.includes("is removed"),
        );
        expect(removed.map(({ message }) => message.split(" ")[0]).sort()).toEqual(["shop-3", "shop-4"]);
        expect(await claimsOf(SHOP)).toContain("persistentvolumeclaim/data-shop-3-0");
        // It led before those two came and went: it must not wait for what it never had from them. On two
        // cores scaling may have cost the second its lease (docs/benchmarks.md): then the first leads already,
        // and the second led before, too.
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

describe("a scale-in that takes the volume, taken back while the pod is still going", () => {
  const PAIR: ClusterRef = { namespace: NAMESPACE, name: "pair" };
  const two = { members: instancesOf(PAIR, 2) };
  afterAll(() => deleteCluster(PAIR), 150_000);

  scenario(
    "does not cost a cluster of one its majority",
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
          return isGoing ? { value: undefined } : "nobody has asked for it";
        });
        await scale(PAIR, 2);
        await awaitMembers(PAIR, two);
        noteGap("scale 2 -> 1 -> 2 at once", writers, at);
      });
    },
    PAIR,
  );
});
