/**
 * Runs closed-loop writers and measures commit latency. Each transaction inserts one 100-byte row, with no
 * pause. Runs as a separate process in the control plane's network namespace: `echo REQUEST | tsx
 * test/bench/cost/load.ts`. Each input line is a JSON request, and each output line a JSON result.
 */
import { createInterface } from "node:readline";
import { performance } from "node:perf_hooks";
import { createConnection, type Connection } from "mysql2/promise";
import { computePercentiles, type Percentiles } from "../../kit/command/percentiles";
import type { ApplicationCredentials } from "../../kit/clients/member";

export interface WriteLoadRequest extends ApplicationCredentials {
  readonly host: string;
  readonly port: number;
  readonly writers: number;
  /** Warm-up time for connections and caches, which is excluded from the result. */
  readonly warmUpMs: number;
  readonly durationMs: number;
}

export interface WriteLoadResult {
  readonly commitsPerSecond: number;
  readonly latencyMs: Percentiles;
  /** Includes the warm-up. */
  readonly totalCommits: number;
}

const TABLE = "porpoise_load";
const FILL = "x".repeat(80);

/** Throws if any writer fails, because a partial load would give a misleading result. */
export async function runWriteLoad(request: WriteLoadRequest): Promise<WriteLoadResult> {
  const { host, port, user, password, database, ca } = request;
  const open = (): Promise<Connection> =>
    createConnection({ host, port, user, password, database, ssl: { ca }, connectTimeout: 5000 });
  const connections = await Promise.all(Array.from({ length: request.writers }, open));
  try {
    await connections[0]?.query(
      `CREATE TABLE IF NOT EXISTS ${TABLE} (id BIGINT AUTO_INCREMENT PRIMARY KEY, fill CHAR(80))`,
    );
    const from = performance.now() + request.warmUpMs;
    const to = from + request.durationMs;
    const commits = (await Promise.all(connections.map((one) => runWriter(one, to)))).flat();
    const latencies = commits.filter(({ startedAt }) => startedAt >= from).map(({ ms }) => ms);
    const latencyMs = computePercentiles(latencies.map((ms) => Math.round(ms * 1000) / 1000));
    if (!latencyMs) throw new Error("no transaction committed during the measurement");
    return {
      commitsPerSecond: Math.round((latencies.length / request.durationMs) * 1000 * 10) / 10,
      latencyMs,
      totalCommits: commits.length,
    };
  } finally {
    for (const connection of connections) connection.destroy();
  }
}

async function runWriter(connection: Connection, to: number) {
  const commits: { readonly startedAt: number; readonly ms: number }[] = [];
  for (let now = performance.now(); now < to; now = performance.now()) {
    await connection.query(`INSERT INTO ${TABLE} (fill) VALUES (?)`, [FILL]);
    commits.push({ startedAt: now, ms: performance.now() - now });
  }
  return commits;
}

function main(): void {
  let last = Promise.resolve();
  createInterface({ input: process.stdin })
    .on("line", (line) => {
      last = last
        .then(() => runWriteLoad(JSON.parse(line) as WriteLoadRequest))
        .then((answer) => console.log(JSON.stringify(answer)))
        .catch((cause: unknown) => {
          console.error(cause);
          process.exit(1);
        });
    })
    .on("close", () => void last.then(() => process.exit()));
}

if (require.main === module) main();
