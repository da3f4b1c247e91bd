/** Tests `spec.monitoring` with real members, Debian's mysqld_exporter and the metrics sidecar. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CLUSTER_DASHBOARD } from "../../../../capabilities/monitoring/dashboards/cluster";
import { CONTROLLER_DASHBOARD } from "../../../../capabilities/monitoring/dashboards/controller";
import { FLEET_DASHBOARD } from "../../../../capabilities/monitoring/dashboards/fleet";
import { MYSQL_DASHBOARD } from "../../../../capabilities/monitoring/dashboards/mysql";
import { PUBLISHED_RESULTS_DIRECTORY, TEST_OUTPUT_DIRECTORY } from "../../../kit/command/result";
import { BackupMetricsHarness } from "../../../kit/monitoring/backupMetricsHarness";
import { EXPECTED_MEMBER_METRICS, EXPECTED_REPLICA_METRICS } from "../../../kit/monitoring/expectedMetrics";
import { installMonitoringPackages } from "../../../kit/monitoring/packages";
import { ShopWorkload } from "../../../kit/monitoring/dashboardImages/shopWorkload";
import { captureDashboardSvg } from "../../../kit/monitoring/dashboardImages/capture";
import { findEmptyDashboardPanels, startPrometheus } from "../../../kit/monitoring/prometheus";
import {
  createExporterAccount,
  EXPORTER_TEST_LOGIN,
  TestProcessGroup,
  startMetricsPod,
  writeLoginFiles,
  type LoopbackMetricsPod,
} from "../../../kit/monitoring/processes";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { sleep, waitUntil } from "../../../kit/waits";
import { AdmissionMetrics } from "../../../../webhooks/metrics";
import { crashPrimary, initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

const DASHBOARDS = {
  fleet: FLEET_DASHBOARD,
  cluster: CLUSTER_DASHBOARD,
  mysql: MYSQL_DASHBOARD,
  controller: CONTROLLER_DASHBOARD,
};

/** PICTURES=1 (`make test-dashboards`) regenerates the images in docs/monitoring.md from two minutes of data. */
const [PICTURES, PICTURE_MS] = process.env["PICTURES"]
  ? [PUBLISHED_RESULTS_DIRECTORY, 120_000]
  : [TEST_OUTPUT_DIRECTORY, 0];

const QUERIES = `
shop_orders:
  query: SELECT status, COUNT(*) AS open FROM app.orders GROUP BY status
  metrics:
    - status: { usage: LABEL }
    - open: { usage: GAUGE, description: Orders by status }
too_long:
  query: SELECT COUNT(*) AS pairs FROM information_schema.COLLATIONS a, information_schema.COLLATIONS b,
    information_schema.COLLATIONS c, information_schema.COLLATIONS d
  metrics: [{ pairs: { usage: GAUGE } }]
`;

/** Long enough for a busy machine. */
const SLOW_MS = 240_000;

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let processes: TestProcessGroup;
let pod: LoopbackMetricsPod;

beforeAll(async () => {
  await installMonitoringPackages();
  cluster = await startRelaxedCluster({ subnet: 52, intentLimitMs: SLOW_MS });
  primary = await initialiseCluster(cluster, SLOW_MS);
  await createExporterAccount(cluster);
  primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
  processes = await TestProcessGroup.createTemporary("monitoring");
  pod = await startMetricsPod(processes, cluster, 29_104, {
    collectors: ["info_schema.tables"],
    queries: QUERIES,
  });
});
afterAll(async () => {
  await processes.close();
  await cluster.close();
  await processes.removeDirectory();
});

interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

function parseSamples(text: string): readonly Sample[] {
  return [...text.matchAll(/^(\w+)\{(.*)\} (\S+)$/gm)].map(([, name = "", labels = "", value = ""]) => ({
    name,
    labels: Object.fromEntries(
      [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, key = "", text = ""]) => [key, text]),
    ),
    value: Number(value),
  }));
}

test("one endpoint serves every member's metrics with cluster, instance and role labels", async () => {
  const samples = parseSamples(await pod.scrape());
  const up = samples.filter(({ name }) => name === "mysql_up");
  expect(up.map(({ labels }) => labels["instance"]).sort()).toEqual(["shop-0", "shop-1", "shop-2"]);
  expect(up.map(({ value }) => value)).toEqual([1, 1, 1]);
  expect(up.filter(({ labels }) => labels["role"] === "primary").map(({ labels }) => labels)).toEqual([
    { namespace: "retail", cluster: "shop", instance: primary.name, role: "primary" },
  ]);
});

test.each(Object.entries(EXPECTED_MEMBER_METRICS))(
  "%s: every metric that the dashboards query has a value",
  async (_, names) => {
    const samples = parseSamples(await pod.scrape());
    const missing = names.filter(
      (name) =>
        new Set(samples.flatMap((one) => (one.name === name ? one.labels["instance"] : []))).size !== 3,
    );
    expect(missing).toEqual([]);
  },
);

