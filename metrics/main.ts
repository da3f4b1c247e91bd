/**
 * `metrics.js CONFIG` runs alongside mysqld_exporter and serves the metrics of a whole cluster on one
 * endpoint (api/wire/metrics.ts). It runs until it is terminated.
 */
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { MetricsConfig } from "../api/wire/metrics";
import { askOwn } from "./ask";
import { LoginKeeper } from "./login";
import { scrape, type Sources } from "./scrape";

/** Prometheus's default, which applies if the request does not specify a timeout. */
const LIMIT_MS = 10_000;
/** Partial results are sent this long before Prometheus times out. */
const LEFT_MS = 1_000;
const AGAIN_MS = 600_000;

const TEXT = "text/plain; version=0.0.4; charset=utf-8";

async function get(url: string, signal: AbortSignal): Promise<string> {
  const answer = await fetch(url, { signal });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`HTTP ${answer.status}: ${text.slice(0, 200).trim()}`);
  return text;
}

/** Logs each distinct problem once per interval, instead of on every scrape. */
function complaints(): (message: string) => void {
  const told = new Map<string, number>();
  return (message) => {
    const nowMs = Date.now();
    for (const [known, atMs] of told) if (nowMs - atMs > AGAIN_MS) told.delete(known);
    if (told.has(message)) return;
    told.set(message, nowMs);
    console.error(JSON.stringify({ time: new Date(nowMs).toISOString(), level: "warn", message }));
  };
}

function sourcesOf({ exporter, queries }: MetricsConfig): Sources {
  const log = complaints();
  const keeper = exporter && new LoginKeeper(exporter);
  return {
    get,
    log,
    ...(keeper && { keepLogin: () => keeper.keep() }),
    ...(queries && { ask: (member, labels, signal) => askOwn(queries, member, { labels, signal, log }) }),
  };
}

function limitMs(asked: string | undefined): number {
  const seconds = Number(asked ?? 0);
  return Math.max(LEFT_MS, (seconds > 0 ? seconds * 1_000 : LIMIT_MS) - LEFT_MS);
}

function main([file]: readonly string[]): void {
  if (file === undefined) throw new Error("usage: metrics.js CONFIG.json");
  const config = JSON.parse(readFileSync(file, "utf8")) as MetricsConfig;
  const sources = sourcesOf(config);
  // Concurrent requests share one scrape of the members.
  let underWay: Promise<string> | undefined;
  const answer = (limit: number): Promise<string> => {
    underWay ??= scrape(config, sources, AbortSignal.timeout(limit)).finally(() => (underWay = undefined));
    return underWay;
  };
  const server = createServer((request, response) => {
    const { pathname } = new URL(request.url ?? "/", "http://localhost");
    if (pathname === "/healthz") return void response.end("ok\n");
    if (pathname !== "/metrics")
      return void response.writeHead(404).end(`${pathname} not found: metrics are served at /metrics\n`);
    const asked = request.headers["x-prometheus-scrape-timeout-seconds"];
    answer(limitMs(typeof asked === "string" ? asked : undefined)).then(
      (text) => response.writeHead(200, { "content-type": TEXT }).end(text),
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
