/** Runs conda-forge's build of Vault in the sandbox, with its data in memory. */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { installCondaPackages } from "../../sandbox/conda";
import { loadImageArchive } from "../../sandbox/images";
import { applyManifests, getPodIp, kubectl } from "../../sandbox/kube";
import { packImageLayer, writeOciArchive, writeOciLayout } from "../../scripts/images/oci";
import { getBuildCacheDir } from "../../scripts/lib/directories";
import { waitFor } from "./waits";

const VERSION = "2.0.1";
export const VAULT_IMAGE = `porpoise.test/vault:${VERSION}`;
const CONFIG = `
disable_mlock = true
storage "inmem" {}
listener "tcp" {
  address     = "0.0.0.0:8200"
  tls_disable = true
}`;

export interface SandboxVault {
  readonly address: string;
  /** Shell commands after which `vault` is logged in to this server as root. */
  readonly shellSetup: string;
  seal(): Promise<unknown>;
  unseal(): Promise<unknown>;
  /** Deletes what the deletion of the namespace would leave. */
  cleanUp(): Promise<unknown>;
}

/** The program needs no library, but is position-independent. */
const LOADER = "lib64/ld-linux-x86-64.so.2";

/** Returns the directory of the program on the host. */
async function loadVaultImage(): Promise<string> {
  const prefix = join(getBuildCacheDir(), `vault-${VERSION}`);
  if (!existsSync(prefix)) await installCondaPackages(prefix, [`vault=${VERSION}`]);
  const folder = mkdtempSync(join(tmpdir(), "porpoise-image-"));
  try {
    for (const name of ["bin", "lib64"]) mkdirSync(join(folder, "root", name), { recursive: true });
    copyFileSync(`/${LOADER}`, join(folder, "root", LOADER));
    copyFileSync(join(prefix, "bin/vault"), join(folder, "root/bin/vault"));
    const layer = await packImageLayer(join(folder, "root"), join(folder, "layer.tar"));
    const config = { name: VAULT_IMAGE, user: "100:100", entrypoint: ["/bin/vault"], env: ["PATH=/bin"] };
    const layout = await writeOciLayout(join(folder, "oci"), config, { layers: [layer] });
    await loadImageArchive(await writeOciArchive(layout, join(folder, "image.tar")));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return join(prefix, "bin");
}

function buildManifests(namespace: string): object[] {
  const metadata = { name: "vault", namespace };
  const container = {
    name: "vault",
    image: VAULT_IMAGE,
    args: ["server", "-config=/config/vault.hcl"],
    volumeMounts: [{ name: "config", mountPath: "/config" }],
  };
  const volumes = [{ name: "config", configMap: { name: "vault" } }];
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRoleBinding",
      metadata: { name: `${namespace}-vault` },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "system:auth-delegator" },
      subjects: [{ kind: "ServiceAccount", ...metadata }],
    },
    { apiVersion: "v1", kind: "ConfigMap", metadata, data: { "vault.hcl": CONFIG } },
    {
      apiVersion: "v1",
      kind: "Pod",
      metadata,
      spec: { serviceAccountName: "vault", containers: [container], volumes },
    },
  ];
}

/** Starts an unsealed server with the Kubernetes auth method and a KV secrets engine at `secret/`. */
export async function startVault(namespace: string): Promise<SandboxVault> {
  const bin = await loadVaultImage();
  await applyManifests(buildManifests(namespace));
  await kubectl(["-n", namespace, "wait", "pod/vault", "--for=condition=Ready", "--timeout=180s"], {
    timeoutMs: 200_000,
  });
  const address = `http://${await getPodIp(`${namespace}/vault`)}:8200`;
  const post = async (path: string, body: object, token = ""): Promise<string> => {
    const response = await fetch(`${address}/v1/${path}`, {
      method: "POST",
      headers: { "X-Vault-Token": token },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(60_000),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`Vault answered ${path} with ${response.status}: ${text}`);
    return text;
  };
  const initialised = await waitFor(
    "Vault to listen",
    { deadlineMs: 120_000, intervalMs: 1_000 },
    async () => ({ value: await post("sys/init", { secret_shares: 1, secret_threshold: 1 }) }),
  );
  const { keys, root_token: token } = JSON.parse(initialised) as { keys: string[]; root_token: string };
  const unseal = () => post("sys/unseal", { key: keys[0] });
  await unseal();
  await post("sys/mounts/secret", { type: "kv", options: { version: "2" } }, token);
  await post("sys/auth/kubernetes", { type: "kubernetes" }, token);
  await post("auth/kubernetes/config", { kubernetes_host: "https://kubernetes.default.svc" }, token);
  return {
    address,
    shellSetup: `export PATH=${bin}:$PATH VAULT_ADDR=${address} VAULT_TOKEN=${token}`,
    seal: () => post("sys/seal", {}, token),
    unseal,
    cleanUp: () => kubectl(["delete", "clusterrolebinding", `${namespace}-vault`, "--ignore-not-found"]),
  };
}
