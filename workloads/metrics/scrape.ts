/**
 * Collects each member's metrics from its agent and from mysqld_exporter, and labels them with the member. An
 * unresponsive member loses only its own metrics.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { MYSQL_ADMIN_PORT } from "../../api/wire/agent";
import type { ExporterConfig, MetricsConfig, MonitoredMember } from "../../api/wire/metrics";
import { addMetricAliases } from "./aliases";
import type { AutoIncrementScanner } from "./autoIncrement";
import {
  parseMetricFamilies,
  buildGauge,
  mergeMetricFamilies,
  formatMetricFamilies,
  type MetricFamilies,
  type MetricLabels,
} from "./exposition";
import { buildLockWaitMetric, countLockWaits } from "./lockWaits";

/** Members that respond within this time are chosen in order, so cluster-wide metrics keep one source. */
const SOURCE_PREFERENCE_MS = 1_000;

export interface ScrapeSources {
  /** Returns the response body. @throws Error on a timeout or an unsuccessful status. */
  get(url: string, signal: AbortSignal): Promise<string>;
  refreshLogin?(): Promise<void>;
  runCustomQueries?(
    member: MonitoredMember,
    labels: MetricLabels,
    signal: AbortSignal,
  ): Promise<MetricFamilies>;
  /** Returns the age of the member's oldest lock wait, in seconds. */
  readOldestLockWait?(member: MonitoredMember, signal: AbortSignal): Promise<number>;
  readonly autoIncrement?: Pick<AutoIncrementScanner, "scanIfDue" | "buildMetrics">;
  log(message: string): void;
}

interface AgentScrape {
  readonly member: MonitoredMember;
  readonly labels: MetricLabels;
  readonly role: string;
  /** All of the server's connections are in use. */
  readonly isFull: boolean;
  readonly families: MetricFamilies;
}

/** Returns all of the cluster's metrics as text. A member's failure never causes a rejection. */
export async function scrapeCluster(
  config: MetricsConfig,
  sources: ScrapeSources,
  signal: AbortSignal,
): Promise<string> {
  const { namespace, cluster, exporter, members } = config;
  if (exporter)
    await sources
      .refreshLogin?.()
      .catch((error: unknown) =>
        sources.log(`failed to refresh the exporter's credentials: ${String(error)}`),
      );
  const context = { sources, signal };
  const scrapes = members.map((member) => ({
    member,
    agent: scrapeAgent(config, { member, sources, signal }),
  }));
  const agents = scrapes.map(({ agent }) => agent);
  // No request waits for another member's response, which could use up the whole time limit.
  const parts = await Promise.all([
    ...agents.map(async (agent) => (await agent).families),
    ...scrapes.map((scrape) => scrapeServer(exporter, scrape, context)),
    findClusterMetricsSource(members, agents).then((source) =>
      source ? scrapeClusterWide(config, source, context) : new Map(),
    ),
  ]);
  const { autoIncrement } = sources;
  if (autoIncrement) {
    const primary = (await Promise.all(agents)).find(({ role }) => role === "primary");
    if (primary) void autoIncrement.scanIfDue(primary.member);
    parts.push(autoIncrement.buildMetrics({ namespace, cluster, instance: cluster }));
  }
  return formatMetricFamilies(mergeMetricFamilies(parts));
}

/** Returns a suitable member without waiting for silent ones, or undefined if there is none. */
async function findClusterMetricsSource(
  members: readonly MonitoredMember[],
  agents: readonly Promise<AgentScrape>[],
): Promise<AgentScrape | undefined> {
  const none = Promise.all(agents).then(() => undefined);
  await Promise.race([none, sleep(SOURCE_PREFERENCE_MS)]);
  return new Promise((resolve, reject) => {
    for (const agent of agents)
      agent.then((one) => {
        const roles = members.map((member) => (member === one.member ? one : { member, role: "unknown" }));
        if (selectClusterMetricsSource(roles)) resolve(one);
      }, reject);
    none.then(resolve, reject);
  });
}

interface ScrapeContext {
  readonly sources: ScrapeSources;
  readonly signal: AbortSignal;
}

const ROLE_HELP = "The member's current role, in the role label. The value is always 1";
const AGENT_UP_HELP = "Whether the member's agent responded (1) or not (0)";

/** Returns the agent's metrics and the member's current role. */
async function scrapeAgent(
  { namespace, cluster }: MetricsConfig,
  { member, sources, signal }: ScrapeContext & { readonly member: MonitoredMember },
): Promise<AgentScrape> {
  const { instance, host, healthPort } = member;
  const text = await sources.get(`http://${host}:${healthPort}/metrics`, signal).catch(() => "");
  const role = /^porpoise_role\{role="(\w+)"\} 1$/m.exec(text)?.[1] ?? "unknown";
  // Agent metrics have no role label, because changing a label starts a new series. That would hide failovers
  // from counters and reset a volume's growth rate.
  const stableLabels = { namespace, cluster, instance };
  const labels = { ...stableLabels, role };
  const families = new Map([
    ...parseMetricFamilies(text, stableLabels),
    ...(text === "" ? [] : buildGauge("porpoise_role", ROLE_HELP, [labels, 1])),
    ...buildGauge("porpoise_agent_up", AGENT_UP_HELP, [stableLabels, Number(text !== "")]),
  ]);
  return { member, labels, role, isFull: /^porpoise_connections_used_up 1$/m.test(text), families };
}

