/** Tests commits that must reach two zones, and a pool that is scaled through its MySQLReadPool. */
import { afterAll, describe, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { readCluster, readPods } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { nodeDown, nodeUp } from "../../../sandbox/faults";
import { awaitMembers, instancesOf, leaderOf, patchSpec, switchTo } from "../members";
import { lookAt, NAMESPACE, SHOP, scenario, underWriters, WHOLE_MS, wholeShop } from "../shop";
import { noteGap } from "../silence";

const VOTERS = instancesOf(SHOP, 3);

/** Labels the pods with their zones, as Kubernetes 1.35 and later do automatically. */
async function placeIn(zones: Readonly<Record<string, string>>): Promise<void> {
  for (const [instance, zone] of Object.entries(zones))
    await kubectl([
      ...["-n", NAMESPACE, "label", "pod", names.pod(instance), "--overwrite"],
      `topology.kubernetes.io/zone=${zone}`,
    ]);
}

const keeps = (is: string): Promise<void> =>
  waitFor(`the primary to report secondZone as ${is}`, { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
    const { secondZone } = await leaderOf(SHOP);
    return secondZone?.is === is ? { value: undefined } : `secondZone is ${JSON.stringify(secondZone)}`;
  });

async function withoutPool(): Promise<void> {
  await kubectl(["-n", NAMESPACE, "delete", "mysqlreadpool", "shop-reports", "--ignore-not-found"]);
  await patchSpec(SHOP, { readReplicas: null });
}

const sizeOfPool = async () => (await readCluster(SHOP))?.spec.readReplicas?.[0]?.instances ?? 1;

describe("zones and pools under load", () => {
  afterAll(async () => {
    await withoutPool();
    await patchSpec(SHOP, { failover: { zones: null } });
    await wholeShop();
  }, 2 * WHOLE_MS);

  scenario(
    "with zones: preferred, commits reach two zones, and writes continue while the second zone is down",
    () =>
      underWriters({ writers: 8 }, async (writers) => {
        const { primary = "" } = leadershipOf(await wholeShop());
        const [near = "", far = ""] = VOTERS.filter((name) => name !== primary);
        const planned = Date.now();
        await switchTo(SHOP, near);
        await wholeShop();
        noteGap("baseline switchover for zones", writers, planned);

        const asked = Date.now();
        await placeIn({ [primary]: "a", [near]: "a", [far]: "b" });
        await patchSpec(SHOP, { failover: { zones: "preferred" } });
        await keeps("kept");
        noteGap("two-zone commits enabled", writers, asked);

        const lost = Date.now();
        const node = (await readPods(SHOP)).find(({ instance }) => instance === far)?.node ?? "";
        await nodeDown(node);
        try {
          await keeps("suspended");
          const { status } = (await readCluster(SHOP)) ?? {};
          expect(status?.primary).toBe(near);
        } finally {
          await nodeUp(node);
        }
        await lookAt();
        await placeIn({ [far]: "b" }).catch(() => undefined);
        await keeps("kept");
        noteGap("second zone down (preferred)", writers, lost);
      }),
  );

  scenario("kubectl scale on a MySQLReadPool resizes its pool", () =>
    underWriters({ writers: 8 }, async (writers) => {
      const at = Date.now();
      await patchSpec(SHOP, { readReplicas: [{ name: "reports" }] });
      const metadata = { name: "shop-reports", namespace: NAMESPACE };
      const spec = { cluster: SHOP.name, pool: "reports" };
      await applyManifests([{ apiVersion: "porpoise.dev/v1", kind: "MySQLReadPool", metadata, spec }]);
      await kubectl(["-n", NAMESPACE, "scale", "mysqlreadpool", "shop-reports", "--replicas=2"]);
      const pool = [0, 1].map((n) => names.poolInstance(SHOP.name, "reports", n));
      await awaitMembers(SHOP, { members: [...VOTERS, ...pool], voters: VOTERS }, 2 * WHOLE_MS);
      expect(await sizeOfPool()).toBe(2);
      noteGap("pool scaled out", writers, at);
      await withoutPool();
      await awaitMembers(SHOP, { members: VOTERS }, 2 * WHOLE_MS);
    }),
  );
});
