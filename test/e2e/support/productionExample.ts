/** Scales examples/production.yaml down to the sandbox, and provides its StorageClass and S3 bucket. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildGoTestTool } from "../../../sandbox/binaries";
import { SANDBOX_NETWORK } from "../../../sandbox/config";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../sandbox/csi";
import { applyManifests } from "../../../sandbox/kube";
import { LOCAL_IMAGE_NAMES } from "../../../scripts/images/names";
import { findFreePorts, startBackgroundProcess } from "../../kit/apiserver/backgroundProcess";
import { ensureNamespace } from "../../kit/cluster/create";
import { PRODUCTION_EXAMPLE_TEXT } from "../../samples/productionExample";

const KEYS = { AWS_ACCESS_KEY_ID: "porpoise-e2e", AWS_SECRET_ACCESS_KEY: "a-secret-of-this-test" };

export interface ProductionSandbox {
  /** The adapted example, which has not been applied yet. */
  readonly manifest: string;
  readonly bucketDirectory: string;
  readonly storePid: number;
  /** Stops the S3 server and deletes its data. */
  close(): Promise<void>;
}

export function replaceOnce(text: string, from: string, to: string): string {
  if (!text.includes(from)) throw new Error(`the production example does not contain ${from}`);
  return text.replace(from, to);
}

/** Also creates the namespace and the store's Secret. */
export async function prepareProductionExample(
  namespace: string,
  volumeSize: string,
): Promise<ProductionSandbox> {
  await startCsiDriver();
  await ensureNamespace(namespace);
  const metadata = { name: "shop-backups", namespace };
  await applyManifests([{ apiVersion: "v1", kind: "Secret", metadata, stringData: KEYS }]);
  const address = `${SANDBOX_NETWORK.host}:${(await findFreePorts(1))[0]}`;
  const manifest = Object.entries({
    'cpu: "4", memory: 16Gi': "cpu: 100m, memory: 1Gi",
    "limits: { memory: 16Gi }": "limits: { memory: 1Gi }",
    "size: 200Gi": `size: ${volumeSize}\n    storageClass: ${CSI_STORAGE_CLASSES.growing}`,
    [/image: \S+/.exec(PRODUCTION_EXAMPLE_TEXT)?.[0] ?? "image"]: `image: ${LOCAL_IMAGE_NAMES.official}`,
    "region: eu-west-1 }": `endpoint: "http://${address}", pathStyle: true }`,
  }).reduce((text, [from, to]) => replaceOnce(text, from, to), PRODUCTION_EXAMPLE_TEXT);

  const directory = mkdtempSync(join(tmpdir(), "porpoise-production-store-"));
  const bucketDirectory = join(directory, "data", "shop-mysql");
  mkdirSync(bucketDirectory, { recursive: true });
  const store = startBackgroundProcess({
    name: "versitygw",
    directory,
    env: { ROOT_ACCESS_KEY: KEYS.AWS_ACCESS_KEY_ID, ROOT_SECRET_KEY: KEYS.AWS_SECRET_ACCESS_KEY },
    command: [
      await buildGoTestTool("versitygw"),
      "--quiet",
      "--port",
      address,
      "posix",
      join(directory, "data"),
    ],
  });
  const close = (): Promise<void> =>
    store.stop().then(() => rmSync(directory, { recursive: true, force: true }));
  return { manifest, bucketDirectory, storePid: store.pid, close };
}