test("replication metrics have both their legacy and current names", async () => {
  const samples = parseSamples(await pod.scrape()).filter(({ labels }) => labels["role"] === "replica");
  const missing = EXPECTED_REPLICA_METRICS.filter(
    (name) => samples.filter((one) => one.name === name && Number.isFinite(one.value)).length !== 2,
  );
  expect(missing).toEqual([]);
});

test("custom queries run once on a replica, and a timeout fails only the slow query", async () => {
  await primary.sql("CREATE TABLE IF NOT EXISTS app.orders (id INT PRIMARY KEY, status VARCHAR(9))");
  await primary.sql("REPLACE INTO app.orders VALUES (1, 'new'), (2, 'new'), (3, 'sent')");
  await primary.sql(`GRANT SELECT ON app.* TO '${EXPORTER_TEST_LOGIN.username}'@'%'`);
  const own = async (name: string) => parseSamples(await pod.scrape()).filter((one) => one.name === name);
  await waitUntil("the orders", async () => (await own("shop_orders_open")).length === 2);
  const labels = { namespace: "retail", cluster: "shop", instance: "shop" };
  expect(await own("shop_orders_open")).toEqual([
    { name: "shop_orders_open", labels: { ...labels, status: "new" }, value: 2 },
    { name: "shop_orders_open", labels: { ...labels, status: "sent" }, value: 1 },
  ]);
  const success = await own("porpoise_query_success");
  expect(success.map((one) => [one.labels["query"], one.value])).toEqual([
    ["shop_orders", 1],
    ["too_long", 0],
  ]);
});

test("the exporter picks up a changed password without interruption", async () => {
  await primary.sql(
    `ALTER USER '${EXPORTER_TEST_LOGIN.username}'@'%' IDENTIFIED BY 'another' RETAIN CURRENT PASSWORD`,
  );
  await writeLoginFiles(join(pod.folder, "account"), { ...EXPORTER_TEST_LOGIN, password: "another" });
  await pod.scrape();
  await primary.sql(`ALTER USER '${EXPORTER_TEST_LOGIN.username}'@'%' DISCARD OLD PASSWORD`);
  const up = parseSamples(await pod.scrape()).filter(({ name }) => name === "mysql_up");
  expect(up.map(({ value }) => value)).toEqual([1, 1, 1]);
});

test("after a failover, no dashboard panel is empty and no alert is firing", async () => {
  const admission = new AdmissionMetrics(() => Date.now() / 1_000 + 5_000_000);
  const backups = await BackupMetricsHarness.start(cluster, [admission.registry]);
  const reviews = backups.startAdmissionRequests((server) => admission.instrumentServer(server));
  const application = await ShopWorkload.start(cluster);
  try {
    await backups.backUpAndStartArchive();
    const target = (address: string, labels = {}) => ({
      honor_labels: true,
      static_configs: [{ targets: [address], labels }],
    });
    const scrapeConfigs = [
      { job_name: "mysql", ...target(new URL(pod.url).host) },
      { job_name: "porpoise", ...target(backups.address, { pod: "pepr-porpoise-watcher" }) },
    ];
    const prometheus = await startPrometheus(processes, { port: 29_190, scrapeConfigs, intervalSeconds: 10 });
    await waitUntil(
      "both targets to be scraped",
      async () => (await prometheus.queryInstant("up == 1")).length === 2,
    );
    const fromMs = Date.now();
    await sleep(PICTURE_MS / 2);
    primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
    await crashPrimary(cluster, primary, SLOW_MS);
    await sleep(PICTURE_MS / 2);
    const variableValues = { namespace: "retail", cluster: "shop", instance: ".*" };
    const empty = async (): Promise<readonly string[]> =>
      (
        await Promise.all(
          Object.values(DASHBOARDS).map((one) => findEmptyDashboardPanels(prometheus, one, variableValues)),
        )
      ).flat();
    let last: readonly string[] = [];
    const isFull = async (): Promise<boolean> => (last = await empty()).length === 0;
    await waitUntil("every panel", isFull, 180_000).catch(() => undefined);
    expect(last).toEqual([]);
    expect(await prometheus.listFiringAlerts()).toEqual([]);
    mkdirSync(PICTURES, { recursive: true });
    for (const [name, dashboard] of Object.entries(DASHBOARDS))
      writeFileSync(
        join(PICTURES, `dashboard-${name}.svg`),
        await captureDashboardSvg(prometheus, dashboard, { fromMs, variableValues }),
      );
  } finally {
    clearInterval(reviews);
    await application.stop();
    await backups.close();
  }
});
