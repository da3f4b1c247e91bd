/**
 * `N=50 npx tsx test/bench/externalAcknowledger.ts` measures how long an external semi-synchronous replica stays
 * connected to a primary with one writer: from its binary log request until its stream ends.
 */
import { loadavg } from "node:os";
import { BinlogClient, buildBinlogAccountStatements } from "../kit/clients/binlogClient";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import { reportCommandFailure } from "../kit/command/terminal";
import { LOOPBACK_PORTS, type LoopbackInstance } from "../kit/process/cluster";
import { sleep, waitUntil } from "../kit/waits";
import { createWriterTable, UniqueIdWriter } from "../kit/clients/loopbackWriters";
import { startRelaxedCluster } from "../kit/loopback/steps";

async function measureWindowMs(primary: LoopbackInstance, user: string): Promise<number> {
  for (const statement of buildBinlogAccountStatements(user)) await primary.sql(statement);
  // Spreads the connections over the agent's polling interval.
  await sleep(100 + Math.random() * 100);
  const client = new BinlogClient({ host: primary.host, port: LOOPBACK_PORTS.mysql, user, semiSync: true });
  const hasEnded = (): boolean => client.streams[0]?.endedAtMs !== undefined;
  await waitUntil("the external replica to be disconnected", hasEnded).finally(() => client.close());
  const { requestedAtMs = NaN, endedAtMs = NaN } = client.streams[0] ?? {};
  return Math.round(endedAtMs - requestedAtMs);
}

async function measure(performanceSchema: string, count: number): Promise<void> {
  const config = { performance_schema: performanceSchema };
  const cluster = await startRelaxedCluster({ subnet: 141, config });
  let writer: UniqueIdWriter | undefined;
  try {
    const primary = await cluster.waitForPrimary();
    await createWriterTable(cluster);
    writer = new UniqueIdWriter(cluster, "window");
    const windows: number[] = [];
    for (let run = 0; run < count; run += 1) windows.push(await measureWindowMs(primary, `external${run}`));
    windows.sort((a, b) => a - b);
    const [medianMs, maxMs] = [windows[Math.floor(count / 2)], windows.at(-1)];
    console.log(JSON.stringify({ performanceSchema, count, medianMs, maxMs, loadAverage: loadavg()[0] }));
  } finally {
    await writer?.stop();
    await cluster.close();
  }
}

async function main(): Promise<void> {
  for (const performanceSchema of ["ON", "OFF"])
    await measure(performanceSchema, readPositiveNumberFromEnv("N", 50));
}

main().catch((cause: unknown) => reportCommandFailure(cause, []));
