/**
 * Tests `spec.monitoring` with a plain Prometheus configured from examples/monitoring/prometheus.yaml.
 * Targets are discovered by annotation, and alerts fire only for real problems.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { CLUSTER_DASHBOARD } from "../../../../capabilities/monitoring/dashboards/cluster";
import { CONTROLLER_DASHBOARD } from "../../../../capabilities/monitoring/dashboards/controller";
import { FLEET_DASHBOARD } from "../../../../capabilities/monitoring/dashboards/fleet";
import { MYSQL_DASHBOARD } from "../../../../capabilities/monitoring/dashboards/mysql";
import { killPodProcess } from "../../../../sandbox/faults";
import { readCluster, readInstancePods, readClusterSnapshot } from "../../../kit/cluster/read";
import { findLongestWriteGap } from "../../../kit/clients/outage";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { loadMysqldExporterImage } from "../../../kit/monitoring/image";
import { captureDashboardSvg } from "../../../kit/monitoring/dashboardImages/capture";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import {
  findEmptyDashboardPanels,
  startPrometheus,
  type TestPrometheus,
} from "../../../kit/monitoring/prometheus";
import { loadSandboxScrapeConfigs } from "../../../kit/monitoring/scrapeConfigs";
import { sleep, waitFor } from "../../../kit/waits";
import { recordWriteGap } from "../../support/writeGapResults";
import { patchClusterSpec, switchPrimaryTo } from "../../support/members";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  getNamespacedPodName,
  clusterTest,
  SHOP_CLUSTER,
  runUnderWriteLoad,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

const SCRAPE_INTERVAL_SECONDS = 5;
/** Matches panels that stay empty without backups, an archive or days of data. */
const EXPECTED_EMPTY_PANELS = /backup|restor|archive/i;

let processes: TestProcessGroup;
let prometheus: TestPrometheus;

beforeAll(async () => {
  await loadMysqldExporterImage();
  processes = await TestProcessGroup.createTemporary("monitoring");
  const options = {
    port: 29_191,
    scrapeConfigs: await loadSandboxScrapeConfigs(),
    intervalSeconds: SCRAPE_INTERVAL_SECONDS,
  };
  prometheus = await startPrometheus(processes, options);
}, 600_000);

afterAll(async () => {
  await processes.close();
  await processes.removeDirectory();
  await patchClusterSpec(SHOP_CLUSTER, { monitoring: null }).catch(() => undefined);
}, 120_000);

const count = async (query: string): Promise<number> => (await prometheus.queryInstant(query)).length;

/** Waits for the condition, then records and returns the milliseconds elapsed since `sinceMs`. */
async function measureTimeUntil(
  description: string,
  sinceMs: number,
  holds: () => Promise<boolean>,
): Promise<number> {
  await waitFor(description, { deadlineMs: 600_000, intervalMs: 1_000 }, async () =>
    (await holds()) ? { value: undefined } : "not yet",
  );
  const ms = Date.now() - sinceMs;
  recordWriteGap(description, ms);
  return ms;
}

const isFiring = async (name: string): Promise<boolean> =>
  (await prometheus.listFiringAlerts()).includes(name);

clusterTest("enabling monitoring under load restarts no MySQL pod, and every member is scraped", () =>
  runUnderWriteLoad({}, async () => {
    const before = (await readInstancePods(SHOP_CLUSTER)).map(({ uid }) => uid).sort();
    const sinceMs = Date.now();
    await patchClusterSpec(SHOP_CLUSTER, { monitoring: {} });
    await measureTimeUntil(
      "monitoring turned on, all members seen",
      sinceMs,
      async () => (await count("mysql_up == 1")) === 3,
    );
    expect((await readInstancePods(SHOP_CLUSTER)).map(({ uid }) => uid).sort()).toEqual(before);
    expect((await readCluster(SHOP_CLUSTER))?.status?.phase).toBe("Ready");
  }),
);

