/**
 * `metrics.js CONFIG` runs alongside mysqld_exporter and serves the metrics of a whole cluster on one
 * endpoint (api/wire/metrics.ts). It runs until it is terminated.
 */
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { MetricsConfig } from "../../api/wire/metrics";
import { AutoIncrementScanner, queryAutoIncrementUsage } from "./autoIncrement";
import { withMemberConnection } from "./connection";
import { queryOldestLockWaitSeconds } from "./lockWaits";
import { runCustomQueries } from "./runQueries";
import { ExporterLoginManager } from "./login";
import { scrapeCluster, type ScrapeSources } from "./scrape";

/** Prometheus's default, which applies if the request does not specify a timeout. */
const DEFAULT_SCRAPE_TIMEOUT_MS = 10_000;
/** Partial results are sent this long before Prometheus times out. */
const RESPONSE_MARGIN_MS = 1_000;
const LOG_REPEAT_INTERVAL_MS = 600_000;

const CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

async function get(url: string, signal: AbortSignal): Promise<string> {
  const answer = await fetch(url, { signal });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`HTTP ${answer.status}: ${text.slice(0, 200).trim()}`);
  return text;
}

/** Logs each distinct problem once per interval, instead of on every scrape. */
function createDeduplicatingLogger(): (message: string) => void {
  const loggedAt = new Map<string, number>();
  return (message) => {
    const nowMs = Date.now();
    for (const [known, atMs] of loggedAt) if (nowMs - atMs > LOG_REPEAT_INTERVAL_MS) loggedAt.delete(known);
    if (loggedAt.has(message)) return;
    loggedAt.set(message, nowMs);
    console.error(JSON.stringify({ time: new Date(nowMs).toISOString(), level: "warn", message }));
  };
}

function createScrapeSources({ exporter, queries }: MetricsConfig): ScrapeSources {
  const log = createDeduplicatingLogger();
  const loginManager = exporter && new ExporterLoginManager(exporter);
  return {
    get,
    log,
    ...(loginManager && { refreshLogin: () => loginManager.refresh() }),
    ...(exporter && {
      readOldestLockWait: (member, signal) =>
        withMemberConnection(exporter, member, signal, queryOldestLockWaitSeconds),
      autoIncrement: new AutoIncrementScanner({
        scan: (member, signal) => withMemberConnection(exporter, member, signal, queryAutoIncrementUsage),
        nowMs: () => performance.now(),
        log,
      }),
    }),
    ...(queries && {
      runCustomQueries: (member, labels, signal) =>
        runCustomQueries(queries, member, { labels, signal, log }),
    }),
  };
}

function computeTimeoutMs(timeoutHeader: string | undefined): number {
  const seconds = Number(timeoutHeader ?? 0);
  return Math.max(
    RESPONSE_MARGIN_MS,
    (seconds > 0 ? seconds * 1_000 : DEFAULT_SCRAPE_TIMEOUT_MS) - RESPONSE_MARGIN_MS,
  );
}

function main([file]: readonly string[]): void {
  if (file === undefined) throw new Error("usage: metrics.js CONFIG.json");
  const config = JSON.parse(readFileSync(file, "utf8")) as MetricsConfig;
  const sources = createScrapeSources(config);
  // Concurrent requests share one scrape of the members.
  let inFlight: Promise<string> | undefined;
  const answer = (limit: number): Promise<string> => {
    inFlight ??= scrapeCluster(config, sources, AbortSignal.timeout(limit)).finally(
      () => (inFlight = undefined),
    );
    return inFlight;
  };
  const server = createServer((request, response) => {
    const { pathname } = new URL(request.url ?? "/", "http://localhost");
    if (pathname === "/healthz") return void response.end("ok\n");
    if (pathname !== "/metrics")
      return void response.writeHead(404).end(`${pathname} not found: metrics are served at /metrics\n`);
    const timeoutHeader = request.headers["x-prometheus-scrape-timeout-seconds"];
    answer(computeTimeoutMs(typeof timeoutHeader === "string" ? timeoutHeader : undefined)).then(
      (text) => response.writeHead(200, { "content-type": CONTENT_TYPE }).end(text),
      (error: unknown) => response.writeHead(500).end(`${String(error)}\n`),
    );
  });
  server.listen(config.listen.port, config.listen.host);
  for (const signal of ["SIGTERM", "SIGINT"] as const)
    process.once(signal, () => {
      server.close(() => process.exit(0));
      server.closeIdleConnections();
    });
}

main(process.argv.slice(2));
