/** Enumerates the kinds of pod and Job, and checks their pull secrets, placement and security settings. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { V1PodSpec, V1PodTemplateSpec } from "@kubernetes/client-node";
import { describe, expect, test } from "vitest";
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import { listDeclaredMembers } from "../../../api/kinds/members";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { buildArchiverDeployment } from "../../../capabilities/backup/archive/deployment";
import { buildStoreOnlyJob } from "../../../capabilities/backup/jobs/jobs";
import { readControllerSettings } from "../../../capabilities/core/cluster/settings";
import { buildSourceWatchJob } from "../../../capabilities/backup/jobs/sourceWatch";
import { buildReplicationLinkDeployment } from "../../../capabilities/failover/sites/linkResources";
import { buildExporterDeployment } from "../../../capabilities/monitoring/deployment";
import { buildBinlogGatewayDeployment } from "../../../capabilities/network/binlog/deployment";
import { buildProxyDaemonSet } from "../../../capabilities/network/proxy/daemonSet";
import { buildProxyDeployment } from "../../../capabilities/network/proxy/deployment";
import { haproxyKind } from "../../../capabilities/network/proxy/haproxy/pod";
import { buildMemberPodTemplate, computePodRevision } from "../../../capabilities/scaling/instances/pod";
import { buildToolboxPod } from "../../../cli/plugin/toolbox/pod";
import type { KubeObject } from "../../../lib/kube/objects";
import { SUCCESSFUL_BACKUP_RESULT } from "../../kit/controller/backupHarness";
import { buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "../../kit/controller/fakes";
import { RestoreTestHarness } from "../../kit/controller/restoreHarness";

const placeOn = (pool: string) => ({
  nodeSelector: { pool },
  tolerations: [{ key: pool, operator: "Exists" as const }],
});
const STORE = { name: "main", ref: { name: "shared" } };
const JOB_POD = { ...placeOn("batch"), serviceAccountName: "uploader", env: [{ name: "OWN", value: "1" }] };
const SPEC = {
  imagePullSecrets: [{ name: "registry" }],
  pod: { ...placeOn("mysql"), securityContext: { runAsUser: 1_234 } },
  backup: { stores: [STORE], job: { pod: JOB_POD } },
} satisfies MySQLClusterSpec;
const settings = { ...SAMPLE_CONTROLLER_SETTINGS, setsSelinuxLevel: true };

function expectClusterSettings(pod: V1PodSpec | undefined, pool: string, selector: object = { pool }): void {
  expect(pod?.imagePullSecrets).toEqual(SPEC.imagePullSecrets);
  expect(pod?.nodeSelector).toEqual({ "kubernetes.io/os": "linux", ...selector });
  expect(pod?.tolerations).toContainEqual({ key: pool, operator: "Exists" });
  expect(pod?.securityContext).toMatchObject({ runAsUser: 1_234, runAsNonRoot: true });
}

describe("long-running pods", () => {
  const cluster = buildSampleCluster({ ...SPEC, services: { binlog: {} } });
  const certificate = { digest: "", isExternal: false, hasRsaKey: false };
  const proxy = { cluster, clusterId: "id", proxy: {}, kind: haproxyKind, certificate };
  const archiver = {
    cluster,
    clusterId: "id",
    archiveSettings: { intervalMs: 1, keepMs: 1 },
    resolvedStore: { location: {} },
  };
  const exporter = {
    cluster,
    monitoring: {},
    hasExternalCert: false,
    usesScrapeAnnotations: false,
    isReady: true,
  };
  const gateway = { cluster, settings, controlSource: { host: "shop", port: 3306 }, internalUsers: [] };
  const member = listDeclaredMembers(cluster)[0];
  const templates: Record<string, V1PodTemplateSpec | undefined> = {
    "backup/archive/deployment.ts": buildArchiverDeployment(archiver, settings).spec?.template,
    "backup/jobs/sourceWatch.ts": buildSourceWatchJob({ cluster, settings }, {} as never, []).spec?.template,
    "failover/sites/linkResources.ts": buildReplicationLinkDeployment(
      cluster,
      { config: {} as never, volumes: [] },
      settings,
    ).spec?.template,
    "monitoring/deployment.ts": buildExporterDeployment(exporter, settings).spec?.template,
    "network/binlog/deployment.ts": buildBinlogGatewayDeployment(gateway).spec?.template,
    "network/proxy/deployment.ts": buildProxyDeployment(proxy, settings).spec?.template,
    "scaling/instances/pod.ts": buildMemberPodTemplate({ cluster, member, options: {}, settings }),
  };

  test.each(Object.entries(templates))("the pod of %s has the settings of spec.pod", (_, template) =>
    expectClusterSettings(template?.spec, "mysql"),
  );

  test("a proxy on every node has the settings of spec.pod, except its node selector", () =>
    expectClusterSettings(buildProxyDaemonSet(proxy, settings).spec?.template.spec, "mysql", {}));

  test("the toolbox has the cluster's pull secrets and tolerations", () =>
    expect(buildToolboxPod({ cluster, secret: "login", image: undefined }, 0).spec).toMatchObject({
      imagePullSecrets: SPEC.imagePullSecrets,
      nodeSelector: { "kubernetes.io/os": "linux" },
      tolerations: SPEC.pod.tolerations,
    }));

  test("no other file builds a pod template, apart from that of the Jobs", () => {
    const paths = [".", ":!*.test.ts", ":!*/pods/pod.ts"];
    const search = ["grep", "-l", "--untracked", "buildPodTemplate({", "--", ...paths];
    const cwd = join(__dirname, "../../../capabilities");
    const found = execFileSync("git", search, { cwd, encoding: "utf8" });
    expect(found.trim().split("\n").sort()).toEqual(
      [...Object.keys(templates), "backup/jobs/jobs.ts"].sort(),
    );
  });
});

