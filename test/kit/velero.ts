/** Runs a Velero server for the sandbox, with an S3 server on loopback and CSI snapshots for volumes. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { getSandboxPaths } from "../../sandbox/config";
import { applyManifests, kubectl } from "../../sandbox/kube";
import { runHostCommand } from "../../scripts/lib/run";
import { startBackgroundProcess } from "./apiserver/backgroundProcess";
import { ensureNamespace } from "./cluster/create";
import {
  DISABLE_CLOUD_METADATA_ENV,
  startS3Server,
  TEST_BUCKET_NAME,
  TEST_STORE_CREDENTIALS,
} from "./stores/servers";

/** The paths of the `velero` binary and of its plugin for AWS, which neither Debian nor conda-forge has. */
const { VELERO = "", VELERO_AWS_PLUGIN = "" } = process.env;
export const IS_VELERO_AVAILABLE = VELERO !== "" && VELERO_AWS_PLUGIN !== "";

const NAMESPACE = "velero";

/** The server runs on the host, but reads its own Deployment during every restore. */
const DEPLOYMENT = {
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "velero", namespace: NAMESPACE },
  spec: {
    replicas: 0,
    selector: { matchLabels: { component: "velero" } },
    template: {
      metadata: { labels: { component: "velero" } },
      spec: { containers: [{ name: "velero", image: "velero" }] },
    },
  },
};

/** Starts Velero, and links its command into `directory`. Returns a function that removes it. */
export async function startVelero(directory: string): Promise<() => Promise<void>> {
  const plugins = join(directory, "plugins");
  mkdirSync(plugins, { recursive: true });
  symlinkSync(VELERO, join(directory, "velero"));
  symlinkSync(VELERO_AWS_PLUGIN, join(plugins, "aws"));
  const { id, key } = TEST_STORE_CREDENTIALS;
  const credentials = join(directory, "aws-credentials");
  writeFileSync(credentials, `[default]\naws_access_key_id=${id}\naws_secret_access_key=${key}\n`);
  const env = {
    ...DISABLE_CLOUD_METADATA_ENV,
    AWS_SHARED_CREDENTIALS_FILE: credentials,
    HOME: directory,
    KUBECONFIG: getSandboxPaths().kubeconfig,
    TMPDIR: directory,
  };
  const s3 = await startS3Server(directory);
  await runHostCommand(VELERO, ["install", "--crds-only"], { env, timeoutMs: 180_000 });
  await ensureNamespace(NAMESPACE);
  await applyManifests([DEPLOYMENT, buildStorageLocation(s3.port)]);
  const server = startBackgroundProcess({
    name: "velero",
    directory,
    command: [
      VELERO,
      "server",
      "--features=EnableCSI",
      `--plugin-dir=${plugins}`,
      "--metrics-address=127.0.0.1:0",
      "--profiler-address=",
    ],
    env,
  });
  const isAvailable = "--for=jsonpath={.status.phase}=Available";
  await kubectl(["-n", NAMESPACE, "wait", "backupstoragelocation/default", isAvailable, "--timeout=2m"], {
    timeoutMs: 130_000,
  });
  return async () => {
    // Only the running server removes the finalizers of its restores.
    await kubectl(["delete", "namespace", NAMESPACE], { timeoutMs: 180_000 });
    await Promise.all([server.stop(), s3.child.stop()]);
    await kubectl(["delete", "customresourcedefinitions", "-l", "component=velero"], { timeoutMs: 120_000 });
  };
}

const buildStorageLocation = (port: number) => ({
  apiVersion: "velero.io/v1",
  kind: "BackupStorageLocation",
  metadata: { name: "default", namespace: NAMESPACE },
  spec: {
    provider: "aws",
    default: true,
    objectStorage: { bucket: TEST_BUCKET_NAME },
    config: { region: "us-east-1", s3Url: `http://127.0.0.1:${port}`, s3ForcePathStyle: "true" },
  },
});
