import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { buildStoreOnlyJob } from "../../../capabilities/backup/jobs/jobs";
import { readInstallationImages } from "../../../api/mysql/images";
import type { KubeObject, Pod } from "../../../lib/kube/objects";
import { CliTestHarness, FakeCliKubeApi } from "../../../test/kit/plugin/cliHarness";
import { buildInstallerCommands, INSTALLER_PROGRAM } from "../commands";
import { ACCEPTANCE_CHECKS } from "./checks";
import { getExpansionProgress } from "./cluster";
import { evaluateImage, IMAGE_FILES, IMAGE_SCRIPT } from "./image";
import { evaluateLatencies } from "./latency";
import type { CheckResult } from "./report";
import { buildFolderDeletionPod, buildTestStoreSpec } from "./store";
import { getPodProgress } from "./testRun";

const readFile = (path: string): string => readFileSync(join(__dirname, "../../..", path), "utf8");

const listImage = (version: string, ...missing: readonly string[]): string[] => [
  `/usr/sbin/mysqld  Ver ${version} for Linux on x86_64`,
  ...IMAGE_FILES.map(({ name }) => name).filter((name) => !missing.includes(name)),
];

/** An installation in which pods succeed at once, and no cluster ever becomes ready. */
class StalledPlatformApi extends FakeCliKubeApi {
  override async create(object: KubeObject): Promise<KubeObject | false> {
    const metadata = { ...object.metadata, creationTimestamp: "2026-11-21T12:00:00Z" };
    const conditions = [{ type: "Stalled", status: "True", reason: "QuotaExceeded", message: "No quota." }];
    const status = object.kind === "Pod" ? { phase: "Succeeded" } : { conditions };
    return super.create({ ...object, metadata, status } as KubeObject);
  }

  override async dryRunCreate<T extends KubeObject>(object: T): Promise<T> {
    return {
      ...object,
      metadata: { ...object.metadata, labels: { "porpoise.dev/cluster": object.metadata.name } },
    };
  }
}

class Platform extends CliTestHarness {
  override readonly api = new StalledPlatformApi();

  constructor(env: readonly object[] = []) {
    super(INSTALLER_PROGRAM, buildInstallerCommands({ version: "0.6.0", buildManifests: () => [] }));
    this.api.responsesByPath.set("/apis", {}).set("/version", { gitVersion: "v1.34.0" });
    this.api.logs.set("image-check/clients", listImage("8.4.6-6"));
    this.put("apps/v1", "Deployment", "pepr-system/pepr-porpoise-watcher", {
      spec: { template: { metadata: {}, spec: { containers: [{ env }] } } },
      status: { availableReplicas: 1 },
    });
    this.put("storage.k8s.io/v1", "StorageClass", "fast", { provisioner: "csi", allowVolumeExpansion: true });
    this.put("storage.k8s.io/v1", "StorageClass", "local", { provisioner: "kubernetes.io/no-provisioner" });
    this.put("v1", "ServiceAccount", "trial/default");
  }

  put(
    apiVersion: string,
    kind: string,
    path: string,
    { metadata, ...fields }: Record<string, unknown> = {},
  ): void {
    const [name = "", namespace] = path.split("/").reverse();
    this.api.put({ apiVersion, kind, metadata: { name, namespace, ...(metadata as object) }, ...fields });
  }

  async runTest(...flags: readonly string[]) {
    const line = ["doctor", "--acceptance", "--test-namespace=trial", "--storage-class=fast", "-o", "json"];
    const { out, code } = await this.runCommand(...line, ...flags);
    const { checks } = JSON.parse(out) as { checks: CheckResult[] };
    const failures = checks
      .filter(({ result }) => result === "fail")
      .map((one) => `${one.name}: ${one.message}`);
    return { code, checks, failures };
  }
}

test.each([
  [["--storage-class=fast"], "--storage-class requires --acceptance"],
  [["--acceptance", "--store=backups"], '--store must have the form NAMESPACE/NAME; got "backups"'],
  [["--acceptance", "--volume-size=20GB"], '--volume-size must be a size such as 20Gi; got "20GB"'],
  [["--acceptance", "--test-namespace=a/b"], "--test-namespace must be a valid namespace name"],
  [["--acceptance", "--skip=cleanup"], "--skip"],
])("doctor rejects %j before it contacts Kubernetes", async (flags, message) => {
  const platform = new Platform();
  const { err, code } = await platform.runCommand("doctor", ...flags);
  expect([code, err, platform.api.requests]).toEqual([2, expect.stringContaining(message), []]);
});