describe("Jobs", () => {
  function putStore(harness: RestoreTestHarness, spec: object = {}, namespace = "retail"): void {
    const metadata = { name: "shared", namespace, uid: "abcdef01", generation: 1 };
    const store = { apiVersion: API_VERSION, kind: "MySQLBackupStore", metadata };
    harness.kube.put({ ...store, spec: { s3: { bucket: "all" }, ...spec } } as KubeObject);
  }

  async function createCluster(spec: MySQLClusterSpec = SPEC): Promise<RestoreTestHarness> {
    const harness = new RestoreTestHarness();
    putStore(harness);
    await harness.createReadyCluster(spec);
    return harness;
  }

  async function deleteBackup(harness: RestoreTestHarness, store: object = STORE): Promise<void> {
    harness.createBackup("old", { deletionPolicy: "delete" });
    const backup = harness.backup("old")!;
    const metadata = { ...backup.metadata, deletionTimestamp: new Date(harness.nowMs).toISOString() };
    harness.kube.put({ ...backup, metadata, status: { phase: "Succeeded", path: "x", store } } as KubeObject);
    await harness.sweep();
  }

  async function startRestore(harness: RestoreTestHarness, databases?: string[]): Promise<void> {
    harness.createRestore("back", { ...(databases && { databases }) });
    await harness.reconcileTimes(2);
    const conditions = [{ type: "Ready", status: "True", reason: HEALTHY_REASON, message: "" }];
    for (const user of harness.kube.all("MySQLUser")) harness.kube.putStatus(user, { conditions });
    await harness.reconcile();
  }

  async function startBackup(harness: RestoreTestHarness): Promise<void> {
    harness.restartController(); // Connects the backups reconciler.
    harness.createBackup("nightly");
    await harness.reconcile();
  }

  async function finishJob(harness: RestoreTestHarness, result: object, exitCode = 0): Promise<void> {
    harness.startJobs();
    harness.finishJob(harness.jobs()[0].metadata.name, result, exitCode);
    await harness.reconcileTimes(2);
  }

  const findPod = (harness: RestoreTestHarness, command: string): V1PodSpec | undefined =>
    harness
      .jobs()
      .map(({ spec }) => spec?.template.spec)
      .find((pod) => pod?.containers[0]?.command?.includes(command));

  test.each<[string, string, (harness: RestoreTestHarness) => Promise<void>]>([
    ["a backup", "backup", startBackup],
    ["the deletion of a backup", "delete", deleteBackup],
    [
      "the cleanup of a failed backup",
      "delete",
      (harness) => startBackup(harness).then(() => finishJob(harness, { error: "no" }, 1)),
    ],
    ["the check of a store", "list", (harness) => harness.sweep()],
    ["a restore of databases or tables", "databases", (harness) => startRestore(harness, ["shop"])],
    [
      "the swap of restored databases",
      "exchange",
      (harness) => startRestore(harness, ["shop"]).then(() => finishJob(harness, SUCCESSFUL_BACKUP_RESULT)),
    ],
  ])("%s has the settings of spec.backup.job.pod, and otherwise of spec.pod", async (_, command, start) => {
    const harness = await createCluster();
    await start(harness);
    const pod = findPod(harness, command);
    expectClusterSettings(pod, "batch");
    expect(pod?.serviceAccountName).toBe("uploader");
    expect(pod?.containers[0]?.env).toContainEqual(JOB_POD.env[0]);
  });

  test("an in-place restore has the settings of its member", async () => {
    const overrides = [{ ordinals: [0, 1, 2], pod: placeOn("own") }];
    const harness = await createCluster({ ...SPEC, overrides });
    await startRestore(harness);
    expectClusterSettings(findPod(harness, "restore"), "own");
  });

  test("the restore into a new cluster has the settings of spec.pod", async () => {
    const harness = new RestoreTestHarness();
    putStore(harness);
    await harness.createCluster({ ...SPEC, bootstrap: { restore: { store: "main", path: "x" } } });
    expectClusterSettings(findPod(harness, "restore"), "mysql");
  });

  test("the deletion of a backup omits the backups' additional containers", async () => {
    const pod = { sidecars: [{ name: "beside" }], initContainers: [{ name: "first" }] };
    const harness = await createCluster({ backup: { stores: [STORE], job: { pod } } });
    await deleteBackup(harness);
    const { containers = [], initContainers = [] } = findPod(harness, "delete") ?? {};
    expect([...initContainers, ...containers].map(({ name }) => name)).toEqual(["backup"]);
  });

  const storePod = { ...placeOn("store"), imagePullSecrets: [{ name: "own" }] };

  test.each(["list", "delete"])("without a cluster, the %s Job has the store's settings", async (command) => {
    const harness = new RestoreTestHarness();
    putStore(harness, { pod: storePod });
    await deleteBackup(harness);
    expect(findPod(harness, command)).toMatchObject(storePod);
  });

  test("a store's settings do not apply in another namespace", async () => {
    const harness = new RestoreTestHarness();
    putStore(harness, { pod: storePod, allowedNamespaces: ["retail"] }, "platform");
    await deleteBackup(harness, { name: "main", ref: { name: "shared", namespace: "platform" } });
    expect(findPod(harness, "delete")).not.toHaveProperty("imagePullSecrets");
  });
});

