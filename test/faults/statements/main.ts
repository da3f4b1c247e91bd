/**
 * `make test-statements [MB=300] [MBIT=100] [HOLD_S=15] [ONLY=name,name]`: measures how one client's statement
 * affects other writing clients, at realistic sizes, on three real members with 100 Mbit/s links. Prints a
 * line per statement. No statement may cause an election (docs/adr/0009).
 */
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import { TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";
import { formatTextTable } from "../../kit/command/terminal";
import { FaultTestCluster } from "../members/cluster";
import { sleep } from "../../kit/waits";
import { saveIncidentDiagnostics } from "../members/diagnostics";
import { statementHadNoEffect } from "../../kit/clients/writeLoop";
import type { FaultTestMember } from "../members/member";
import { limitLinkBandwidth, removeBandwidthLimit } from "../../kit/faults/network";
import { BLOCKING_STATEMENT_SCENARIOS, ROOT_ACCOUNT, type StatementScenarioContext } from "./scenarios";
import { prepareFaultHarness, runFaultCommand } from "../members/harness";

const WRITE_INTERVAL_MS = 100;
/** Replicas must have time to apply transactions that took minutes on the primary. */
const HEALTHY_TIMEOUT_MS = 900_000;

async function runOnNewCluster(directory: string): Promise<boolean> {
  const megabytes = readPositiveNumberFromEnv("MB", 300);
  const cluster = await FaultTestCluster.create({
    ...(await prepareFaultHarness(directory, { source: process.env["SOURCE"] || undefined })),
    dataMegabytes: 3_000 + 12 * megabytes,
    volumeBacking: "loop",
  });
  return runScenarios(cluster, readScenarioNames(), megabytes).finally(() => cluster.close());
}

function readScenarioNames(): string[] {
  const names = (process.env["ONLY"] || Object.keys(BLOCKING_STATEMENT_SCENARIOS).join()).split(",");
  const unknown = names.filter((name) => !(name in BLOCKING_STATEMENT_SCENARIOS));
  if (unknown.length > 0)
    throw new Error(
      `ONLY must be one of ${Object.keys(BLOCKING_STATEMENT_SCENARIOS).join(", ")}; got ${unknown.join()}`,
    );
  return names;
}

async function runScenarios(
  cluster: FaultTestCluster,
  names: readonly string[],
  megabytes: number,
): Promise<boolean> {
  await cluster.start();
  const online = { innodb_buffer_pool_size: "402653184", innodb_redo_log_capacity: "536870912" };
  await cluster.putIntent({ onlineConfig: online });
  await cluster.createTables(["CREATE TABLE app.trickle (id INT AUTO_INCREMENT PRIMARY KEY)"]);
  const results: ScenarioResult[] = [];
  for (const name of names) {
    const directory = join(TEST_OUTPUT_DIRECTORY, "statements", name);
    const saveDiagnostics = (problems: readonly string[]) =>
      saveIncidentDiagnostics(cluster, { plan: { name }, problems, directory });
    const result = await runScenario(cluster, name, {
      megabytes,
      lockHoldMs: readPositiveNumberFromEnv("HOLD_S", 15) * 1_000,
    }).catch(async (error: unknown) => {
      await saveDiagnostics([String(error)]);
      throw error;
    });
    if (result.problems.length > 0) await saveDiagnostics(result.problems);
    results.push(result);
    console.log(
      `${result.problems.length === 0 ? "  ok" : "FAIL"} ${name}: ${[...result.problems, result.reportedBlocker].join("; ")}`,
    );
  }
  const head = ["statement", "duration (s)", "others blocked (s)", "term before, after", "result"];
  const rows = results.map(({ name, durationMs, longestWaitMs, terms, problems }) => [
    ...[name, (durationMs / 1_000).toFixed(1), (longestWaitMs / 1_000).toFixed(1), terms.join(", ")],
    problems.length === 0 ? "ok" : problems.join("; "),
  ]);
  console.log(["", ...formatTextTable(head, rows, [1, 2])].join("\n"));
  return results.every(({ problems }) => problems.length === 0);
}

interface ScenarioResult {
  readonly name: string;
  readonly durationMs: number;
  /** The longest time that another client waited for a commit. */
  readonly longestWaitMs: number;
  readonly terms: readonly [before: number, after: number];
  /** The blocker that the primary's status reported. */
  readonly reportedBlocker: string;
  readonly problems: readonly string[];
}

async function runScenario(
  cluster: FaultTestCluster,
  name: string,
  sizes: Pick<StatementScenarioContext, "megabytes" | "lockHoldMs">,
): Promise<ScenarioResult> {
  const scenario = BLOCKING_STATEMENT_SCENARIOS[name];
  if (!scenario) throw new Error(`there is no scenario ${name}`);
  const { commitWriteSeconds, maxElections = 0, prepare, run } = scenario;
  const context = async (): Promise<StatementScenarioContext> =>
    buildContext(cluster, (await cluster.waitUntilHealthy(HEALTHY_TIMEOUT_MS)).primary, sizes);
  await prepare?.(await context());
  const { primary, term } = await cluster.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
  const writer = new BackgroundWriter(primary);
  const diskMegabytes = commitWriteSeconds === undefined ? 0 : sizes.megabytes / commitWriteSeconds;
  for (const { shim } of cluster.members) shim.limitDisk(diskMegabytes);
  for (const { veth } of cluster.members)
    await limitLinkBandwidth(veth, readPositiveNumberFromEnv("MBIT", 100));
  const from = performance.now();
  const problems: string[] = [];
  await run(buildContext(cluster, primary, sizes)).catch((error: unknown) =>
    problems.push(`the statement failed: ${String(error)}`),
  );
  const durationMs = performance.now() - from;
  for (const { shim } of cluster.members) shim.limitDisk(0);
  for (const { veth } of cluster.members) await removeBandwidthLimit(veth);
  await sleep(2_000);
  await writer.stop();
  const after = await cluster.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
  const gained = after.term - term;
  if (gained < Math.min(maxElections, 1) || gained > maxElections)
    problems.push(`the term went from ${term} to ${after.term}`);
  if (maxElections === 0 && writer.errors.length > 0)
    problems.push(`another client received an error: ${writer.errors[0]}`);
  await after.primary.sql("DROP TABLE IF EXISTS app.copy");
  return {
    name,
    durationMs,
    longestWaitMs: writer.longestWaitMs,
    terms: [term, after.term],
    reportedBlocker: writer.reportedBlocker,
    problems,
  };
}

const buildContext = (
  cluster: FaultTestCluster,
  primary: FaultTestMember,
  sizes: Pick<StatementScenarioContext, "megabytes" | "lockHoldMs">,
): StatementScenarioContext => ({
  cluster,
  primary,
  ...sizes,
  connect: () => primary.connect(5_000),
  async root() {
    const { username: user, password } = ROOT_ACCOUNT;
    return createConnection({ socketPath: join(primary.runDirectory, "mysqld.sock"), user, password });
  },
});

/** An unrelated client that inserts one row at a time. */
class BackgroundWriter {
  longestWaitMs = 0;
  reportedBlocker = "the status reported no blocker";
  readonly errors: string[] = [];
  private isRunning = true;
  private readonly loops: Promise<unknown>;

  constructor(private readonly primary: FaultTestMember) {
    this.loops = Promise.all([this.write(), this.pollStatus()]);
  }

  async stop(): Promise<void> {
    this.isRunning = false;
    await this.loops;
  }

  private async write(): Promise<void> {
    const session = await this.primary.connect(5_000);
    for (let last = performance.now(); this.isRunning; await sleep(WRITE_INTERVAL_MS)) {
      try {
        await session.query("INSERT INTO app.trickle VALUES ()");
      } catch (error) {
        if (!statementHadNoEffect(error) || this.errors.length === 0) this.errors.push(String(error));
        if ((error as { fatal?: boolean }).fatal) break;
      }
      this.longestWaitMs = Math.max(this.longestWaitMs, performance.now() - last);
      last = performance.now();
    }
    session.destroy();
  }

  private async pollStatus(): Promise<void> {
    for (; this.isRunning; await sleep(500)) {
      const status = await this.primary.status().catch(() => undefined);
      if (status?.writesBlocked !== undefined)
        this.reportedBlocker = `writes were blocked by ${status.writesBlocked.by}`;
    }
  }
}

runFaultCommand({ prepare: async () => readScenarioNames(), run: runOnNewCluster });
