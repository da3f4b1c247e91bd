/**
 * `make bench-many-users`: applies N MySQLUsers for one cluster in a single manifest. Measures the time until
 * all are Ready, and the load on the controller and MySQL during creation and when idle.
 */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { API_VERSION } from "../../api/kinds/names";
import type { AccountResource } from "../../capabilities/accounts/users/resources";
import { listPodProcesses } from "../../sandbox/faults";
import { applyManifests, kubectl } from "../../sandbox/kube";
import { connectWithCredentials } from "../kit/clients/member";
import { applyExampleCluster, deleteNamespace, ensureNamespace } from "../kit/cluster/create";
import { ensureInstalledInSandbox } from "../kit/cluster/install";
import {
  waitForHealthyCluster,
  getSandboxKubeClient,
  readInstancePods,
  readSecret,
  type ClusterRef,
} from "../kit/cluster/read";
import { readProcessUsage } from "../kit/cluster/usage";
import { findWritablePrimary } from "../kit/cluster/snapshot";
import { summariseMeasurements, writeBenchmarkResult } from "../kit/command/result";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  runTimedStep,
} from "../kit/command/terminal";
import { sleep, waitFor } from "../kit/waits";

const SHOP: ClusterRef = { namespace: "many-users", name: "shop" };
const OBSERVER = "observer";
const TIMEOUT_MS = 600_000;

/** Cumulative counters of mysqld and the controller, and the controller's current memory. */
interface UsageSnapshot {
  readonly takenAt: number;
  readonly statements: number;
  readonly statementsMs: number;
  readonly controllerCpuMs: number;
  readonly controllerMemoryBytes: number;
}

const buildUser = (name: string, spec: object): object => ({
  apiVersion: API_VERSION,
  kind: "MySQLUser",
  metadata: { name, namespace: SHOP.namespace },
  spec: { cluster: SHOP.name, ...spec },
});

async function waitForReadyUsers(count: number): Promise<void> {
  await waitFor("all MySQLUsers to become Ready", { deadlineMs: TIMEOUT_MS, intervalMs: 250 }, async () => {
    const all = await getSandboxKubeClient().list<AccountResource>({
      apiVersion: API_VERSION,
      kind: "MySQLUser",
      namespace: SHOP.namespace,
    });
    const ready = all.filter(({ status }) => status?.phase === "Ready").length;
    return ready >= count ? { value: ready } : `${ready} of ${count} are Ready`;
  });
}

/** Connects to the primary with an account that has monitoring privileges. */
async function connectObserver(): Promise<Connection> {
  await applyManifests([buildUser(OBSERVER, { grants: [{ scope: "*.*", preset: "monitor" }] })]);
  await waitForReadyUsers(1);
  const primary = findWritablePrimary(await waitForHealthyCluster(SHOP, { deadlineMs: TIMEOUT_MS }));
  const pod = (await readInstancePods(SHOP)).find(({ instance }) => instance === primary?.name);
  const { password = "", "ca.crt": ca = "" } = await readSecret(SHOP.namespace, `${OBSERVER}-mysql`);
  return connectWithCredentials({ user: OBSERVER, password, ca, database: "" }, pod?.ip ?? "", 5_000);
}

async function readUsageSnapshot(connection: Connection): Promise<UsageSnapshot> {
  const [[found]] = await connection.query<RowDataPacket[]>(
    `SELECT SUM(count_star) AS n, SUM(sum_timer_wait) / 1e9 AS ms
       FROM performance_schema.events_statements_summary_global_by_event_name WHERE event_name LIKE 'statement/sql/%'`,
  );
  const app = ["-l", "app=pepr-porpoise-watcher", "-o", "jsonpath={.items[0].metadata.name}"];
  const pod = await kubectl(["-n", "pepr-system", "get", "pods", ...app]);
  const usages = (await listPodProcesses(`pepr-system/${pod}`)).map(({ pid }) => readProcessUsage(pid));
  return {
    takenAt: Date.now(),
    statements: Number(found?.["n"]),
    statementsMs: Number(found?.["ms"]),
    controllerCpuMs: usages.reduce((sum, { cpuMs }) => sum + cpuMs, 0),
    controllerMemoryBytes: usages.reduce((sum, { rssBytes }) => sum + rssBytes, 0),
  };
}

