/**
 * Checks metric names against the rules of `promtool check metrics` and
 * https://prometheus.io/docs/practices/naming. Names from earlier releases remain as aliases.
 */
import { expect, test } from "vitest";
import { createAgentMetrics } from "../../../agent/http/metrics";
import { EMPTY_MEMBER_HISTORY } from "../../../agent/topology/history";
import { HealthServer } from "../../../capabilities/core/startup/healthServer";
import { createControllerMetrics } from "../../../capabilities/core/metrics/metrics";
import { buildSampleCluster, buildSampleMemberStatus } from "../../kit/controller/fakes";
import { AdmissionMetrics } from "../../../webhooks/metrics";

const NOW = 1_800_000_000;
const LABELS = /(\w+)="((?:[^"\\]|\\.)*)"(?:,|$)/g;

interface Family {
  readonly help: string;
  readonly type: string;
  /** Values by metric name and label text. */
  readonly samples: Map<string, number>;
}

/** Parses the Prometheus text format. @throws Error on an invalid line. */
function parse(text: string): ReadonlyMap<string, Family> {
  const families = new Map<string, Family>();
  let help = "";
  for (const line of text.split("\n").filter((one) => one !== "")) {
    const [, what, name = "", rest = ""] = /^# (HELP|TYPE) (\w+) (.*)$/.exec(line) ?? [];
    if (what === "HELP") help = rest;
    else if (what === "TYPE") families.set(name, { help, type: rest, samples: new Map() });
    else addSample(families, line);
  }
  return families;
}

function addSample(families: ReadonlyMap<string, Family>, line: string): void {
  const found = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? ([+-]?(?:inf|nan|[\d.]+(?:e[+-]?\d+)?))$/i.exec(line);
  const [, name = "", labels = "", value = ""] = found ?? [];
  const family = families.get(name) ?? families.get(name.replace(/_(bucket|sum|count)$/, ""));
  if (family === undefined || labels.replace(LABELS, "") !== "") throw new Error(`invalid sample: ${line}`);
  family.samples.set(name + labels, Number(value));
}

const UNITS = /_(ms|milliseconds|us|ns|minutes|hours|days|s|sec|kb|mb|gb|kilobytes|megabytes|percent)(_|$)/;

function findNamingViolations(name: string, { help, type, samples }: Family): string[] {
  const isTime = type === "gauge" && [...samples.values()].some((value) => value > 1e9);
  const rules: readonly (readonly [boolean, string])[] = [
    [help === "", "has no help text"],
    [/[A-Z:]/.test(name), "has capitals or colons"],
    [UNITS.test(name), "has another unit than seconds or bytes"],
    [(type === "counter") !== name.endsWith("_total"), "ends in _total if it is a counter, and only then"],
    [type !== "histogram" && /_(count|sum|bucket)$/.test(name), "ends as a histogram's part"],
    [/(^|_)(gauge|counter|histogram|summary)(_|$)/.test(name), "names its type"],
    [
      isTime !== name.endsWith("_timestamp_seconds"),
      "ends in _timestamp_seconds if it is a time, and only then",
    ],
  ];
  return rules.flatMap(([isBroken, rule]) => (isBroken ? [`${name} ${rule}`] : []));
}

async function controllerText(): Promise<string> {
  const monitor = new HealthServer();
  const lastEnd = { at: new Date(NOW * 1_000).toISOString() };
  const crashedMember = { name: "shop-0", role: "replica", ready: false, lastEnd } as const;
  const metrics = createControllerMetrics({
    queueDepth: () => 1,
    longestWaitMs: () => 10,
    watches: () => [{ watch: "pods", ageMs: 1_000, missedChanges: 3, isDenied: false }],
    namespaces: () => [{ namespace: "retail", isDenied: false }],
    cachedClusters: () => [{ ...buildSampleCluster(), status: { members: [crashedMember] } }],
    backupHistory: () => ({
      expectedSinceMs: NOW * 1_000,
      lastFull: { key: "retail/sunday", name: "sunday", endedMs: NOW * 1_000, sizeBytes: 1_024 },
    }),
    schedules: () => [
      {
        apiVersion: "porpoise.dev/v1",
        kind: "MySQLBackupSchedule",
        metadata: { name: "nightly", namespace: "retail" },
        spec: { cluster: "shop", schedule: "30 2 * * *", restoreTest: { schedule: "0 6 * * *" } },
        status: {
          restoreTest: {
            activeSince: "2020-01-01T00:00:00Z",
            lastSuccess: { backup: "sunday", endTime: lastEnd.at, recoverySeconds: 60 },
          },
        },
      },
    ],
    backups: () => [{ cluster: "retail/shop", endedSeconds: NOW }],
    archives: () => [
      { cluster: "retail/shop", lagSeconds: 12, windowStartSeconds: NOW, windowEndSeconds: NOW },
    ],
  });
  metrics.lastResync.set(NOW);
  metrics.certificateExpiry.set(NOW);
  metrics.recordApiRequest({ verb: "get", kind: "Secret", status: 200, seconds: 0.01 });
  monitor.addRegistry(metrics.registry);
  return monitor.metrics();
}

function agentText(): Promise<string> {
  const metrics = createAgentMetrics({
    status: () => buildSampleMemberStatus("shop-0", { lagMs: 1_500 }),
    history: () => ({ ...EMPTY_MEMBER_HISTORY, electionsStarted: 2, electionsWon: 1, outageMs: 850 }),
    canCommit: () => false,
    waitingCommits: () => 3,
    certificateExpiresAt: () => NOW * 1_000,
  });
  return metrics.text();
}

test.each([
  ["the controller's", controllerText, 15],
  ["admission's", () => new AdmissionMetrics(() => NOW).registry.metrics(), 5],
  ["an agent's", agentText, 12],
])("%s metrics follow the Prometheus naming conventions", async (_, text, minFamilies) => {
  const families = await text().then(parse);
  const ours = [...families].filter(([name]) => name.startsWith("porpoise_"));
  expect(ours.length).toBeGreaterThanOrEqual(minFamilies);
  expect(ours.flatMap(([name, family]) => findNamingViolations(name, family))).toEqual([]);
});