describe("the SELinux level", () => {
  /** The level of the namespace "retail". Pods of every release must agree on it. */
  const DERIVED = { level: "s0:c211,c436,c818" };
  const OWN = { level: "s0:c1,c2,c3" };

  /** Returns the options of a member, of a Job of its cluster and of a Job without a cluster. */
  function listOptions(spec: MySQLClusterSpec, scc: string | undefined, namespace = "retail") {
    const actual = readControllerSettings({ PORPOISE_IMAGE: "ours", PORPOISE_OPENSHIFT_SCC: scc });
    const cluster = buildSampleCluster(spec, { namespace });
    const member = listDeclaredMembers(cluster)[0];
    const owner = { apiVersion: "v1", kind: "Owner", name: "owner", uid: "1" };
    const store = { location: {} };
    const job = { name: "job", namespace, labels: {}, config: {}, owner, deadlineSeconds: 1, store };
    return [
      buildMemberPodTemplate({ cluster, member, options: {}, settings: actual }),
      ...[cluster, undefined].map(
        (one) => buildStoreOnlyJob({ ...job, command: "list" }, actual, one).spec?.template,
      ),
    ].map((template) => template?.spec?.securityContext?.seLinuxOptions);
  }

  test("is the same for all pods of a namespace, and differs in another", () => {
    expect(listOptions({}, "")).toEqual([DERIVED, DERIVED, DERIVED]);
    expect(listOptions({}, "", "other")).not.toContainEqual(DERIVED);
  });

  test.each([
    ["on OpenShift", "nonroot-v2"],
    ["if the platform is unknown", undefined],
  ])("is not set %s", (_, scc) => expect(listOptions({}, scc)).toEqual([undefined, undefined, undefined]));

  test.each(["securityContext", "containerSecurityContext"])(
    "of spec.pod.%s also applies to a Job with its own security context",
    (field) => {
      const backup = { job: { pod: { securityContext: { runAsUser: 1_234 } } } };
      const pod = { [field]: { seLinuxOptions: OWN } };
      expect(listOptions({ pod, backup }, "")).toEqual([OWN, OWN, DERIVED]);
    },
  );

  test("can be disabled with empty options", () => {
    expect(listOptions({ pod: { securityContext: { seLinuxOptions: {} } } }, "")).toEqual([{}, {}, DERIVED]);
  });

  test("does not change a member's revision, so it restarts no pod", () => {
    const cluster = buildSampleCluster();
    expect(computePodRevision({ cluster, settings })).toBe(
      computePodRevision({ cluster, settings: SAMPLE_CONTROLLER_SETTINGS }),
    );
  });
});