clusterTest("after a switchover and a failover, no dashboard panel is empty and no alert fires", () =>
  runUnderWriteLoad({}, async (writers) => {
    const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
    const to = primary === "shop-1" ? "shop-2" : "shop-1";
    const plannedMs = Date.now();
    await switchPrimaryTo(SHOP_CLUSTER, to);
    await writers.waitForCommit(Date.now(), 30_000);
    recordWriteGap(
      "planned switchover, monitored",
      findLongestWriteGap(writers.entries(), { from: plannedMs, to: Date.now() })?.durationMs ?? 0,
    );
    await ensureHealthyCluster();
    const { at } = await killPodProcess(getNamespacedPodName(to), "mysqld");
    await writers.waitForCommit(Date.now(), 60_000);
    recordWriteGap(
      "failover, monitored",
      findLongestWriteGap(writers.entries(), { from: at, to: Date.now() })?.durationMs ?? 0,
    );
    await ensureHealthyCluster();
    const variableValues = { namespace: E2E_NAMESPACE, cluster: SHOP_CLUSTER.name, instance: ".*" };
    const empty = async (): Promise<readonly string[]> => {
      const dashboards = [FLEET_DASHBOARD, CLUSTER_DASHBOARD, MYSQL_DASHBOARD, CONTROLLER_DASHBOARD];
      const all = await Promise.all(
        dashboards.map((one) => findEmptyDashboardPanels(prometheus, one, variableValues)),
      );
      return all.flat().filter((panel) => !EXPECTED_EMPTY_PANELS.test(panel));
    };
    await waitFor("every panel", { deadlineMs: 180_000, intervalMs: 5_000 }, async () => {
      const left = await empty();
      return left.length === 0 ? { value: undefined } : left.join("\n");
    });
    expect(await prometheus.listFiringAlerts()).toEqual([]);
    // PICTURES=<folder> collects two more minutes of data and renders the manual's dashboard images.
    const { PICTURES: folder } = process.env;
    if (folder === undefined || folder === "") return;
    await sleep(120_000);
    const all = {
      fleet: FLEET_DASHBOARD,
      cluster: CLUSTER_DASHBOARD,
      mysql: MYSQL_DASHBOARD,
      controller: CONTROLLER_DASHBOARD,
    };
    for (const [name, one] of Object.entries(all))
      writeFileSync(
        join(folder, `dashboard-${name}.svg`),
        await captureDashboardSvg(prometheus, one, { fromMs: plannedMs - 30_000, variableValues }),
      );
  }),
);

clusterTest(
  "an unschedulable exporter is reported while the cluster stays Ready and the old exporter keeps serving",
  async () => {
    await ensureHealthyCluster();
    const pending = async (): Promise<string> =>
      ((await readCluster(SHOP_CLUSTER))?.status?.pending ?? []).join("\n");
    const changedMs = Date.now();
    const exporter = { resources: { requests: { cpu: 1_000 } } };
    await patchClusterSpec(SHOP_CLUSTER, { monitoring: { exporter } });
    const expected =
      /^Setting up monitoring: waiting for exporter pod shop-exporter-\S+ to start: 0\/\d+ nodes/m;
    await measureTimeUntil("unschedulable exporter reported", changedMs, async () =>
      expected.test(await pending()),
    );
    expect((await readCluster(SHOP_CLUSTER))?.status?.phase).toBe("Ready");
    expect(await count("mysql_up == 1")).toBe(3);
    const fixedMs = Date.now();
    await patchClusterSpec(SHOP_CLUSTER, { monitoring: { exporter: null } });
    await measureTimeUntil("status.pending cleared", fixedMs, async () => (await pending()) === "");
  },
);

clusterTest(
  "PorpoiseNobodyWrites fires while two members are down and resolves when they return",
  async () => {
    await ensureHealthyCluster();
    const { primary } = getPrimaryAndTerm(await readClusterSnapshot(SHOP_CLUSTER));
    const others = ["shop-0", "shop-1", "shop-2"].filter((name) => name !== primary);
    const downMs = Date.now();
    const sets = others.map((name) => `statefulset/${name}`);
    // Pause the cluster, or the controller would scale them back up immediately.
    await patchClusterSpec(SHOP_CLUSTER, { paused: true });
    await kubectlInNamespace("scale", ...sets, "--replicas=0");
    await measureTimeUntil("PorpoiseNobodyWrites firing", downMs, () => isFiring("PorpoiseNobodyWrites"));
    const upMs = Date.now();
    await patchClusterSpec(SHOP_CLUSTER, { paused: false });
    await kubectlInNamespace("scale", ...sets, "--replicas=1");
    await ensureHealthyCluster();
    await measureTimeUntil(
      "PorpoiseNobodyWrites resolved",
      upMs,
      async () => !(await isFiring("PorpoiseNobodyWrites")),
    );
  },
);