interface Phase {
  readonly name: string;
  readonly usageBefore: UsageSnapshot;
  readonly usageAfter: UsageSnapshot;
}

async function measureIdlePhase(name: string, connection: Connection, minutes: number): Promise<Phase> {
  await sleep(10_000); // Lets the controller process the watch events of its own writes.
  const usageBefore = await readUsageSnapshot(connection);
  await sleep(minutes * 60_000);
  return { name, usageBefore, usageAfter: await readUsageSnapshot(connection) };
}

const MIB = 2 ** 20;
const perMinute = (
  { usageBefore, usageAfter }: Phase,
  what: "statements" | "statementsMs" | "controllerCpuMs",
): number => ((usageAfter[what] - usageBefore[what]) * 60_000) / (usageAfter.takenAt - usageBefore.takenAt);

async function main(): Promise<void> {
  const [count, minutes] = [readPositiveNumberFromEnv("N", 500), readPositiveNumberFromEnv("MINUTES", 2)];
  await ensureInstalledInSandbox(runTimedStep);
  await deleteNamespace(SHOP.namespace);
  await ensureNamespace(SHOP.namespace);
  try {
    await applyExampleCluster(SHOP.namespace);
    const connection = await runTimedStep(
      "waiting for the cluster and the monitoring account",
      connectObserver,
    );
    const without = await runTimedStep("measuring idle load without users", () =>
      measureIdlePhase("without users", connection, minutes),
    );
    const grants = [{ scope: "orders.*", preset: "readWrite" }];
    const objects = Array.from({ length: count }, (_, at) => buildUser(`u${at}`, { grants }));
    const usageBefore = await readUsageSnapshot(connection);
    await runTimedStep("kubectl apply", () => applyManifests(objects, { timeoutMs: TIMEOUT_MS }));
    const appliedMs = Date.now() - usageBefore.takenAt;
    await runTimedStep("waiting for all users to become Ready", () => waitForReadyUsers(count + 1));
    const making = { name: "until Ready", usageBefore, usageAfter: await readUsageSnapshot(connection) };
    const quiet = await runTimedStep("measuring idle load with users", () =>
      measureIdlePhase("with users", connection, minutes),
    );
    connection.destroy();
    reportResults(count, appliedMs, { making, without, quiet });
  } finally {
    await kubectl(["-n", SHOP.namespace, "delete", "mysqluser", "--all", "--timeout=300s"], {
      timeoutMs: 310_000,
    });
    await deleteNamespace(SHOP.namespace);
  }
}

function reportResults(
  count: number,
  appliedMs: number,
  { making, without, quiet }: Readonly<Record<"making" | "without" | "quiet", Phase>>,
): void {
  const { usageBefore, usageAfter } = making;
  const results: readonly (readonly [string, string, number])[] = [
    ["kubectl apply", "s", appliedMs / 1_000],
    ["kubectl apply to Ready", "s", (usageAfter.takenAt - usageBefore.takenAt) / 1_000],
    ["statements until Ready", "", usageAfter.statements - usageBefore.statements],
    ["controller, CPU until Ready", "s", (usageAfter.controllerCpuMs - usageBefore.controllerCpuMs) / 1_000],
    ["controller, memory before", "MiB", usageBefore.controllerMemoryBytes / MIB],
    ["controller, memory after", "MiB", quiet.usageAfter.controllerMemoryBytes / MIB],
    ...[without, quiet].flatMap((phase) => [
      [`statements per minute ${phase.name}`, "", perMinute(phase, "statements")] as const,
      [`statement time per minute ${phase.name}`, "ms", perMinute(phase, "statementsMs")] as const,
      [`controller, CPU per minute ${phase.name}`, "ms", perMinute(phase, "controllerCpuMs")] as const,
    ]),
  ];
  console.log(`${count} users`);
  for (const [what, unit, value] of results) console.log(`  ${what}: ${value.toFixed(1)} ${unit}`.trimEnd());
  const rows = results.flatMap(([what, unit, value]) => summariseMeasurements(what, unit, [value]));
  printCompletedStep(`results: ${writeBenchmarkResult({ name: "many-users", rows })}`);
}

main().catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS));
