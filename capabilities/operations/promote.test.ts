/** type promote: whole runs of the controller of the cluster that is to take the writes. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { SiteStatus } from "../../api/wire/site";
import { PlayedOperations } from "../../testkit/controller/playedOperations";
import { sample } from "../../testkit/controller/fakes";

const FOLLOWS: SiteStatus = { phase: "follows", epoch: 0, writer: "a", isCurrent: true, lagMs: 12 };

let w: PlayedOperations;

const east = (): MySQLCluster => w.kube.find<MySQLCluster>("MySQLCluster east/shop")!;
const site = (status: SiteStatus): void => {
  const leader = w.agents.members.get("shop-0")!;
  w.agents.members.set("shop-0", { ...leader, site: status });
};

beforeEach(async () => {
  w = new PlayedOperations();
  await w.ready();
  const { spec, metadata } = sample({ allowedNamespaces: ["retail"] }, { namespace: "east", uid: "east" });
  w.kube.put({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", metadata, spec } as MySQLCluster);
  w.change({ ...w.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
  site({ ...FOLLOWS, isCurrent: false, problem: "error 1062" });
  await w.run();
});

test("nothing is changed until it follows", async () => {
  w.ask("act", { type: "promote" });
  await w.run();
  expect(w.status("act").phase).toBe("Queued");
  expect(w.waits("act")).toMatch(/^Waits for it to follow east\/shop: /);
  expect(east().spec.replicaOf).toBeUndefined();
});

test("nor while it still takes writes, whatever its status said a moment ago", async () => {
  site(FOLLOWS);
  await w.run();
  expect(w.cluster().status?.replicaOf?.state).toBe("Following");
  site({ phase: "writes", epoch: 1 });
  w.ask("act", { type: "promote" });
  await w.run();
  expect(w.status("act").phase).toBe("Queued");
  expect(east().spec.replicaOf).toBeUndefined();
});

test("one whose replicaOf is gone waits for the writes, and is looked at again soon", async () => {
  site(FOLLOWS);
  await w.run();
  const { replicaOf: _, ...spec } = w.cluster().spec;
  w.change(spec);
  const { requeueAfterMs = Infinity } = (await w.run()) ?? {};
  expect(w.cluster().status?.replicaOf?.state).toBe("Waiting");
  expect(requeueAfterMs).toBeLessThanOrEqual(2_000);
  site({ phase: "writes", epoch: 1 });
  await w.run();
  expect(w.cluster().status?.replicaOf ?? null).toBeNull();
});

test("one that fails over before the writes have come still knows from where", async () => {
  site(FOLLOWS);
  await w.run();
  const { replicaOf: _, ...spec } = w.cluster().spec;
  w.change(spec);
  const leader = w.agents.members.get("shop-0")!;
  w.agents.members.delete("shop-0");
  await w.run();
  w.agents.members.set("shop-0", leader);
  await w.run();
  expect(w.cluster().status?.replicaOf).toMatchObject({ state: "Waiting", source: "east/shop" });
});

test("both specs change places; it says what the other's controller says, and ends when it takes writes", async () => {
  site(FOLLOWS);
  await w.run();
  w.ask("act", { type: "promote" });
  await w.run();
  expect(east().spec.replicaOf).toEqual({ cluster: "shop", namespace: "retail" });
  expect(w.cluster().spec.replicaOf ?? null).toBeNull();
  const message = "retail/shop lacks 40 transactions.";
  w.kube.put({ ...east(), status: { replicaOf: { state: "Writing", message } } } as MySQLCluster);
  await w.run();
  expect(w.waits("act")).toBe(
    "Waits for east/shop to give the writes away. retail/shop lacks 40 transactions.",
  );
  site({ phase: "writes", epoch: 1, writer: "b" });
  await w.run();
  expect(w.status("act")).toMatchObject({
    phase: "Succeeded",
    result: "retail/shop takes writes, and east/shop follows it.",
  });
});
