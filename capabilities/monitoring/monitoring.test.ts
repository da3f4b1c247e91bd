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

const buildObjects = (wanted: MonitoringSpec, spec: MySQLClusterSpec = {}, isCertified = false) => {
  const cluster = buildSampleCluster(spec);
  const input = { cluster, wanted, isCertified, isAnnotated: true, isReady: true };
  return [
    ...buildMonitoringAccounts({ cluster, wanted, isCertified }),
    buildExporterDeployment(input, SAMPLE_CONTROLLER_SETTINGS),
    buildPodMonitor(cluster, wanted.podMonitor ?? {}),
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

let w: ClusterTestHarness;
beforeEach(() => void (w = new ClusterTestHarness()));

const replicas = () => w.kube.find<Deployment>(DEPLOYMENT)?.spec?.replicas;
const pods = () => w.listStatefulSetNames().map((name) => w.kube.find(`StatefulSet retail/${name}`));
const listMonitoringObjects = (): string[] =>
  [...w.kube.objects.values()]
    .filter(
      ({ kind, metadata: { name } }) =>
        /exporter|dashboard|queries/.test(name) || /^P(od|rom.*)(Monitor|Rule)$/.test(kind),
    )
    .filter(({ kind }) => kind !== "Secret")
    .map(({ kind, metadata: { name } }) => `${kind} ${name}`)
    .sort();
const annotation = () =>
  w.kube.find<Deployment>(DEPLOYMENT)?.spec?.template.metadata?.annotations?.["prometheus.io/scrape"];
const secret = (name: string) =>
  w.kube.put({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace: "retail" } });

test("enabling and disabling monitoring leaves the MySQL pods unchanged", async () => {
  await w.createReadyCluster();
  const before = JSON.stringify(pods());
  w.applySpec({ monitoring: {} });
  await w.run();
  expect(w.kube.find(ACCOUNT)).toBeDefined();
  expect(replicas()).toBe(0); // The exporter's account has no password yet.
  secret("shop-exporter-mysql");
  await w.run();
  expect(replicas()).toBe(1);
  expect(listMonitoringObjects()).toEqual([
    ...["ConfigMap shop-dashboard", "Deployment shop-exporter", "MySQLUser shop-exporter"],
    ...["PodMonitor shop", "PrometheusRule shop"],
  ]);
  w.applySpec({ monitoring: { enabled: false } });
  await w.run();
  expect(listMonitoringObjects()).toEqual([]);
  expect(JSON.stringify(pods())).toBe(before);
});

test("with the exporter disabled, serves agent metrics and creates no account", async () => {
  await w.createReadyCluster({ monitoring: { exporter: { enabled: false } } });
  expect(w.kube.find(ACCOUNT)).toBeUndefined();
  expect(replicas()).toBe(1);
  expect(w.kube.find<Deployment>(DEPLOYMENT)?.spec?.template.spec?.containers).toHaveLength(1);
});

test("makes no MySQLUser requests for an idle cluster, and recreates a deleted one after ten minutes", async () => {
  secret("shop-exporter-mysql");
  await w.createReadyCluster({ monitoring: {} });
  w.kube.objects.delete(ACCOUNT);
  w.kube.calls.length = 0;
  await w.run();
  expect(w.kube.calls.filter((call) => call.includes("MySQLUser"))).toEqual([]);
  w.nowMs += 600_000;
  await w.run();
  expect(w.kube.find(ACCOUNT)).toBeDefined();
});

test("a stopped cluster has no exporter pod", async () => {
  secret("shop-exporter-mysql");
  await w.createReadyCluster({ monitoring: {} });
  expect(replicas()).toBe(1);
  w.applySpec({ monitoring: {}, stopped: true });
  await w.run();
  expect(replicas()).toBe(0);
});

test("reports an exporter image pull error in status.pending while the cluster stays Ready", async () => {
  secret("shop-exporter-mysql");
  await w.createReadyCluster({ monitoring: {} });
  expect(w.cluster().status?.pending).toBeUndefined();
  const labels = buildClusterLabels("shop", "exporter");
  const waiting = { reason: "ErrImagePull", message: "no such image" };
  w.kube.put({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "shop-exporter-1", namespace: "retail", labels },
    status: {
      phase: "Pending",
      containerStatuses: [{ name: "exporter", restartCount: 0, state: { waiting } }],
    },
  } as never);
  await w.run();
  expect(w.cluster().status?.pending).toEqual([
    expect.stringMatching(
      /^Setting up monitoring: waiting for exporter pod shop-exporter-1 to start: no such image\. Check spec\.mon/,
    ),
  ]);
  expect([w.cluster().status?.phase, w.condition("Ready").status, w.condition("Stalled").status]).toEqual([
    ...["Ready", "True", "False"],
  ]);
});

test("uses scrape annotations until the Prometheus Operator is installed", async () => {
  const { kube } = w;
  const apply = kube.apply.bind(kube);
  let isInstalled = false;
  kube.apply = async (object) => {
    if (!isInstalled && object.apiVersion.startsWith("monitoring.coreos.com"))
      throw new KubeError(404, `apply ${object.kind}`, "the server could not find the requested resource");
    return apply(object);
  };
  await w.createReadyCluster({ monitoring: {} });
  expect(annotation()).toBe("true");
  isInstalled = true;
  await w.run();
  expect(kube.find("PodMonitor retail/shop")).toBeUndefined(); // Checked periodically, not on every reconcile.
  w.nowMs += 600_000;
  await w.run();
  expect(kube.find("PodMonitor retail/shop")).toBeDefined();
  expect(annotation()).toBeUndefined();
});

test("the PodMonitor, dashboard and alerts can be disabled without the exporter", async () => {
  const off = { enabled: false };
  await w.createReadyCluster({ monitoring: {} });
  w.applySpec({ monitoring: { podMonitor: off, dashboard: off, alerts: off } });
  await w.run();
  expect(listMonitoringObjects()).toEqual(["Deployment shop-exporter", "MySQLUser shop-exporter"]);
  expect(annotation()).toBeUndefined();
});

test("the alerts inherit the PodMonitor's labels and link to the configured runbooks", async () => {
  const alerts = { runbookUrl: "https://wiki.example.com/runbooks" };
  await w.createReadyCluster({ monitoring: { podMonitor: { labels: { release: "stack" } }, alerts } });
  const rule = w.kube.find("PrometheusRule retail/shop");
  expect(rule?.metadata.labels).toMatchObject({ release: "stack" });
  expect(JSON.stringify(rule)).toContain(
    '"runbook_url":"https://wiki.example.com/runbooks#porpoisememberdown"',
  );
});

test("a replica cluster serves only its agents' metrics until it is promoted", async () => {
  secret("shop-exporter-mysql");
  const containers = () => w.kube.find<Deployment>(DEPLOYMENT)?.spec?.template.spec?.containers;
  await w.createReadyCluster({ monitoring: {} });
  w.applySpec({ monitoring: {}, replicaOf: { cluster: "shop", namespace: "east" } });
  await w.run();
  expect(containers()).toHaveLength(1);
  w.applySpec({ monitoring: {} });
  await w.run();
  expect(containers()).toHaveLength(2);
});