/** Returns mysqld_exporter's metrics for one member. */
async function scrapeServer(
  exporter: ExporterConfig | undefined,
  { member, agent }: { readonly member: MonitoredMember; readonly agent: Promise<AgentScrape> },
  { sources, signal }: ScrapeContext,
): Promise<MetricFamilies> {
  if (!exporter || member.port === undefined) return new Map();
  try {
    const probe = { exporterUrl: exporter.url, collectors: exporter.collectors?.each };
    const text = await probeServer(probe, { member, agent }, { sources, signal });
    const lockWaitSeconds = await measureLockWait(text, member, { sources, signal });
    const { labels } = await agent;
    return mergeMetricFamilies([
      addMetricAliases(parseMetricFamilies(text, labels)),
      buildLockWaitMetric(lockWaitSeconds, labels),
    ]);
  } catch (error) {
    const { labels } = await agent;
    sources.log(`failed to scrape ${member.instance}: ${String(error)}`);
    return buildGauge("mysql_up", "Whether the MySQL server is up.", [labels, 0]);
  }
}

/** If the server rejects the exporter because it is full, asks again on the administrative interface. */
async function probeServer(
  { exporterUrl, collectors }: { readonly exporterUrl: string; readonly collectors?: readonly string[] },
  { member, agent }: { readonly member: MonitoredMember; readonly agent: AgentScrape | Promise<AgentScrape> },
  { sources, signal }: ScrapeContext,
): Promise<string> {
  const { host, port = 0 } = member;
  const text = await sources.get(buildProbeUrl(exporterUrl, { host, port }, collectors), signal);
  if (!/^mysql_up 0$/m.test(text) || !(await agent).isFull) return text;
  return sources.get(buildProbeUrl(exporterUrl, { host, port: MYSQL_ADMIN_PORT }, collectors), signal);
}

/** Connects to MySQL only if the exporter's response shows a waiting session. */
async function measureLockWait(
  exporterText: string,
  member: MonitoredMember,
  { sources, signal }: ScrapeContext,
): Promise<number | undefined> {
  const waiting = countLockWaits(exporterText);
  if (waiting === undefined || waiting === 0) return waiting;
  return sources.readOldestLockWait?.(member, signal).catch((error: unknown) => {
    sources.log(`failed to read the lock waits of ${member.instance}: ${String(error)}`);
    return undefined;
  });
}

function buildProbeUrl(
  exporter: string,
  { host, port }: { readonly host: string; readonly port: number },
  collectors: readonly string[] = [],
): string {
  const query = new URLSearchParams([["target", `${host}:${port}`]]);
  for (const one of collectors) query.append("collect[]", one);
  return `${exporter}/probe?${query.toString()}`;
}

/**
 * Selects a replica to query for the metrics that are the same on all members. The primary is used only if it
 * is the sole member with data, and not while its replicas are down, when it is already under more load.
 * Pure.
 */
export function selectClusterMetricsSource<T extends Pick<AgentScrape, "member" | "role">>(
  all: readonly T[],
): T | undefined {
  const withData = all.filter(({ member }) => member.port !== undefined);
  const eligibleRoles = withData.length === 1 ? ["primary"] : ["replica"];
  return withData.find(({ role }) => eligibleRoles.includes(role));
}

/**
 * These metrics use the cluster's name as their instance label, because the queried member can change between
 * scrapes.
 */
async function scrapeClusterWide(
  { namespace, cluster, exporter, queries }: MetricsConfig,
  agent: AgentScrape,
  { sources, signal }: ScrapeContext,
): Promise<MetricFamilies> {
  const labels = { namespace, cluster, instance: cluster };
  const { member } = agent;
  const once = exporter?.collectors?.once ?? [];
  const tables = async (): Promise<MetricFamilies> => {
    if (!exporter || once.length === 0) return new Map();
    const probe = { exporterUrl: exporter.url, collectors: once };
    const text = await probeServer(probe, { member, agent }, { sources, signal });
    // Server and exporter health is reported per member.
    return new Map(
      [...parseMetricFamilies(text, labels)].filter(([name]) => !/^mysql_(up|exporter_)/.test(name)),
    );
  };
  const custom =
    queries && sources.runCustomQueries ? sources.runCustomQueries(member, labels, signal) : new Map();
  const logFailure = (error: unknown): MetricFamilies => {
    sources.log(`failed to collect cluster-wide metrics from ${member.instance}: ${String(error)}`);
    return new Map();
  };
  return mergeMetricFamilies(
    await Promise.all([tables().catch(logFailure), Promise.resolve(custom).catch(logFailure)]),
  );
}
