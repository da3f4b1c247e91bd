import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { buildClusterLabels } from "../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import {
  expectToMatchGoldenFile,
  buildSampleCluster,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../test/kit/controller/fakes";
import { KubeError } from "../../lib/kube/port";
import { ClusterTestHarness } from "../../test/kit/controller/clusterHarness";
import { buildMonitoringAccounts } from "./account";
import { buildExporterDeployment, type Deployment } from "./deployment";
import { buildPodMonitor } from "./prometheus";
import type { MonitoringSpec } from "./exporter";

const golden = (name: string): string => join(__dirname, "testdata", name);
const DEPLOYMENT = "Deployment retail/shop-exporter";
const ACCOUNT = "MySQLUser retail/shop-exporter";

const buildObjects = (monitoring: MonitoringSpec, spec: MySQLClusterSpec = {}, hasExternalCert = false) => {
  const cluster = buildSampleCluster(spec);
  const input = { cluster, monitoring, hasExternalCert, usesScrapeAnnotations: true, isReady: true };
  return [
    ...buildMonitoringAccounts({ cluster, monitoring }),
    buildExporterDeployment(input, SAMPLE_CONTROLLER_SETTINGS),
    buildPodMonitor(cluster, monitoring.podMonitor ?? {}),
  ];
};

test("default monitoring creates an account without data access and a pod with two containers", () => {
  expectToMatchGoldenFile(buildObjects({}), golden("plain.yaml"));
});

test("applies every exporter option and gives custom queries a separate account", () => {
  const exporter: MonitoringSpec["exporter"] = {
    collectors: ["info_schema.tables"],
    args: ["--collect.info_schema.tables.databases=app", "--no-collect.binlog_size"],
    image: "corp/exporter:1",
    resources: { requests: { cpu: 0.05 }, limits: { memory: "1024Mi" } },
  };
  const queriesFrom = [{ configMap: "shop-queries", key: "orders.yaml" }, { secret: "more" }];
  const spec: MySQLClusterSpec = { instances: 2, witness: {}, readReplicas: [{ name: "reports" }] };
  expectToMatchGoldenFile(buildObjects({ exporter, queriesFrom }, spec, true), golden("whole.yaml"));
});

let harness: ClusterTestHarness;
beforeEach(() => void (harness = new ClusterTestHarness()));

const replicas = () => harness.kube.find<Deployment>(DEPLOYMENT)?.spec?.replicas;
const pods = () =>
  harness.listStatefulSetNames().map((name) => harness.kube.find(`StatefulSet retail/${name}`));
const listMonitoringObjects = (): string[] =>
  [...harness.kube.objects.values()]
    .filter(
      ({ kind, metadata: { name } }) =>
        /exporter|dashboard|queries/.test(name) || /^P(od|rom.*)(Monitor|Rule)$/.test(kind),
    )
    .filter(({ kind }) => kind !== "Secret")
    .map(({ kind, metadata: { name } }) => `${kind} ${name}`)
    .sort();
const annotation = () =>
  harness.kube.find<Deployment>(DEPLOYMENT)?.spec?.template.metadata?.annotations?.["prometheus.io/scrape"];
const secret = (name: string) => harness.kube.putAt(`Secret retail/${name}`);

test("enabling and disabling monitoring leaves the MySQL pods unchanged", async () => {
  await harness.createReadyCluster();
  const before = JSON.stringify(pods());
  await harness.reconcileSpec({ monitoring: {} });
  expect(harness.kube.find(ACCOUNT)).toBeDefined();
  expect(replicas()).toBe(0); // The exporter's account has no password yet.
  secret("shop-exporter-mysql");
  await harness.reconcile();
  expect(replicas()).toBe(1);
  expect(listMonitoringObjects()).toEqual([
    ...["ConfigMap shop-dashboard", "Deployment shop-exporter", "MySQLUser shop-exporter"],
    ...["PodMonitor shop", "PrometheusRule shop"],
  ]);
  await harness.reconcileSpec({ monitoring: { enabled: false } });
  expect(listMonitoringObjects()).toEqual([]);
  expect(JSON.stringify(pods())).toBe(before);
});

test("with the exporter disabled, serves agent metrics and creates no account", async () => {
  await harness.createReadyCluster({ monitoring: { exporter: { enabled: false } } });
  expect(harness.kube.find(ACCOUNT)).toBeUndefined();
  expect(replicas()).toBe(1);
  expect(harness.kube.find<Deployment>(DEPLOYMENT)?.spec?.template.spec?.containers).toHaveLength(1);
});

