/**
 * Tests `spec.monitoring` with a plain Prometheus configured from examples/monitoring/prometheus.yaml.
 * Targets are discovered by annotation, and alerts fire only for real problems.
 */
import { writeFileSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { load } from "js-yaml";
import { afterAll, beforeAll, expect } from "vitest";
import { CLUSTER } from "../../../capabilities/monitoring/dashboards/cluster";
import { CONTROLLER_DASHBOARD } from "../../../capabilities/monitoring/dashboards/controller";
import { FLEET } from "../../../capabilities/monitoring/dashboards/fleet";
import { MYSQL } from "../../../capabilities/monitoring/dashboards/mysql";
import { CHECKOUT } from "../../../scripts/lib/directories";
import { killInPod } from "../../../sandbox/faults";
import { admin, kubectl } from "../../../sandbox/kube";
import { readCluster, readPods, readView } from "../../../testkit/cluster/read";
import { longestSilence } from "../../../testkit/clients/outage";
import { leadershipOf } from "../../../testkit/faults/incident";
import { loadExporter } from "../../../testkit/monitoring/image";
import { pictureOf } from "../../../testkit/monitoring/pictures/pictures";
import { Started } from "../../../testkit/monitoring/processes";
import { emptyPanels, startPrometheus, type Prometheus } from "../../../testkit/monitoring/prometheus";
import { sleep, waitFor } from "../../../testkit/waits";
import { recordGap } from "../gaps";
import { patchSpec, switchTo } from "../members";
import { NAMESPACE, podOf, scenario, SHOP, underWriters, wholeShop } from "../shop";

const EXAMPLE = join(CHECKOUT, "examples/monitoring/prometheus.yaml");
const SECONDS = 5;
/** Matches panels that stay empty without backups, an archive or days of data. */
const NOT_HERE = /backup|restor|archive/i;

let started: Started;
let prometheus: Prometheus;

/**
 * Returns the example's scrape configs with a kubeconfig added, because Prometheus runs outside the sandbox.
 */
async function scrapes(): Promise<readonly object[]> {
  const { scrape_configs: all } = load(await readFile(EXAMPLE, "utf8")) as {
    readonly scrape_configs: readonly { readonly kubernetes_sd_configs: readonly object[] }[];
  };
  const kubeconfig_file = admin().kubeconfig;
  return all.map((one) => ({
    ...one,
    kubernetes_sd_configs: one.kubernetes_sd_configs.map((each) => ({ ...each, kubeconfig_file })),
  }));
}

beforeAll(async () => {
  await loadExporter();
  started = new Started(await mkdtemp(join(tmpdir(), "porpoise-monitoring-")));
  const options = { port: 29_191, scrapes: await scrapes(), intervalSeconds: SECONDS };
  prometheus = await startPrometheus(started, options);
}, 600_000);

afterAll(async () => {
  await started.close();
  await rm(started.directory, { recursive: true });
  await patchSpec(SHOP, { monitoring: null }).catch(() => undefined);
}, 120_000);

const count = async (query: string): Promise<number> => (await prometheus.ask(query)).length;

/** Waits for the condition, then records and returns the milliseconds elapsed since `sinceMs`. */
async function until(what: string, sinceMs: number, holds: () => Promise<boolean>): Promise<number> {
  await waitFor(what, { deadlineMs: 600_000, everyMs: 1_000 }, async () =>
    (await holds()) ? { value: undefined } : "not yet",
  );
  const ms = Date.now() - sinceMs;
  recordGap(what, ms);
  return ms;
}

const fires = async (name: string): Promise<boolean> => (await prometheus.firing()).includes(name);

scenario("enabling monitoring under load restarts no MySQL pod, and every member is scraped", () =>
  underWriters({}, async () => {
    const before = (await readPods(SHOP)).map(({ uid }) => uid).sort();
    const sinceMs = Date.now();
    await patchSpec(SHOP, { monitoring: {} });
    await until(
      "monitoring turned on, all members seen",
      sinceMs,
      async () => (await count("mysql_up == 1")) === 3,
    );
    expect((await readPods(SHOP)).map(({ uid }) => uid).sort()).toEqual(before);
    expect((await readCluster(SHOP))?.status?.phase).toBe("Ready");
  }),
);

scenario("after a switchover and a failover, no dashboard panel is empty and no alert fires", () =>
  underWriters({}, async (writers) => {
    const { primary } = leadershipOf(await wholeShop());
    const to = primary === "shop-1" ? "shop-2" : "shop-1";
    const plannedMs = Date.now();
    await switchTo(SHOP, to);
    await writers.awaitOk(Date.now(), 30_000);
    recordGap(
      "planned switchover, monitored",
      longestSilence(writers.entries(), { from: plannedMs, to: Date.now() })?.ms ?? 0,
    );
    await wholeShop();
    const { at } = await killInPod(podOf(to), "mysqld");
    await writers.awaitOk(Date.now(), 60_000);
    recordGap(
      "failover, monitored",
      longestSilence(writers.entries(), { from: at, to: Date.now() })?.ms ?? 0,
    );
    await wholeShop();
    const chosen = { namespace: NAMESPACE, cluster: SHOP.name, instance: ".*" };
    const empty = async (): Promise<readonly string[]> => {
      const dashboards = [FLEET, CLUSTER, MYSQL, CONTROLLER_DASHBOARD];
      const all = await Promise.all(dashboards.map((one) => emptyPanels(prometheus, one, chosen)));
      return all.flat().filter((panel) => !NOT_HERE.test(panel));
    };
    await waitFor("every panel", { deadlineMs: 180_000, everyMs: 5_000 }, async () => {
      const left = await empty();
      return left.length === 0 ? { value: undefined } : left.join("\n");
    });
    expect(await prometheus.firing()).toEqual([]);
    // PICTURES=<folder> collects two more minutes of data and renders the manual's dashboard images.
    const { PICTURES: folder } = process.env;
    if (folder === undefined || folder === "") return;
    await sleep(120_000);
    const all = { fleet: FLEET, cluster: CLUSTER, mysql: MYSQL, controller: CONTROLLER_DASHBOARD };
    for (const [name, one] of Object.entries(all))
      writeFileSync(
        join(folder, `dashboard-${name}.svg`),
        await pictureOf(prometheus, one, { fromMs: plannedMs - 30_000, chosen }),
      );
  }),
);

scenario(
  "an unschedulable exporter is reported while the cluster stays Ready and the old exporter keeps serving",
  async () => {
    await wholeShop();
    const pending = async (): Promise<string> =>
      ((await readCluster(SHOP))?.status?.pending ?? []).join("\n");
    const changedMs = Date.now();
    const exporter = { resources: { requests: { cpu: 1_000 } } };
    await patchSpec(SHOP, { monitoring: { exporter } });
    const says = /^Setting up monitoring: waiting for exporter pod shop-exporter-\S+ to start: 0\/\d+ nodes/m;
    await until("unschedulable exporter reported", changedMs, async () => says.test(await pending()));
    expect((await readCluster(SHOP))?.status?.phase).toBe("Ready");
    expect(await count("mysql_up == 1")).toBe(3);
    const mendedMs = Date.now();
    await patchSpec(SHOP, { monitoring: { exporter: null } });
    await until("status.pending cleared", mendedMs, async () => (await pending()) === "");
  },
);

scenario("PorpoiseNobodyWrites fires while two members are down and resolves when they return", async () => {
  await wholeShop();
  const { primary } = leadershipOf(await readView(SHOP));
  const others = ["shop-0", "shop-1", "shop-2"].filter((name) => name !== primary);
  const downMs = Date.now();
  const sets = others.map((name) => `statefulset/${name}`);
  // Pause the cluster, or the controller would scale them back up immediately.
  await patchSpec(SHOP, { paused: true });
  await kubectl(["-n", NAMESPACE, "scale", ...sets, "--replicas=0"]);
  await until("PorpoiseNobodyWrites firing", downMs, () => fires("PorpoiseNobodyWrites"));
  const upMs = Date.now();
  await patchSpec(SHOP, { paused: false });
  await kubectl(["-n", NAMESPACE, "scale", ...sets, "--replicas=1"]);
  await wholeShop();
  await until("PorpoiseNobodyWrites resolved", upMs, async () => !(await fires("PorpoiseNobodyWrites")));
});