test.each([
  ["--storage-class=fats", "storage-class: StorageClass fats does not exist"],
  ["--storage-class=local", "storage-class: StorageClass local does not allow volume expansion"],
  ["--store=retail/typo", "store: MySQLBackupStore retail/typo does not exist"],
  ["--store=retail/static", "store: The store's claim retail/share is not provisioned dynamically"],
  ["--image-pull-secret=retail/typo", "namespace: Secret retail/typo does not exist"],
])("the acceptance test with %s fails without creating a cluster", async (flag, failure) => {
  const platform = new Platform();
  platform.put("porpoise.dev/v1", "MySQLBackupStore", "retail/static", {
    spec: { pvc: { claimName: "share" } },
  });
  platform.put("v1", "PersistentVolumeClaim", "retail/share", { spec: { storageClassName: "local" } });
  const { code, failures } = await platform.runTest(flag);
  expect([code, failures]).toEqual([1, [expect.stringContaining(failure)]]);
  expect(platform.api.requests).not.toContain("create porpoise.dev/mysqlclusters");
  expect(platform.api.find("Namespace trial")).toBeUndefined();
});

test("the acceptance test neither uses nor deletes an existing namespace", async () => {
  const platform = new Platform();
  platform.put("v1", "Namespace", "trial");
  expect((await platform.runTest()).failures).toEqual(["namespace: Namespace trial already exists"]);
  expect(platform.api.requests.filter((request) => /^(create|patch|delete)/.test(request))).toEqual([
    "create namespaces",
  ]);
});

test("the acceptance test explains that an operator for specific namespaces would ignore it", async () => {
  const { failures } = await new Platform([{ name: "PORPOISE_NAMESPACES", value: "retail" }]).runTest();
  expect(failures).toEqual([expect.stringContaining("operator: Porpoise watches only retail")]);
});

test("a stalled cluster fails its check, and the text report gives a remedy for the skipped checks", async () => {
  const flags = ["--acceptance", "--test-namespace=trial", "--storage-class=local", "--skip=expansion"];
  const { out, code } = await new Platform().runCommand("doctor", ...flags);
  expect(out).toMatch(/\ncluster +fail +No quota\.\n +Remedy: Check that the nodes/);
  expect(out).toMatch(/\nfailover +skipped +The cluster check failed\n +Remedy: Fix that failure/);
  expect(out).toMatch(/\nexpansion +skipped +Excluded by --skip=expansion\n/);
  expect([code, out]).toEqual([1, expect.stringMatching(/\n5 passed, 1 failed, 9 skipped\n$/)]);
});

test("after Ctrl-C, the cleanup deletes only the volumes that were provisioned for the test", async () => {
  const platform = new Platform();
  const annotations = { "pv.kubernetes.io/provisioned-by": "csi" };
  const putVolume = (name: string, namespace: string, metadata: object) =>
    platform.put("v1", "PersistentVolume", name, {
      metadata: { creationTimestamp: "2026-11-21T12:00:05Z", ...metadata },
      spec: { claimRef: { namespace }, persistentVolumeReclaimPolicy: "Retain" },
    });
  putVolume("own", "trial", { annotations });
  putVolume("foreign", "retail", { annotations });
  putVolume("static", "trial", {});
  putVolume("earlier", "trial", { annotations, creationTimestamp: "2026-11-20T00:00:00Z" });
  const { api } = platform;
  const patch = api.patch.bind(api);
  api.patch = async (ref, change) => {
    const patched = await patch(ref, change);
    if (JSON.stringify(patched).includes('"Delete"')) await api.delete(ref);
    return patched as never;
  };
  platform.onSleep = () => platform.stop();
  const { code, checks, failures } = await platform.runTest();
  expect([code, failures]).toEqual([130, []]);
  expect(checks.find(({ name }) => name === "cluster")?.message).toBe("The test was interrupted");
  expect(checks.at(-1)?.message).toContain("are kept: static, earlier");
  expect(api.all("PersistentVolume").map(({ metadata }) => metadata.name)).toEqual([
    "foreign",
    "static",
    "earlier",
  ]);
  expect([...api.all("MySQLCluster"), ...api.all("Namespace")]).toEqual([]);
});