test("makes no MySQLUser requests for an idle cluster, and recreates a deleted one after ten minutes", async () => {
  secret("shop-exporter-mysql");
  await harness.createReadyCluster({ monitoring: {} });
  harness.kube.objects.delete(ACCOUNT);
  harness.kube.calls.length = 0;
  await harness.reconcile();
  expect(harness.kube.calls.filter((call) => call.includes("MySQLUser"))).toEqual([]);
  harness.nowMs += 600_000;
  await harness.reconcile();
  expect(harness.kube.find(ACCOUNT)).toBeDefined();
});

test("a stopped cluster has no exporter pod", async () => {
  secret("shop-exporter-mysql");
  await harness.createReadyCluster({ monitoring: {} });
  expect(replicas()).toBe(1);
  await harness.reconcileSpec({ monitoring: {}, stopped: true });
  expect(replicas()).toBe(0);
});

test("reports an exporter image pull error in status.pending while the cluster stays Ready", async () => {
  secret("shop-exporter-mysql");
  await harness.createReadyCluster({ monitoring: {} });
  expect(harness.cluster().status?.pending).toBeUndefined();
  const labels = buildClusterLabels("shop", "exporter");
  const waiting = { reason: "ErrImagePull", message: "no such image" };
  harness.kube.put({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "shop-exporter-1", namespace: "retail", labels },
    status: {
      phase: "Pending",
      containerStatuses: [{ name: "exporter", restartCount: 0, state: { waiting } }],
    },
  });
  await harness.reconcile();
  expect(harness.cluster().status?.pending).toEqual([
    expect.stringMatching(
      /^Setting up monitoring: waiting for exporter pod shop-exporter-1 to start: no such image\. Check spec\.mon/,
    ),
  ]);
  expect([
    harness.cluster().status?.phase,
    harness.condition("Ready").status,
    harness.condition("Stalled").status,
  ]).toEqual([...["Ready", "True", "False"]]);
});

test("uses scrape annotations until the Prometheus Operator is installed", async () => {
  const { kube } = harness;
  const apply = kube.apply.bind(kube);
  let isInstalled = false;
  kube.apply = async (object) => {
    if (!isInstalled && object.apiVersion.startsWith("monitoring.coreos.com"))
      throw new KubeError(404, `apply ${object.kind}`, "the server could not find the requested resource");
    return apply(object);
  };
  await harness.createReadyCluster({ monitoring: {} });
  expect(annotation()).toBe("true");
  isInstalled = true;
  await harness.reconcile();
  expect(kube.find("PodMonitor retail/shop")).toBeUndefined(); // Checked periodically, not on every reconcile.
  harness.nowMs += 600_000;
  await harness.reconcile();
  expect(kube.find("PodMonitor retail/shop")).toBeDefined();
  expect(annotation()).toBeUndefined();
});

test("the PodMonitor, dashboard and alerts can be disabled without the exporter", async () => {
  const off = { enabled: false };
  await harness.createReadyCluster({ monitoring: {} });
  await harness.reconcileSpec({ monitoring: { podMonitor: off, dashboard: off, alerts: off } });
  expect(listMonitoringObjects()).toEqual(["Deployment shop-exporter", "MySQLUser shop-exporter"]);
  expect(annotation()).toBeUndefined();
});

test("the alerts inherit the PodMonitor's labels and link to the configured runbooks", async () => {
  const alerts = { runbookUrl: "https://wiki.example.com/runbooks" };
  await harness.createReadyCluster({ monitoring: { podMonitor: { labels: { release: "stack" } }, alerts } });
  const rule = harness.kube.find("PrometheusRule retail/shop");
  expect(rule?.metadata.labels).toMatchObject({ release: "stack" });
  expect(JSON.stringify(rule)).toContain(
    '"runbook_url":"https://wiki.example.com/runbooks#porpoisememberdown"',
  );
});

test("a replica cluster serves only its agents' metrics until it is promoted", async () => {
  secret("shop-exporter-mysql");
  const containers = () => harness.kube.find<Deployment>(DEPLOYMENT)?.spec?.template.spec?.containers;
  await harness.createReadyCluster({ monitoring: {} });
  harness.applySpec({ monitoring: {}, replicaOf: { cluster: "shop", namespace: "east" } });
  await harness.reconcile();
  expect(containers()).toHaveLength(1);
  await harness.reconcileSpec({ monitoring: {} });
  expect(containers()).toHaveLength(2);
});
