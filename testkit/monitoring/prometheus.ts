/** Runs Debian's Prometheus on loopback with Porpoise's rules, and queries its metrics and alerts. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { dump } from "js-yaml";
import {
  clusterGroups,
  installationGroups,
  type RuleGroup,
} from "../../capabilities/monitoring/rules/groups";
import { panelsOf, queryOf, type Dashboard } from "../../capabilities/monitoring/dashboards/panel";
import { waitUntil } from "../waits";
import type { Started } from "./processes";

interface Sample {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [time: number, value: string];
}

interface Answer<T> {
  readonly status: string;
  readonly error?: string;
  readonly data?: { readonly result: readonly T[] };
}

/** All values are in seconds. */
export interface Span {
  readonly from: number;
  readonly to: number;
  readonly step: number;
}

export interface Course {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (readonly [time: number, value: string])[];
}

export interface Prometheus {
  ask(query: string): Promise<readonly Sample[]>;
  range(query: string, span: Span): Promise<readonly Course[]>;
  /** Returns the names of the firing alerts. */
  firing(): Promise<readonly string[]>;
  /**
   * Replaces the rules and keeps the data. The group names must change, because that is how the reload is
   * detected.
   */
  follow(groups: readonly RuleGroup[]): Promise<void>;
  /** Suspends or resumes the Prometheus process. */
  rest(isResting: boolean): void;
  /** Takes a TSDB snapshot and returns its directory. */
  snapshot(): Promise<string>;
}

export interface PrometheusOptions {
  readonly port: number;
  /** The `scrape_configs` of prometheus.yaml. */
  readonly scrapes: readonly object[];
  readonly intervalSeconds: number;
  /** Defaults to the rules for all clusters and for the controller. */
  readonly rules?: readonly RuleGroup[];
  /** The address of an Alertmanager. */
  readonly wakes?: string;
}

export async function startPrometheus(started: Started, options: PrometheusOptions): Promise<Prometheus> {
  const { port, scrapes, intervalSeconds, wakes } = options;
  const folder = join(started.directory, "prometheus");
  await mkdir(folder, { recursive: true });
  const interval = `${intervalSeconds}s`;
  const config = {
    global: { scrape_interval: interval, scrape_timeout: interval, evaluation_interval: interval },
    rule_files: ["rules.yaml"],
    scrape_configs: scrapes,
    ...(wakes !== undefined && {
      alerting: { alertmanagers: [{ static_configs: [{ targets: [wakes] }] }] },
    }),
  };
  const write = (groups: readonly RuleGroup[]): Promise<void> =>
    writeFile(join(folder, "rules.yaml"), dump({ groups }, { lineWidth: -1, noRefs: true }));
  await write(options.rules ?? [...clusterGroups(), ...installationGroups()]);
  await writeFile(join(folder, "prometheus.yaml"), dump(config, { lineWidth: -1 }));
  const child = started.program("prometheus", [
    ...[`--config.file=${folder}/prometheus.yaml`, `--storage.tsdb.path=${folder}/data`],
    "--web.enable-admin-api",
    `--web.listen-address=127.0.0.1:${port}`,
  ]);
  const get = async <T>(where: string, words: Readonly<Record<string, string>>): Promise<readonly T[]> => {
    const url = `http://127.0.0.1:${port}/api/v1/${where}?${new URLSearchParams(words).toString()}`;
    const answer = (await (await fetch(url)).json()) as Answer<T>;
    if (answer.status !== "success") throw new Error(`${words["query"]}: ${answer.error ?? ""}`);
    return answer.data?.result ?? [];
  };
  const ask = (query: string): Promise<readonly Sample[]> => get("query", { query });
  const range = (query: string, { from, to, step }: Span): Promise<readonly Course[]> =>
    get("query_range", { query, start: String(from), end: String(to), step: String(step) });
  await waitUntil(
    "Prometheus",
    () =>
      ask("vector(1)").then(
        (found) => found.length === 1,
        () => false,
      ),
    60_000,
  );
  const firing = async (): Promise<readonly string[]> =>
    (await ask('ALERTS{alertstate="firing"}')).map(({ metric }) => metric["alertname"] ?? "");
  const follow = async (groups: readonly RuleGroup[]): Promise<void> => {
    await write(groups);
    child.kill("SIGHUP");
    const wanted = groups.map(({ name }) => name).sort();
    const isLoaded = async (): Promise<boolean> => {
      const answer = await fetch(`http://127.0.0.1:${port}/api/v1/rules`);
      const { data } = (await answer.json()) as { readonly data: { readonly groups: readonly RuleGroup[] } };
      return JSON.stringify(data.groups.map(({ name }) => name).sort()) === JSON.stringify(wanted);
    };
    await waitUntil("Prometheus to reload its rules", isLoaded);
  };
  const rest = (isResting: boolean): void => void child.kill(isResting ? "SIGSTOP" : "SIGCONT");
  const snapshot = async (): Promise<string> => {
    const url = `http://127.0.0.1:${port}/api/v1/admin/tsdb/snapshot`;
    const { data } = (await (await fetch(url, { method: "POST" })).json()) as { data: { name: string } };
    return join(folder, "data/snapshots", data.name);
  };
  return { ask, range, firing, follow, rest, snapshot };
}

/** Returns "<panel>: <query>" for every dashboard query that has no data. */
export async function emptyPanels(
  { ask }: Prometheus,
  dashboard: Dashboard,
  chosen: Readonly<Record<string, string>>,
): Promise<readonly string[]> {
  const filled = (query: string): string =>
    Object.entries(chosen).reduce((text, [name, value]) => text.replaceAll(`$${name}`, value), query);
  const queries = panelsOf(dashboard).flatMap(({ title, queries: own }) =>
    Object.values(own).map((query) => [title, filled(queryOf(query, dashboard.of))] as const),
  );
  const found = await Promise.all(
    queries.map(async ([title, query]) => ({ title, query, has: await ask(query) })),
  );
  return found.filter(({ has }) => has.length === 0).map(({ title, query }) => `${title}: ${query}`);
}