test.each([
  [["sh: mysqld: not found"], "mysqld does not run in image i: sh: mysqld: not found"],
  [listImage("11.4.2-MariaDB"), "contains version 11.4.2, which is not supported"],
  [listImage("8.0.29"), "contains version 8.0.29, which is not supported"],
  [listImage("9.7.4", "mysql_clone.so"), "lacks mysql_clone.so (the clone plugin)"],
])("the image check rejects image %#", (output, message) => {
  expect(() => evaluateImage("i", output)).toThrow(message);
});

test("the image check reports the series, and only those optional files that the series needs", () => {
  const evaluate = (version: string) =>
    evaluateImage("i", listImage(version, "component_classic_hashing.so"));
  expect(evaluate("8.4.6-6")).toEqual({ series: "8.4", message: expect.not.stringContaining("lacks") });
  expect(evaluate("9.7.4").message).toContain("optional files: component_classic_hashing.so");
});

test("the image check requires every plugin that the agent loads, with a valid shell script", () => {
  const plugins = /^plugin_load_add=(.*)$/m
    .exec(readFile("agent/raft/mysqld/testdata/my.cnf"))?.[1]
    ?.split(";");
  const required = IMAGE_FILES.filter(({ name, isOptional }) => name.endsWith(".so") && !isOptional);
  expect(required.map(({ name }) => name).sort()).toEqual(plugins?.sort());
  expect(spawnSync("sh", ["-n", "-c", IMAGE_SCRIPT]).status).toBe(0);
});

test.each([[[1, 100]], [[NaN]], [[]]])("the latencies %j do not pass a limit of 100 ms", (values) => {
  expect(() =>
    evaluateLatencies(
      "fsync",
      values.map((ms) => ["on a", ms]),
      100,
    ),
  ).toThrow("The limit is 100 ms");
});

test.each([
  [{ volumes: [{ has: "11Gi" }, { has: "11Gi" }, { has: "10Gi" }] }, undefined],
  [{ volumes: [{ has: "11Gi" }, { has: "12Gi" }, { has: "11Gi" }] }, true],
  [{ conditions: [{ reason: "GrowFailed", message: "The driver refused." }] }, false],
])("an expansion to 11Gi with the status %j has the outcome %s", (status, succeeded) => {
  expect(getExpansionProgress({ status } as unknown as MySQLCluster, "11Gi").outcome?.succeeded).toBe(
    succeeded,
  );
});

test.each([
  ["Pending", { waiting: { reason: "ContainerCreating" } }, undefined],
  [
    "Pending",
    { waiting: { reason: "ErrImagePull", message: "denied" } },
    "Pod p cannot start (ErrImagePull): denied",
  ],
  ["Failed", { terminated: { exitCode: 128, message: "sh: not found\n" } }, "Pod p failed: sh: not found"],
])("a %s pod in the state %j has the result %s", (phase, state, result) => {
  const pod = { metadata: { name: "p" }, status: { phase, containerStatuses: [{ state }] } } as Pod;
  expect(getPodProgress(pod).outcome?.result).toBe(result);
});

test.each([
  [
    { s3: { bucket: "b", prefix: "team/" }, allowedNamespaces: ["*"] },
    { s3: { bucket: "b", prefix: "team/run" } },
  ],
  [{ gcs: { bucket: "b" } }, { gcs: { bucket: "b", prefix: "run" } }],
  [{ azure: { container: "c" } }, { azure: { container: "c", prefix: "run" } }],
])("the test's copy of the store %j has its own folder", (source, copy) => {
  expect(buildTestStoreSpec(source, "run")).toEqual(copy);
});

test("the pod of the controller's store check can be turned into one that deletes a folder", () => {
  const settings = { images: readInstallationImages({}), clusterDomain: "cluster.local", packages: [] };
  const buildPod = (command: "list" | "delete", config: object) => {
    const owner = { apiVersion: "v1", kind: "Store", name: "s", uid: "1" };
    const store = { location: { secretName: "keys", s3: { bucket: "b" } } };
    const input = {
      name: "s",
      namespace: "trial",
      labels: {},
      owner,
      command,
      config,
      store,
      deadlineSeconds: 1,
    };
    return buildStoreOnlyJob(input, settings, undefined).spec?.template as Pod;
  };
  const deletion = buildFolderDeletionPod(buildPod("list", { store: "s" }), "0123");
  expect(deletion).toEqual(buildPod("delete", { store: "s", path: "0123" }));
});

test("the manual describes every check", () => {
  const page = readFile("docs/install.md");
  expect(ACCEPTANCE_CHECKS.map(({ name }) => name).filter((name) => !page.includes(`\`${name}\``))).toEqual(
    [],
  );
});
