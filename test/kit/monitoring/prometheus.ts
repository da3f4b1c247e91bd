/** Runs Debian's Prometheus on loopback with Porpoise's rules, and queries its metrics and alerts. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { dump } from "js-yaml";
import {
  buildClusterRuleGroups,
  buildInstallationRuleGroups,
  type PrometheusRuleGroup,
} from "../../../capabilities/monitoring/rules/groups";
import {
  listDashboardPanels,
  expandPanelQuery,
  type DashboardDefinition,
} from "../../../capabilities/monitoring/dashboards/panel";
import { waitUntil } from "../waits";
import type { TestProcessGroup } from "./processes";

interface Sample {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [time: number, value: string];
}

interface QueryResponse<T> {
  readonly status: string;
  readonly error?: string;
  readonly data?: { readonly result: readonly T[] };
}

/** All values are in seconds. */
export interface PrometheusQueryRange {
  readonly from: number;
  readonly to: number;
  readonly step: number;
}

export interface PrometheusRangeSeries {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (readonly [time: number, value: string])[];
}

export interface TestPrometheus {
  queryInstant(query: string): Promise<readonly Sample[]>;
  queryRange(query: string, span: PrometheusQueryRange): Promise<readonly PrometheusRangeSeries[]>;
  /** Returns the names of the firing alerts. */
  listFiringAlerts(): Promise<readonly string[]>;
  /**
   * Replaces the rules and keeps the data. The group names must change, because that is how the reload is
   * detected.
   */
  reloadRules(groups: readonly PrometheusRuleGroup[]): Promise<void>;
  /** Suspends or resumes the Prometheus process. */
  setPaused(isPaused: boolean): void;
  /** Takes a TSDB snapshot and returns its directory. */
  snapshot(): Promise<string>;
}

export interface PrometheusOptions {
  readonly port: number;
  /** The `scrape_configs` of prometheus.yaml. */
  readonly scrapeConfigs: readonly object[];
  readonly intervalSeconds: number;
  /** Defaults to the rules for all clusters and for the controller. */
  readonly rules?: readonly PrometheusRuleGroup[];
  readonly alertmanagerAddress?: string;
  readonly externalLabels?: Readonly<Record<string, string>>;
}

export async function startPrometheus(
  processes: TestProcessGroup,
  options: PrometheusOptions,
): Promise<TestPrometheus> {
  const { port, scrapeConfigs, intervalSeconds, alertmanagerAddress } = options;
  const folder = join(processes.directory, "prometheus");
  await mkdir(folder, { recursive: true });
  const interval = `${intervalSeconds}s`;
  const config = {
    global: {
      scrape_interval: interval,
      scrape_timeout: interval,
      evaluation_interval: interval,
      external_labels: options.externalLabels ?? {},
    },
    rule_files: ["rules.yaml"],
    scrape_configs: scrapeConfigs,
    ...(alertmanagerAddress !== undefined && {
      alerting: { alertmanagers: [{ static_configs: [{ targets: [alertmanagerAddress] }] }] },
    }),
  };
  const write = (groups: readonly PrometheusRuleGroup[]): Promise<void> =>
    writeFile(join(folder, "rules.yaml"), dump({ groups }, { lineWidth: -1, noRefs: true }));
  await write(options.rules ?? [...buildClusterRuleGroups(), ...buildInstallationRuleGroups()]);
  await writeFile(join(folder, "prometheus.yaml"), dump(config, { lineWidth: -1 }));
  const child = processes.runMonitoringProgram("prometheus", [
    ...[`--config.file=${folder}/prometheus.yaml`, `--storage.tsdb.path=${folder}/data`],
    "--web.enable-admin-api",
    // By default, a changed summary would take a minute to reach Alertmanager.
    "--rules.alert.resend-delay=10s",
    `--web.listen-address=127.0.0.1:${port}`,
  ]);
  const get = async <T>(
    where: string,
    parameters: Readonly<Record<string, string>>,
  ): Promise<readonly T[]> => {
    const url = `http://127.0.0.1:${port}/api/v1/${where}?${new URLSearchParams(parameters).toString()}`;
    const response = (await (await fetch(url)).json()) as QueryResponse<T>;
    if (response.status !== "success") throw new Error(`${parameters["query"]}: ${response.error ?? ""}`);
    return response.data?.result ?? [];
  };
  const queryInstant = (query: string): Promise<readonly Sample[]> => get("query", { query });
  const queryRange = (
    query: string,
    { from, to, step }: PrometheusQueryRange,
  ): Promise<readonly PrometheusRangeSeries[]> =>
    get("query_range", { query, start: String(from), end: String(to), step: String(step) });
  await waitUntil(
    "Prometheus",
    () =>
      queryInstant("vector(1)").then(
        (found) => found.length === 1,
        () => false,
      ),
    60_000,
  );
  const listFiringAlerts = async (): Promise<readonly string[]> =>
    (await queryInstant('ALERTS{alertstate="firing"}')).map(({ metric }) => metric["alertname"] ?? "");
  const reloadRules = async (groups: readonly PrometheusRuleGroup[]): Promise<void> => {
    await write(groups);
    child.kill("SIGHUP");
    const expected = groups.map(({ name }) => name).sort();
    const isLoaded = async (): Promise<boolean> => {
      const response = await fetch(`http://127.0.0.1:${port}/api/v1/rules`);
      const { data } = (await response.json()) as {
        readonly data: { readonly groups: readonly PrometheusRuleGroup[] };
      };
      return JSON.stringify(data.groups.map(({ name }) => name).sort()) === JSON.stringify(expected);
    };
    await waitUntil("Prometheus to reload its rules", isLoaded);
  };
  const setPaused = (isPaused: boolean): void => void child.kill(isPaused ? "SIGSTOP" : "SIGCONT");
  const snapshot = async (): Promise<string> => {
    const url = `http://127.0.0.1:${port}/api/v1/admin/tsdb/snapshot`;
    const { data } = (await (await fetch(url, { method: "POST" })).json()) as { data: { name: string } };
    return join(folder, "data/snapshots", data.name);
  };
  return { queryInstant, queryRange, listFiringAlerts, reloadRules, setPaused, snapshot };
}

/** Returns "<panel>: <query>" for every dashboard query that has no data. */
export async function findEmptyDashboardPanels(
  { queryInstant: runQuery }: TestPrometheus,
  dashboard: DashboardDefinition,
  variables: Readonly<Record<string, string>>,
): Promise<readonly string[]> {
  const substituteVariables = (query: string): string =>
    Object.entries(variables).reduce((text, [name, value]) => text.replaceAll(`$${name}`, value), query);
  const queries = listDashboardPanels(dashboard).flatMap(({ title, queries: own }) =>
    Object.values(own).map(
      (query) => [title, substituteVariables(expandPanelQuery(query, dashboard.labelMatchers))] as const,
    ),
  );
  const found = await Promise.all(
    queries.map(async ([title, query]) => ({ title, query, has: await runQuery(query) })),
  );
  return found.filter(({ has }) => has.length === 0).map(({ title, query }) => `${title}: ${query}`);
}
