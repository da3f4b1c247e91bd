/** Runs `porpoise doctor --acceptance`, bundled as in the npm package, with a real CSI driver and S3 server. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import type { V1PersistentVolume, V1StorageClass } from "@kubernetes/client-node";
import { afterAll, beforeAll, expect, test } from "vitest";
import { API_VERSION } from "../../../../api/kinds/names";
import { trimKubeClientPlugin } from "../../../../cli/plugin/trimKubeClient";
import type { CheckResult } from "../../../../cli/porpoise/acceptance/report";
import { SANDBOX_NETWORK } from "../../../../sandbox/config";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../../sandbox/csi";
import { loadImageArchive } from "../../../../sandbox/images";
import { applyManifests, getKubectlTarget, kubectl, kubectlJson } from "../../../../sandbox/kube";
import { bundleEntryPoint } from "../../../../scripts/images/bundle";
import { packImageLayer, writeOciArchive, writeOciLayout } from "../../../../scripts/images/oci";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { writeFileWithParents } from "../../../../scripts/lib/run";
import { deleteNamespace, ensureNamespace } from "../../../kit/cluster/create";
import {
  startS3Server,
  TEST_BUCKET_NAME,
  TEST_STORE_CREDENTIALS,
  type ObjectStoreServer,
} from "../../../kit/stores/servers";
import { waitUntil } from "../../../kit/waits";
import { getImageCacheDir } from "../../../../scripts/images/cache";

const STORES_NAMESPACE = "acceptance-stores";
const WRONG_KEY = "a-wrong-key-that-must-not-be-printed";
const IMAGE_WITHOUT_CLONE = "localhost/mysql-without-clone:9.7";
const RETAINING_CLASS = "acceptance-retaining";
/** Another cluster's object below the store's prefix. */
const EXISTING_OBJECT = "team/0123/base/first/manifest.json";
const RUN_TIMEOUT_MS = 1_500_000;

let directory: string;
let s3: ObjectStoreServer;

function buildStore(name: string, key: string): object[] {
  const metadata = { name, namespace: STORES_NAMESPACE };
  const stringData = { AWS_ACCESS_KEY_ID: TEST_STORE_CREDENTIALS.id, AWS_SECRET_ACCESS_KEY: key };
  const endpoint = `http://${SANDBOX_NETWORK.host}:${s3.port}`;
  const spec = {
    secretName: name,
    s3: { bucket: TEST_BUCKET_NAME, prefix: "team", endpoint, pathStyle: true },
  };
  return [
    { apiVersion: "v1", kind: "Secret", metadata, stringData },
    { apiVersion: API_VERSION, kind: "MySQLBackupStore", metadata, spec },
  ];
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-acceptance-"));
  const options = { minify: true, plugins: [trimKubeClientPlugin] };
  await bundleEntryPoint(CHECKOUT_ROOT, "cli/porpoise/main.ts", join(directory, "porpoise.js"), options);
  await startCsiDriver();
  writeFileWithParents(join(getBucketPath(), EXISTING_OBJECT), "{}");
  s3 = await startS3Server(directory, undefined, SANDBOX_NETWORK.host);
  await ensureNamespace(STORES_NAMESPACE);
  await applyManifests([
    ...buildStore("right", TEST_STORE_CREDENTIALS.key),
    ...buildStore("wrong", WRONG_KEY),
  ]);
}, 900_000);

afterAll(async () => {
  await deleteNamespace(STORES_NAMESPACE);
  await kubectl(["delete", "storageclass", RETAINING_CLASS, "--ignore-not-found"]);
  await s3?.child.stop();
  rmSync(directory, { recursive: true, force: true });
}, 300_000);

const getBucketPath = (): string => join(directory, "data", TEST_BUCKET_NAME);

const listStoredObjects = (): string[] =>
  readdirSync(getBucketPath(), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(getBucketPath(), join(parentPath, name)));

/** Starts the command. `finish` waits for it, and checks that it left nothing behind and printed no credential. */
function startAcceptanceTest(...flags: readonly string[]) {
  const { kubeconfig, kubectl: kubectlPath } = getKubectlTarget();
  const env = { KUBECONFIG: kubeconfig, PATH: dirname(kubectlPath) };
  const args = ["porpoise.js", "doctor", "--acceptance", "--volume-size=2Gi", "-o", "json", ...flags];
  const child = spawn(process.execPath, args, { cwd: directory, env });
  const printed = { out: "", err: "" };
  child.stdout.on("data", (text) => (printed.out += text));
  child.stderr.on("data", (text) => (printed.err += text));
  const closed = once(child, "close");
  const finish = async () => {
    const [code] = await closed;
    const all = printed.err + printed.out;
    console.log(all);
    for (const secret of [...Object.values(TEST_STORE_CREDENTIALS), WRONG_KEY])
      expect(all).not.toContain(secret);
    const report = JSON.parse(printed.out) as { passed: boolean; namespace: string; checks: CheckResult[] };
    expect(report.checks.at(-1)).toMatchObject({ name: "cleanup", result: "pass" });
    expect(await kubectl(["get", "namespace", report.namespace, "--ignore-not-found"])).toBe("");
    const { items } = await kubectlJson<{ items: V1PersistentVolume[] }>(["get", "persistentvolumes"]);
    expect(items.filter(({ spec }) => spec?.claimRef?.namespace === report.namespace)).toEqual([]);
    expect(listStoredObjects()).toEqual([EXISTING_OBJECT]);
    return { code, ...report };
  };
  return { child, finish };
}

