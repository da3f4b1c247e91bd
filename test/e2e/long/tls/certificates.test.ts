/** Tests a user-provided server certificate and a rotation of the members' CA, with failovers under load. */
import { expect } from "vitest";
import { API_VERSION, resourceNames } from "../../../../api/kinds/names";
import { killPodProcess } from "../../../../sandbox/faults";
import { applyManifests } from "../../../../sandbox/kube";
import { createTestCa } from "../../../kit/certificates";
import { readApplicationCredentials } from "../../../kit/clients/access";
import { readSecret } from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import { queryPrimary } from "../../support/backups";
import { readPrimaryStatus, patchClusterSpec } from "../../support/members";
import { waitForOperationSuccess } from "../../support/operations";
import {
  readSharedClusterView,
  E2E_NAMESPACE,
  getNamespacedPodName,
  clusterTest,
  SHOP_CLUSTER,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  waitForClusterRecovery,
} from "../../support/sharedCluster";

/** Covers a rolling restart and the five minutes that clients get to pick up a new CA. */
const CA_ROTATION_TIMEOUT_MS = 600_000;
const SECRET = "shop-certificate";
const LIGHT_LOAD = { pauseMs: 50, writers: 4 };

async function failOver(): Promise<void> {
  const before = await readSharedClusterView();
  await killPodProcess(getNamespacedPodName((await readPrimaryStatus(SHOP_CLUSTER)).name), "mysqld");
  await waitForClusterRecovery(before, { allowSameTerm: false });
}

/** Identifies the certificate by expiry: the test's expires tomorrow, the operator's much later. */
async function waitForServedCertificate(issuer: "company" | "cluster"): Promise<void> {
  await waitFor(
    `the ${issuer}'s certificate`,
    { deadlineMs: CA_ROTATION_TIMEOUT_MS, intervalMs: 2_000 },
    async () => {
      const [row] = await queryPrimary(SHOP_CLUSTER, "SHOW SESSION STATUS LIKE 'Ssl_server_not_after'");
      const end = String(row?.["Value"]);
      const isCompanyCertificate = Date.parse(end) < Date.now() + 2 * 86_400_000;
      return isCompanyCertificate === (issuer === "company")
        ? { value: end }
        : `the served certificate expires on ${end}`;
    },
  );
}

clusterTest("MySQL serves a user-provided certificate and fails over without data loss", async () => {
  const company = await createTestCa("Example Corp");
  const leaf = await company.issue([
    `${resourceNames.primaryService(SHOP_CLUSTER.name)}.${E2E_NAMESPACE}.svc.cluster.local`,
  ]);
  const metadata = { name: SECRET, namespace: E2E_NAMESPACE };
  const stringData = { "tls.crt": leaf.certificate, "tls.key": leaf.key, "ca.crt": company.certificate };
  await runUnderWriteLoad(LIGHT_LOAD, async () => {
    await applyManifests([{ apiVersion: "v1", kind: "Secret", metadata, stringData }]);
    await patchClusterSpec(SHOP_CLUSTER, { tls: { secretName: SECRET } });
    await waitFor(
      "the company's CA for clients",
      { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 1_000 },
      async () => {
        const { ca } = await readApplicationCredentials(SHOP_CLUSTER);
        return ca.includes(company.certificate.trim()) ? { value: ca } : "not in shop-app";
      },
    );
  });
  // These new writers read the updated ca.crt.
  await runUnderWriteLoad(LIGHT_LOAD, async () => {
    await waitForServedCertificate("company");
    await failOver();
  });
});

clusterTest("the members' CA is rotated under load, and a failover afterwards loses no data", async () => {
  const readCa = async (): Promise<string> =>
    (await readSecret(E2E_NAMESPACE, resourceNames.caSecret(SHOP_CLUSTER.name)))["ca.crt"] ?? "";
  const before = await readCa();
  await runUnderWriteLoad(LIGHT_LOAD, async () => {
    const metadata = { name: "new-ca", namespace: E2E_NAMESPACE };
    const spec = { cluster: SHOP_CLUSTER.name, type: "rotate", rotate: { what: "ca" } };
    await applyManifests([{ apiVersion: API_VERSION, kind: "MySQLOperation", metadata, spec }]);
    await waitForOperationSuccess("new-ca", CA_ROTATION_TIMEOUT_MS);
    await failOver();
  });
  expect(await readCa()).not.toBe(before);
});

clusterTest("MySQL returns to the operator-managed certificate when tls.secretName is removed", async () => {
  await patchClusterSpec(SHOP_CLUSTER, { tls: { secretName: null } });
  await waitForServedCertificate("cluster");
  await runUnderWriteLoad(LIGHT_LOAD, failOver);
});
