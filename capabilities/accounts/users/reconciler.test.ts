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
  const accountRegistry = new ClusterAccountRegistry((cluster) => void changed.push(cluster));
  const harness = new ClusterTestHarness();
  harness.dependencies = { ...harness.dependencies, reconcilers: createTestReconcilers({ accountRegistry }) };
  await harness.createReadyCluster({ trustedNamespaces: ["east"] });
  addRemoteCluster(harness);
  accountRegistry.update("east/shop", { caBundle: "", host: "", port: 3306 });
  const runAs = async (phase: string) => {
    changed.length = 0;
    harness.agents.updateMember("shop-0", { site: { phase, epoch: 1 } });
    await harness.reconcile();
    return accountRegistry.get("retail/shop");
  };

  harness.applySpec({ ...harness.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
  const password = decodeSecretValue(harness.kube.find<Secret>("Secret retail/shop-system"), "repl-password");
  expect(password).not.toBe("");
  expect(await runAs("follows")).toMatchObject({
    source: "east/shop",
    leader: { name: "shop-0" },
    loginKey: deriveLoginKey(password),
  });
  expect(changed).toEqual(["retail/shop", "east/shop"]);
  expect(accountRegistry.isReplicated("east/shop", undefined)).toBe(true);

  expect((await runAs("writes"))?.source).toBeUndefined();
  expect(changed).toEqual(["retail/shop"]);

  await harness.kube.patch(buildRemoteClusterRef("east"), { spec: { trustedNamespaces: [] } });
  expect((await runAs("follows"))?.source).toBe("east/shop");
  expect(accountRegistry.isReplicated("east/shop", undefined)).toBe(false);
});
