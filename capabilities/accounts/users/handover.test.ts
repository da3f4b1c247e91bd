/** Tests which namespaces may inherit the accounts and databases in restored data. */
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";

test.each<[string, MySQLClusterSpec, object | undefined]>([
  [
    "a namespace that is no longer allowed keeps what it still declares",
    {},
    { to: ["retail"], notFrom: ["retail", "team"] },
  ],
  [
    "allowed namespaces neither inherit nor lose anything",
    { allowedNamespaces: ["team", "idle"] },
    { to: ["retail"], notFrom: ["idle", "retail", "team"] },
  ],
  [
    "a trusted namespace inherits",
    { trustedNamespaces: ["team"] },
    { to: ["retail", "team"], notFrom: ["retail", "team"] },
  ],
  ["nothing is handed over if every namespace is a tenant", { allowedNamespaces: ["*"] }, undefined],
  [
    "a restored cluster hands over although it allows every namespace",
    { allowedNamespaces: ["*"], bootstrap: { restore: { backup: "nightly" } } },
    { to: ["retail"], notFrom: ["retail", "team"] },
  ],
])("%s", async (_title, spec, handover) => {
  const harness = new AccountsTestHarness();
  harness.kube.put(buildSampleCluster(spec, { annotations: { "porpoise.dev/initialised": "true" } }));
  harness.applyUser("api");
  harness.applyUser("reports", { clusterNamespace: "retail" }, { namespace: "team" });
  await harness.reconcile();
  expect(harness.agents.desiredAccounts!.handover).toEqual(handover);
});
