/** Tests encryption at rest across a pod restart and a master key rotation. */
import { expect } from "vitest";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { API_VERSION } from "../../../api/kinds/names";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, readPods, type ClusterRef } from "../../../testkit/cluster/read";
import { countOf, query } from "../backups";
import { leaderOf } from "../members";
import { awaitSuccess } from "../operations";
import { NAMESPACE, scenario, WHOLE_MS } from "../shop";

const VAULT: ClusterRef = { namespace: NAMESPACE, name: "vault" };
const TEXT = "known-text-0123456789";
const LONG_MS = 2 * WHOLE_MS;

async function readable(): Promise<string> {
  const pods = await readPods(VAULT);
  const search = ["sh", "-c", `grep -rl ${TEXT} /data || true`];
  const found = pods.map(({ name }) =>
    kubectl(["-n", NAMESPACE, "exec", name, "-c", "mysql", "--", ...search], { timeoutMs: 60_000 }),
  );
  return (await Promise.all(found)).join("");
}

scenario(
  "an encrypted cluster survives a pod restart and key rotation, with no plaintext on its volumes",
  async () => {
    await ensureNamespace(NAMESPACE);
    const secret = {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "vault-keyring", namespace: NAMESPACE },
    };
    await applyManifests([{ ...secret, stringData: { key: "a key that nobody guesses\n" } }]);
    const spec = { encryption: { keyring: { secretName: "vault-keyring" } } };
    await applyCluster(VAULT, { ...spec, deletion: { volumes: "delete" } });
    await awaitHealthy(VAULT, { deadlineMs: LONG_MS });
    await query(VAULT, "CREATE TABLE notes (id INT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(60))");
    await query(VAULT, `INSERT INTO notes (note) VALUES ('${TEXT}'), ('${TEXT}')`);
    expect(await readable()).toBe("");
    const { name } = await leaderOf(VAULT);
    await kubectl(["-n", NAMESPACE, "delete", "pod", `${name}-0`], { timeoutMs: 90_000 });
    await awaitHealthy(VAULT, { deadlineMs: LONG_MS });
    const operation = { cluster: "vault", type: "rotate", rotate: { what: "keyring" } };
    const metadata = { name: "new-keys", namespace: NAMESPACE };
    await applyManifests([{ apiVersion: API_VERSION, kind: "MySQLOperation", metadata, spec: operation }]);
    const { status } = await awaitSuccess("new-keys", LONG_MS);
    expect(status?.result).toBe("Rotated the master keys on vault-0, vault-1, vault-2.");
    expect(await countOf(VAULT, "notes")).toBe(2);
    expect(await readable()).toBe("");
    await deleteCluster(VAULT);
  },
  VAULT,
);
