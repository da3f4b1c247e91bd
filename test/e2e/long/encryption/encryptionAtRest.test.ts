/** Tests encryption at rest across a pod restart and a master key rotation. */
import { expect } from "vitest";
import { applyManifests, kubectl } from "../../../../sandbox/kube";
import { API_VERSION } from "../../../../api/kinds/names";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../kit/cluster/create";
import { waitForHealthyCluster, readInstancePods, type ClusterRef } from "../../../kit/cluster/read";
import { countTableRows, queryPrimary } from "../../support/backups";
import { readPrimaryStatus } from "../../support/members";
import { waitForOperationSuccess } from "../../support/operations";
import { E2E_NAMESPACE, clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const VAULT: ClusterRef = { namespace: E2E_NAMESPACE, name: "vault" };
const TEXT = "known-text-0123456789";
const LONG_MS = 2 * HEALTHY_TIMEOUT_MS;

async function findPlaintextFiles(): Promise<string> {
  const pods = await readInstancePods(VAULT);
  const search = ["sh", "-c", `grep -rl ${TEXT} /data || true`];
  const found = pods.map(({ name }) =>
    kubectl(["-n", E2E_NAMESPACE, "exec", name, "-c", "mysql", "--", ...search], { timeoutMs: 60_000 }),
  );
  return (await Promise.all(found)).join("");
}

clusterTest(
  "an encrypted cluster survives a pod restart and key rotation, with no plaintext on its volumes",
  async () => {
    await ensureNamespace(E2E_NAMESPACE);
    const secret = {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "vault-keyring", namespace: E2E_NAMESPACE },
    };
    await applyManifests([{ ...secret, stringData: { key: "a key that nobody guesses\n" } }]);
    const spec = { encryption: { keyring: { secretName: "vault-keyring" } } };
    await applyCluster(VAULT, { ...spec, deletion: { volumes: "delete" } });
    await waitForHealthyCluster(VAULT, { deadlineMs: LONG_MS });
    await queryPrimary(VAULT, "CREATE TABLE notes (id INT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(60))");
    await queryPrimary(VAULT, `INSERT INTO notes (note) VALUES ('${TEXT}'), ('${TEXT}')`);
    expect(await findPlaintextFiles()).toBe("");
    const { name } = await readPrimaryStatus(VAULT);
    await kubectl(["-n", E2E_NAMESPACE, "delete", "pod", `${name}-0`], { timeoutMs: 90_000 });
    await waitForHealthyCluster(VAULT, { deadlineMs: LONG_MS });
    const operation = { cluster: "vault", type: "rotate", rotate: { what: "keyring" } };
    const metadata = { name: "new-keys", namespace: E2E_NAMESPACE };
    await applyManifests([{ apiVersion: API_VERSION, kind: "MySQLOperation", metadata, spec: operation }]);
    const { status } = await waitForOperationSuccess("new-keys", LONG_MS);
    expect(status?.result).toBe("Rotated the master keys on vault-0, vault-1, vault-2.");
    expect(await countTableRows(VAULT, "notes")).toBe(2);
    expect(await findPlaintextFiles()).toBe("");
    await deleteCluster(VAULT);
  },
  VAULT,
);
