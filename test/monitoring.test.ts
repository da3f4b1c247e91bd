/**
 * Checks that docs/monitoring.md lists exactly the exposed metrics with their types and labels, and that
 * docs/troubleshooting.md does the same for events.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Registry } from "prom-client";
import { expect, test } from "vitest";
import { emptyHistory } from "../agent/topology/history";
import { createMetrics } from "../agent/http/metrics";
import type { MemberStatus } from "../api/wire/memberStatus";
import { EVENTS } from "../api/kinds/events";
import { Monitor } from "../capabilities/installation/monitor";
import { makeMetrics } from "../capabilities/run/metrics";
import { AdmissionMetrics } from "../webhooks/metrics";

const read = (page: string): string => readFileSync(join(__dirname, "../docs", page), "utf8");
const doc = read("monitoring.md");

interface Described {
  readonly name: string;
  readonly type: string;
  readonly labels: readonly string[];
}

/** Parses the table that follows the given introduction. */
function documented(title: string): Described[] {
  const part = doc.split(`${title}:\n`)[1]?.split(/\n\n(?!\|)/)[0] ?? "";
  return part
    .split("\n")
    .map((row) => row.split("|").map((cell) => cell.trim()))
    .filter(([, name]) => name?.startsWith("`porpoise_"))
    .map(([, name = "", type = "", labels = ""]) => ({
      name: name.replaceAll("`", ""),
      type,
      labels: [...labels.matchAll(/`(\w+)`/g)].map((found) => found[1] ?? "").sort(),
    }));
}

async function exposed(registry: Registry): Promise<Described[]> {
  const metrics = await registry.getMetricsAsJSON();
  return metrics.map(({ name, type }) => {
    const { labelNames = [] } = registry.getSingleMetric(name) as unknown as { labelNames?: string[] };
    return { name, type: String(type), labels: [...labelNames].sort() };
  });
}

const byName = (some: readonly Described[]) => [...some].sort((a, b) => a.name.localeCompare(b.name));

test("the manual lists exactly the controller's metrics", async () => {
  const { registry } = makeMetrics({
    depth: () => 0,
    oldestMs: () => 0,
    watches: () => [],
    namespaces: () => [],
  });
  expect(byName(documented("The controller exports these metrics"))).toEqual(byName(await exposed(registry)));
});

test("the manual lists exactly the admission metrics", async () => {
  const { registry } = new AdmissionMetrics(() => 0);
  expect(byName(documented("The admission pods export these metrics"))).toEqual(
    byName(await exposed(registry)),
  );
});

test("the metrics endpoint serves only Porpoise, process and Node.js metrics", async () => {
  const monitor = new Monitor();
  monitor.expose(
    makeMetrics({ depth: () => 3, oldestMs: () => 0, watches: () => [], namespaces: () => [] }).registry,
  );
  monitor.expose(new AdmissionMetrics(() => 0).registry);
  const text = await monitor.metrics();
  const names = [...text.matchAll(/^# TYPE (\S+)/gm)].map((found) => found[1] ?? "");
  expect(names.filter((name) => !/^(porpoise|process|nodejs)_/.test(name))).toEqual([]);
  expect(text).toContain("\nporpoise_queue_depth 3\n");
});

/** Reads labels from samples, so every labelled metric needs at least one sample. */
function shown(text: string): Described[] {
  return [...text.matchAll(/^# TYPE (\S+) (\S+)/gm)].map(([, name = "", type = ""]) => {
    const [, sample = ""] = new RegExp(`^${name}(?:_bucket)?\\{(.*?)\\}`, "m").exec(text) ?? [];
    const labels = [...sample.matchAll(/(\w+)="/g)].map(([, label = ""]) => label);
    return { name, type, labels: labels.filter((label) => label !== "le").sort() };
  });
}

test("the manual lists exactly the agent's metrics", async () => {
  const externalAcknowledgers = [{ user: "cdc", host: "10.0.0.9", at: "2026-01-01T00:00:00Z" }];
  const metrics = createMetrics({
    status: () =>
      ({
        role: "replica",
        term: 1,
        ready: true,
        mysqld: "running",
        errant: "",
        externalAcknowledgers,
      }) as MemberStatus,
    history: () => emptyHistory,
    canCommit: () => false,
    waiting: () => 0,
  });
  metrics.traffic.verb("fence", "ok", 0.015);
  metrics.traffic.message("heartbeat", "in");
  expect(byName(documented("Each agent exports these metrics"))).toEqual(byName(shown(await metrics.text())));
});

/** Reasons that are reserved for future features and never emitted. */
const RESERVED_EVENTS = ["ConfigUndone", "Upgraded", "Promoted", "Demoted", "Granted", "Revoked"];

test("the manual lists every emitted event with its type", () => {
  const rows = [...read("troubleshooting.md").matchAll(/^\| (`[A-Z].*?) +\| (Normal|Warning) +\|/gm)];
  const told = rows.flatMap(([, reasons = "", type = ""]) =>
    [...reasons.matchAll(/`(\w+)`/g)].map(([, reason = ""]) => [reason, type]),
  );
  const written = Object.entries(EVENTS).filter(([reason]) => !RESERVED_EVENTS.includes(reason));
  expect(told.sort()).toEqual(written.sort());
});