async function expectEarlyFailure(flags: readonly string[], name: string, cause: string): Promise<void> {
  const { code, passed, checks } = await startAcceptanceTest(...flags).finish();
  expect([code, passed]).toEqual([1, false]);
  expect(checks.filter(({ result }) => result === "fail")).toEqual([
    { name, result: "fail", message: expect.stringContaining(cause), remedy: expect.stringMatching(/\w/) },
  ]);
  expect(checks.find((check) => check.name === "cluster")?.result).toBe("skipped");
}

/** Adds a layer that hides the plugin to the stand-in for the official image. */
async function loadImageWithoutClonePlugin(): Promise<void> {
  const root = join(directory, "image");
  const plugins = join(root, "usr/lib64/mysql/plugin");
  mkdirSync(plugins, { recursive: true, mode: 0o755 });
  writeFileSync(join(plugins, ".wh.mysql_clone.so"), "");
  const base = await packImageLayer("", join(getImageCacheDir("official"), "layer.tar"));
  const layers = [base, await packImageLayer(root, join(directory, "layer.tar"))];
  const config = { name: IMAGE_WITHOUT_CLONE, env: ["PATH=/usr/sbin:/usr/bin"] };
  const layout = await writeOciLayout(join(directory, "oci"), config, { layers });
  await loadImageArchive(await writeOciArchive(layout, join(directory, "image.tar")));
}

const EXPANDABLE = `--storage-class=${CSI_STORAGE_CLASSES.growing}`;

test("the acceptance test names a missing clone plugin", async () => {
  await loadImageWithoutClonePlugin();
  const flags = [EXPANDABLE, `--mysql-image=${IMAGE_WITHOUT_CLONE}`];
  await expectEarlyFailure(flags, "image", "lacks mysql_clone.so (the clone plugin)");
});

test("the acceptance test names a StorageClass that cannot expand", async () => {
  const { fixed } = CSI_STORAGE_CLASSES;
  await expectEarlyFailure(
    [`--storage-class=${fixed}`],
    "storage-class",
    `${fixed} does not allow volume expansion`,
  );
});

test("the acceptance test names wrong store credentials", async () => {
  const flags = [EXPANDABLE, `--store=${STORES_NAMESPACE}/wrong`];
  await expectEarlyFailure(flags, "store", "the credentials were rejected");
});

test(
  "the acceptance test passes every check on the sandbox",
  async () => {
    const { code, passed, checks } = await startAcceptanceTest(
      EXPANDABLE,
      `--store=${STORES_NAMESPACE}/right`,
    ).finish();
    expect(checks.filter(({ result }) => result !== "pass")).toEqual([]);
    expect(checks.at(-1)?.message).toContain(`Deleted s3://${TEST_BUCKET_NAME}/team/porpoise-acceptance-`);
    expect([code, passed]).toEqual([0, true]);
  },
  RUN_TIMEOUT_MS,
);

test(
  "Ctrl-C during a backup deletes the stored objects, and the volumes of a class that retains them",
  async () => {
    const original = await kubectlJson<V1StorageClass>(["get", "storageclass", CSI_STORAGE_CLASSES.growing]);
    await applyManifests([{ ...original, metadata: { name: RETAINING_CLASS }, reclaimPolicy: "Retain" }]);
    const skips = ["network", "fsync", "failover", "expansion"].map((name) => `--skip=${name}`);
    const flags = [`--storage-class=${RETAINING_CLASS}`, `--store=${STORES_NAMESPACE}/right`, ...skips];
    const { child, finish } = startAcceptanceTest(...flags);
    const hasBackupData = async () => listStoredObjects().some((key) => key.includes("/data."));
    try {
      await waitUntil("a backup's data in the store", hasBackupData, RUN_TIMEOUT_MS / 2);
    } finally {
      child.kill("SIGINT");
    }
    const { code, passed, checks } = await finish();
    expect([code, passed]).toEqual([130, false]);
    expect(checks.at(-2)).toMatchObject({ name: "restore", message: "The test was interrupted" });
  },
  RUN_TIMEOUT_MS,
);
