/** Tests `spec.monitoring` with real members, Debian's mysqld_exporter and the metrics sidecar. */
import { mkdirSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CLUSTER } from "../../../capabilities/monitoring/dashboards/cluster";
import { CONTROLLER_DASHBOARD } from "../../../capabilities/monitoring/dashboards/controller";
import { FLEET } from "../../../capabilities/monitoring/dashboards/fleet";
import { MYSQL } from "../../../capabilities/monitoring/dashboards/mysql";
import { FIGURES, OUT } from "../../../testkit/command/result";
import { BackedUp } from "../../../testkit/monitoring/backedUp";
import { EXPECTED, EXPECTED_OF_REPLICAS } from "../../../testkit/monitoring/expected";
import { installMonitoring } from "../../../testkit/monitoring/packages";
import { Application } from "../../../testkit/monitoring/pictures/application";
import { pictureOf } from "../../../testkit/monitoring/pictures/pictures";
import { emptyPanels, startPrometheus } from "../../../testkit/monitoring/prometheus";
import {
  letExporterIn,
  LOGIN,
  Started,
  startMetrics,
  writeLogin,
  type Pod,
} from "../../../testkit/monitoring/processes";
import { Cluster, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { sleep, waitUntil } from "../../../testkit/waits";
import { AdmissionMetrics } from "../../../webhooks/metrics";

const DASHBOARDS = { fleet: FLEET, cluster: CLUSTER, mysql: MYSQL, controller: CONTROLLER_DASHBOARD };

/** PICTURES=1 (`make dashboards`) regenerates the images in docs/monitoring.md from two minutes of data. */
const [PICTURES, PICTURE_MS] = process.env["PICTURES"] ? [FIGURES, 120_000] : [OUT, 0];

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

let cluster: Cluster;
let primary: Instance;
let started: Started;
let pod: Pod;

beforeAll(async () => {
  await installMonitoring();
  cluster = await Cluster.start({ net: 52, template: true, ...PATIENT, intentLimitMs: SLOW_MS });
  primary = await cluster.settled({ limitMs: SLOW_MS });
  await cluster.putIntent({ initialised: true });
  await letExporterIn(cluster);
  primary = await cluster.settled({ limitMs: SLOW_MS });
  started = new Started(await mkdtemp(join(tmpdir(), "porpoise-monitoring-")));
  pod = await startMetrics(started, cluster, 29_104, {
    collectors: ["info_schema.tables"],
    queries: QUERIES,
  });
});
afterAll(async () => {
  await started.close();
  await cluster.close();
  await rm(started.directory, { recursive: true });
});

interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

function samplesIn(text: string): readonly Sample[] {
  return [...text.matchAll(/^(\w+)\{(.*)\} (\S+)$/gm)].map(([, name = "", labels = "", value = ""]) => ({
    name,
    labels: Object.fromEntries(
      [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, key = "", text = ""]) => [key, text]),
    ),
    value: Number(value),
  }));
}

test("one endpoint serves every member's metrics with cluster, instance and role labels", async () => {
  const samples = samplesIn(await pod.metrics());
  const up = samples.filter(({ name }) => name === "mysql_up");
  expect(up.map(({ labels }) => labels["instance"]).sort()).toEqual(["shop-0", "shop-1", "shop-2"]);
  expect(up.map(({ value }) => value)).toEqual([1, 1, 1]);
  expect(up.filter(({ labels }) => labels["role"] === "primary").map(({ labels }) => labels)).toEqual([
    { namespace: "retail", cluster: "shop", instance: primary.name, role: "primary" },
  ]);
});

test.each(Object.entries(EXPECTED))(
  "%s: every metric that the dashboards query has a value",
  async (_, names) => {
    const samples = samplesIn(await pod.metrics());
    const missing = names.filter(
      (name) =>
        new Set(samples.flatMap((one) => (one.name === name ? one.labels["instance"] : []))).size !== 3,
    );
    expect(missing).toEqual([]);
  },
);

test("replication metrics have both their legacy and current names", async () => {
  const samples = samplesIn(await pod.metrics()).filter(({ labels }) => labels["role"] === "replica");
  const missing = EXPECTED_OF_REPLICAS.filter(
    (name) => samples.filter((one) => one.name === name && Number.isFinite(one.value)).length !== 2,
  );
  expect(missing).toEqual([]);
});

test("custom queries run once on a replica, and a timeout fails only the slow query", async () => {
  await primary.sql("CREATE TABLE IF NOT EXISTS app.orders (id INT PRIMARY KEY, status VARCHAR(9))");
  await primary.sql("REPLACE INTO app.orders VALUES (1, 'new'), (2, 'new'), (3, 'sent')");
  await primary.sql(`GRANT SELECT ON app.* TO '${LOGIN.username}'@'%'`);
  const own = async (name: string) => samplesIn(await pod.metrics()).filter((one) => one.name === name);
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
  await primary.sql(`ALTER USER '${LOGIN.username}'@'%' IDENTIFIED BY 'another' RETAIN CURRENT PASSWORD`);
  await writeLogin(join(pod.folder, "account"), { ...LOGIN, password: "another" });
  await pod.metrics();
  await primary.sql(`ALTER USER '${LOGIN.username}'@'%' DISCARD OLD PASSWORD`);
  const up = samplesIn(await pod.metrics()).filter(({ name }) => name === "mysql_up");
  expect(up.map(({ value }) => value)).toEqual([1, 1, 1]);
});

test("after a failover, no dashboard panel is empty and no alert is firing", async () => {
  const admission = new AdmissionMetrics(() => Date.now() / 1_000 + 5_000_000);
  const backups = await BackedUp.start(cluster, [admission.registry]);
  const reviews = backups.review((server) => admission.follow(server));
  const application = await Application.start(cluster);
  try {
    await backups.begin();
    const target = (of: string, labels = {}) => ({
      honor_labels: true,
      static_configs: [{ targets: [of], labels }],
    });
    const scrapes = [
      { job_name: "mysql", ...target(new URL(pod.url).host) },
      { job_name: "porpoise", ...target(backups.address, { pod: "pepr-porpoise-watcher" }) },
    ];
    const prometheus = await startPrometheus(started, { port: 29_190, scrapes, intervalSeconds: 10 });
    await waitUntil("both targets to be scraped", async () => (await prometheus.ask("up == 1")).length === 2);
    const fromMs = Date.now();
    await sleep(PICTURE_MS / 2);
    primary = await cluster.settled({ limitMs: SLOW_MS });
    const { term } = await primary.status();
    process.kill(await primary.mysqldPid(), "SIGKILL");
    await cluster.settled({ above: term, limitMs: SLOW_MS });
    await sleep(PICTURE_MS / 2);
    const chosen = { namespace: "retail", cluster: "shop", instance: ".*" };
    const empty = async (): Promise<readonly string[]> =>
      (
        await Promise.all(Object.values(DASHBOARDS).map((one) => emptyPanels(prometheus, one, chosen)))
      ).flat();
    let last: readonly string[] = [];
    const isFull = async (): Promise<boolean> => (last = await empty()).length === 0;
    await waitUntil("every panel", isFull, 180_000).catch(() => undefined);
    expect(last).toEqual([]);
    expect(await prometheus.firing()).toEqual([]);
    mkdirSync(PICTURES, { recursive: true });
    for (const [name, dashboard] of Object.entries(DASHBOARDS))
      writeFileSync(
        join(PICTURES, `dashboard-${name}.svg`),
        await pictureOf(prometheus, dashboard, { fromMs, chosen }),
      );
  } finally {
    clearInterval(reviews);
    await application.stop();
    await backups.close();
  }
});
