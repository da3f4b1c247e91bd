/** Tests what the reconcile of retail/shop tells the account controller about the cluster's role. */
import { expect, test } from "vitest";
import { deriveLoginKey } from "../../../api/mysql/linkAccount";
import type { Secret } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { createTestReconcilers } from "../../../test/kit/controller/reconcilers";
import { addRemoteCluster, buildRemoteClusterRef } from "../../../test/kit/controller/remoteSites";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { ClusterAccountRegistry } from "./reconciler";

test("accounts are reconciled on each change of the site's role, and shared only with the source's consent", async () => {
  const changed: string[] = [];
  const places = new ClusterAccountRegistry((cluster) => void changed.push(cluster));
  const w = new ClusterTestHarness();
  w.ports = { ...w.ports, reconcilers: createTestReconcilers({ places }) };
  await w.createReadyCluster({ trustedNamespaces: ["east"] });
  addRemoteCluster(w);
  places.update("east/shop", { authority: "", host: "", port: 3306 });
  const runAs = async (phase: string) => {
    changed.length = 0;
    w.agents.members.set("shop-0", { ...w.agents.members.get("shop-0")!, site: { phase, epoch: 1 } });
    await w.run();
    return places.get("retail/shop");
  };

  w.applySpec({ ...w.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
  const password = decodeSecretValue(w.kube.find<Secret>("Secret retail/shop-system"), "repl-password");
  expect(password).not.toBe("");
  expect(await runAs("follows")).toMatchObject({
    source: "east/shop",
    leader: { name: "shop-0" },
    loginKey: deriveLoginKey(password),
  });
  expect(changed).toEqual(["retail/shop", "east/shop"]);
  expect(places.hasReplicaCluster("east/shop")).toBe(true);

  expect((await runAs("writes"))?.source).toBeUndefined();
  expect(changed).toEqual(["retail/shop"]);

  await w.kube.patch(buildRemoteClusterRef("east"), { spec: { trustedNamespaces: [] } });
  expect((await runAs("follows"))?.source).toBe("east/shop");
  expect(places.hasReplicaCluster("east/shop")).toBe(false);
});
