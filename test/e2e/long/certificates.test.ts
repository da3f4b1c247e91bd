/** Tests a user-provided server certificate and a rotation of the members' CA, with failovers under load. */
import { expect } from "vitest";
import { API_VERSION, names } from "../../../api/kinds/names";
import { killInPod } from "../../../sandbox/faults";
import { applyManifests } from "../../../sandbox/kube";
import { testAuthority } from "../../../testkit/certificates";
import { appAccess } from "../../../testkit/clients/access";
import { readSecret } from "../../../testkit/cluster/read";
import { waitFor } from "../../../testkit/waits";
import { query } from "../backups";
import { leaderOf, patchSpec } from "../members";
import { awaitSuccess } from "../operations";
import { lookAt, NAMESPACE, podOf, scenario, SHOP, underWriters, WHOLE_MS, wholeAgain } from "../shop";

/** Covers a rolling restart and the five minutes that clients get to pick up a new CA. */
const LONG_MS = 600_000;
const SECRET = "shop-certificate";
const SLOWLY = { pauseMs: 50, writers: 4 };

async function failOver(): Promise<void> {
  const before = await lookAt();
  await killInPod(podOf((await leaderOf(SHOP)).name), "mysqld");
  await wholeAgain(before, { sameTerm: false });
}

/** Identifies the certificate by expiry: the test's expires tomorrow, the operator's much later. */
async function awaitShown(whose: "company" | "cluster"): Promise<void> {
  await waitFor(`the ${whose}'s certificate`, { deadlineMs: LONG_MS, everyMs: 2_000 }, async () => {
    const [row] = await query(SHOP, "SHOW SESSION STATUS LIKE 'Ssl_server_not_after'");
    const end = String(row?.["Value"]);
    const isCompanys = Date.parse(end) < Date.now() + 2 * 86_400_000;
    return isCompanys === (whose === "company") ? { value: end } : `the served certificate expires on ${end}`;
  });
}

scenario("MySQL serves a user-provided certificate and fails over without data loss", async () => {
  const company = await testAuthority("Example Corp");
  const leaf = await company.issue([`${names.primaryService(SHOP.name)}.${NAMESPACE}.svc.cluster.local`]);
  const metadata = { name: SECRET, namespace: NAMESPACE };
  const stringData = {
    "tls.crt": leaf.certificate,
    "tls.key": leaf.key,
    "ca.crt": company.certificate,
  };
  await underWriters(SLOWLY, async () => {
    await applyManifests([{ apiVersion: "v1", kind: "Secret", metadata, stringData }]);
    await patchSpec(SHOP, { tls: { secretName: SECRET } });
    await waitFor("the company's CA for clients", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
      const { ca } = await appAccess(SHOP);
      return ca.includes(company.certificate.trim()) ? { value: ca } : "not in shop-app";
    });
  });
  // These new writers read the updated ca.crt.
  await underWriters(SLOWLY, async () => {
    await awaitShown("company");
    await failOver();
  });
});

scenario("the members' CA is rotated under load, and a failover afterwards loses no data", async () => {
  const caOf = async (): Promise<string> =>
    (await readSecret(NAMESPACE, names.caSecret(SHOP.name)))["ca.crt"] ?? "";
  const before = await caOf();
  await underWriters(SLOWLY, async () => {
    const metadata = { name: "new-ca", namespace: NAMESPACE };
    const spec = { cluster: SHOP.name, type: "rotate", rotate: { what: "ca" } };
    await applyManifests([{ apiVersion: API_VERSION, kind: "MySQLOperation", metadata, spec }]);
    await awaitSuccess("new-ca", LONG_MS);
    await failOver();
  });
  expect(await caOf()).not.toBe(before);
});

scenario("MySQL returns to the operator-managed certificate when tls.secretName is removed", async () => {
  await patchSpec(SHOP, { tls: { secretName: null } });
  await awaitShown("cluster");
  await underWriters(SLOWLY, failOver);
});
