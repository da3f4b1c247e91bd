/**
 * `make test-statements [MB=300] [MBIT=100] [HOLD_S=15] [ONLY=name,name]`: measures how one client's statement
 * affects other writing clients, at realistic sizes, on three real members with 100 Mbit/s links. Prints a
 * line per statement. No statement may cause an election (docs/adr/0009).
 */
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import { TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";
import { reportCommandFailure, formatTextTable } from "../../kit/command/terminal";
import { bundleEntryPoint } from "../../../scripts/images/bundle";
import { POD_NODEJS_BINARY } from "../../../scripts/images/node";
import { FaultTestCluster } from "../members/cluster";
import { waitUntil } from "../../kit/faults/command";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import { sleep } from "../../kit/waits";
import { saveIncidentDiagnostics } from "../members/diagnostics";
import { statementHadNoEffect } from "../members/endpoint";
import { getIsolatedRunDirectory, runInNamespaces } from "../../kit/faults/isolate";
import type { FaultTestMember } from "../members/member";
import { createNetworkBridge, limitLinkBandwidth, removeBandwidthLimit } from "../../kit/faults/network";
import { buildPreloadShim } from "../members/shim";
import { BLOCKING_STATEMENT_SCENARIOS, ROOT_ACCOUNT, type StatementScenarioContext } from "./scenarios";

const REPOSITORY = join(__dirname, "..", "..", "..");
const WRITE_INTERVAL_MS = 100;
/** Replicas must have time to apply transactions that took minutes on the primary. */
const HEALTHY_TIMEOUT_MS = 900_000;

async function main(): Promise<void> {
  const directory = getIsolatedRunDirectory();
  const names = readScenarioNames();
  if (directory === undefined) {
    await installMysqlPackage();
    process.exitCode = await runInNamespaces([process.execPath, "--import", "tsx", __filename]);
    return;
  }
  await createNetworkBridge();
  for (const [name, source] of Object.entries({
    agent: "agent/main.ts",
    supervisor: "agent/supervisor/main.ts",
  }))
    await bundleEntryPoint(process.env["SOURCE"] || REPOSITORY, source, join(directory, `${name}.js`));
  const megabytes = readPositiveNumberFromEnv("MB", 300);
  const shimLibrary = await buildPreloadShim(directory);
  const shared = {
    directory,
    shimLibrary,
    node: POD_NODEJS_BINARY,
    bundles: directory,
    electionTimeoutMs: 1_000,
  };
  const disk = { dataMegabytes: 3_000 + 12 * megabytes, disk: "loop" } as const;
  const cluster = await FaultTestCluster.create({ ...shared, ...disk }, 0, { members: 3, witness: false });
  const good = await runScenarios(cluster, names, megabytes).finally(() => cluster.close());
  process.exit(good ? 0 : 1);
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
  await cluster.onPrimary(async (primary) => {
    const hasAccount = async () => (await primary.sql("SHOW DATABASES LIKE 'app'")).length > 0;
    await waitUntil("the application's database", hasAccount, { limitMs: 20_000 });
    await primary.sql("CREATE TABLE app.trickle (id INT AUTO_INCREMENT PRIMARY KEY)");
  });
  const results: Result[] = [];
  for (const name of names) {
    const to = join(TEST_OUTPUT_DIRECTORY, "statements", name);
    const saveDiagnostics = (wrong: readonly string[]) =>
      saveIncidentDiagnostics(cluster, { plan: { name }, wrong, to });
    const result = await runScenario(cluster, name, {
      megabytes,
      holdMs: readPositiveNumberFromEnv("HOLD_S", 15) * 1_000,
    }).catch(async (error: unknown) => {
      await saveDiagnostics([String(error)]);
      throw error;
    });
    if (result.wrong.length > 0) await saveDiagnostics(result.wrong);
    results.push(result);
    console.log(
      `${result.wrong.length === 0 ? "  ok" : "FAIL"} ${name}: ${[...result.wrong, result.said].join("; ")}`,
    );
  }
  const head = ["statement", "duration (s)", "others blocked (s)", "term before, after", "result"];
  const rows = results.map(({ name, ms, gapMs, terms, wrong }) => [
    ...[name, (ms / 1_000).toFixed(1), (gapMs / 1_000).toFixed(1), terms.join(", ")],
    wrong.length === 0 ? "ok" : wrong.join("; "),
  ]);
  console.log(["", ...formatTextTable(head, rows, [1, 2])].join("\n"));
  return results.every(({ wrong }) => wrong.length === 0);
}

interface Result {
  readonly name: string;
  readonly ms: number;
  /** The longest time that another client waited for a commit. */
  readonly gapMs: number;
  readonly terms: readonly [before: number, after: number];
  /** The blocker that the primary's status reported. */
  readonly said: string;
  readonly wrong: readonly string[];
}

async function runScenario(
  cluster: FaultTestCluster,
  name: string,
  sizes: Pick<StatementScenarioContext, "megabytes" | "holdMs">,
): Promise<Result> {
  const { diskSeconds, terms = 0, prepare, run } = BLOCKING_STATEMENT_SCENARIOS[name];
  const context = async (): Promise<StatementScenarioContext> =>
    buildContext(cluster, (await cluster.waitUntilHealthy(HEALTHY_TIMEOUT_MS)).primary, sizes);
  await prepare?.(await context());
  const { primary, term } = await cluster.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
  const trickle = new BackgroundWriter(primary);
  const diskMegabytes = diskSeconds === undefined ? 0 : sizes.megabytes / diskSeconds;
  for (const { shim } of cluster.members) shim.limitDisk(diskMegabytes);
  for (const { cable } of cluster.members)
    await limitLinkBandwidth(cable, readPositiveNumberFromEnv("MBIT", 100));
  const from = performance.now();
  const wrong: string[] = [];
  await run(buildContext(cluster, primary, sizes)).catch((error: unknown) =>
    wrong.push(`the statement failed: ${String(error)}`),
  );
  const ms = performance.now() - from;
  for (const { shim } of cluster.members) shim.limitDisk(0);
  for (const { cable } of cluster.members) await removeBandwidthLimit(cable);
  await sleep(2_000);
  await trickle.stop();
  const after = await cluster.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
  const gained = after.term - term;
  if (gained < Math.min(terms, 1) || gained > terms)
    wrong.push(`the term went from ${term} to ${after.term}`);
  if (terms === 0 && trickle.errors.length > 0)
    wrong.push(`another client received an error: ${trickle.errors[0]}`);
  await after.primary.sql("DROP TABLE IF EXISTS app.copy");
  return { name, ms, gapMs: trickle.gapMs, terms: [term, after.term], said: trickle.said, wrong };
}

const buildContext = (
  cluster: FaultTestCluster,
  primary: FaultTestMember,
  sizes: Pick<StatementScenarioContext, "megabytes" | "holdMs">,
): StatementScenarioContext => ({
  cluster,
  primary,
  ...sizes,
  connect: () => primary.connect(5_000),
  async root() {
    const { username: user, password } = ROOT_ACCOUNT;
    return createConnection({ socketPath: join(primary.run, "mysqld.sock"), user, password });
  },
});

/** An unrelated client that inserts one row at a time. */
class BackgroundWriter {
  gapMs = 0;
  said = "the status reported no blocker";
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
      this.gapMs = Math.max(this.gapMs, performance.now() - last);
      last = performance.now();
    }
    session.destroy();
  }

  private async pollStatus(): Promise<void> {
    for (; this.isRunning; await sleep(500)) {
      const status = await this.primary.status().catch(() => undefined);
      if (status?.writesBlocked !== undefined)
        this.said = `writes were blocked by ${status.writesBlocked.by}`;
    }
  }
}

main().catch((cause: unknown) => {
  reportCommandFailure(cause, []);
  process.exit(1);
});
