/**
 * An application target made of real agents and mysqld processes on loopback, without Kubernetes. See
 * test/kit/process/cluster.ts.
 */
import { readFileSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  TEST_MYSQL_ACCOUNTS,
  LoopbackCluster,
  LOOPBACK_PORTS,
  type LoopbackClusterOptions,
  type LoopbackInstance,
} from "../process/cluster";
import { queryOnNewConnection } from "../process/query";
import { waitUntil, sleep } from "../waits";
import { LoopbackService } from "./service";
import type { ApplicationFault, RevertApplicationFault, ApplicationTestCluster } from "./target";
import { initialiseCluster } from "../loopback/steps";

/** The third octet of the addresses, 127.0.<net>.*. Concurrent clusters must override it. */
const DEFAULT_SUBNET = 61;
/** The freeze lasts longer than the default timeout of any client. */
const FROZEN_MS = 15_000;

export async function startLoopbackTarget(
  options: Pick<LoopbackClusterOptions, "timing" | "env" | "config" | "subnet"> = {},
): Promise<ApplicationTestCluster> {
  const cluster = await LoopbackCluster.start({ subnet: DEFAULT_SUBNET, usesCachedData: true, ...options });
  try {
    return await createTarget(cluster);
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

async function createTarget(cluster: LoopbackCluster): Promise<ApplicationTestCluster> {
  await initialiseCluster(cluster, 180_000);
  const service = await LoopbackService.open(async () => {
    const endpoint = await cluster.endpoint().catch(() => undefined);
    return endpoint && { host: endpoint.ip, port: LOOPBACK_PORTS.mysql };
  });
  const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;
  const ca = readFileSync(join(cluster.directory, "tls", "ca.crt"), "utf8");
  const queryPrimary = async (statement: string): Promise<Record<string, unknown>[]> => {
    const { host } = await cluster.waitForPrimary({ ready: 1 });
    const ssl = { ca, verifyIdentity: false };
    return queryOnNewConnection(
      { host, port: LOOPBACK_PORTS.mysql, user, password, database, ssl },
      statement,
    );
  };
  await waitUntil("the application's account", () => queryPrimary("SELECT 1").then(() => true));
  return {
    login: { ...TEST_MYSQL_ACCOUNTS.app, host: cluster.name, ip: "127.0.0.1", port: service.port, ca },
    listenAddress: "127.0.0.1",
    wrapCommand: (command) => [...command],
    async mountSecret(folder) {
      await mkdir(folder, { recursive: true });
      await writeFile(join(folder, "password"), password);
      await writeFile(join(folder, "ca.crt"), ca);
      return () => undefined;
    },
    waitUntilHealthy: async () => void (await cluster.waitForPrimary()),
    injectFault: async (fault) => inject(await cluster.waitForPrimary(), fault),
    query: queryPrimary,
    async close() {
      service.close();
      await cluster.close();
    },
  };
}

async function inject(primary: LoopbackInstance, fault: ApplicationFault): Promise<RevertApplicationFault> {
  if (fault === "mysqld killed") process.kill(await primary.mysqldPid(), "SIGKILL");
  if (fault === "planned switchover") {
    const { status, body } = await primary.requestAgent("POST", "/v1/transfer", { reason: "measured" });
    if (status !== 200) throw new Error(`the switchover was rejected: ${body}`);
  }
  if (fault !== "primary frozen") return () => Promise.resolve();
  const thaw = await freezeInstanceProcesses(primary);
  return () => sleep(FROZEN_MS).then(thaw);
}

/** Suspends every process of the instance and returns a function that resumes them. */
export async function freezeInstanceProcesses(instance: LoopbackInstance): Promise<() => void> {
  const pids = await listProcessIds(instance);
  for (const pid of pids) process.kill(pid, "SIGSTOP");
  return () => pids.forEach((pid) => signalIfRunning(pid, "SIGCONT"));
}

/** Lists the supervisor first, because it would restart the other processes if they froze before it. */
async function listProcessIds({ supervisor }: LoopbackInstance): Promise<number[]> {
  const pid = supervisor?.pid ?? 0;
  const children = await readFile(`/proc/${pid}/task/${pid}/children`, "utf8");
  return [pid, ...children.split(" ").filter(Boolean).map(Number)];
}

function signalIfRunning(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The agent has been replaced in the meantime.
  }
}
