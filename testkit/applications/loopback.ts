/**
 * An application target made of real agents and mysqld processes on loopback, without Kubernetes. See
 * testkit/process/cluster.ts.
 */
import { readFileSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ACCOUNTS, Cluster, PORTS, type ClusterOptions, type Instance } from "../process/cluster";
import { query } from "../process/query";
import { waitUntil, sleep } from "../waits";
import { Service } from "./service";
import type { Fault, Undo, Target } from "./target";

/** The third octet of the addresses, 127.0.<net>.*. Concurrent clusters must override it. */
const NET = 61;
/** The freeze lasts longer than the default timeout of any client. */
const FROZEN_MS = 15_000;

export async function loopback(
  options: Pick<ClusterOptions, "timing" | "env" | "config" | "net"> = {},
): Promise<Target> {
  const cluster = await Cluster.start({ net: NET, template: true, ...options });
  try {
    return await targetOf(cluster);
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

async function targetOf(cluster: Cluster): Promise<Target> {
  await cluster.settled({ limitMs: 180_000 });
  await cluster.putIntent({ initialised: true });
  const service = await Service.open(async () => {
    const endpoint = await cluster.endpoint().catch(() => undefined);
    return endpoint && { host: endpoint.ip, port: PORTS.mysql };
  });
  const { username: user, password, database } = ACCOUNTS.app;
  const ca = readFileSync(join(cluster.directory, "tls", "ca.crt"), "utf8");
  const ask = async (statement: string): Promise<Record<string, unknown>[]> => {
    const { host } = await cluster.settled({ ready: 1 });
    const ssl = { ca, verifyIdentity: false };
    return query({ host, port: PORTS.mysql, user, password, database, ssl }, statement);
  };
  await waitUntil("the application's account", () => ask("SELECT 1").then(() => true));
  return {
    login: { ...ACCOUNTS.app, host: cluster.name, ip: "127.0.0.1", port: service.port, ca },
    listen: "127.0.0.1",
    beside: (command) => [...command],
    async mount(folder) {
      await mkdir(folder, { recursive: true });
      await writeFile(join(folder, "password"), password);
      await writeFile(join(folder, "ca.crt"), ca);
      return () => undefined;
    },
    whole: async () => void (await cluster.settled()),
    inject: async (fault) => inject(await cluster.settled(), fault),
    query: ask,
    async close() {
      service.close();
      await cluster.close();
    },
  };
}

async function inject(primary: Instance, fault: Fault): Promise<Undo> {
  if (fault === "mysqld killed") process.kill(await primary.mysqldPid(), "SIGKILL");
  if (fault === "planned switchover") {
    const { status, body } = await primary.ask("POST", "/v1/transfer", { reason: "measured" });
    if (status !== 200) throw new Error(`the switchover was rejected: ${body}`);
  }
  if (fault !== "primary frozen") return () => Promise.resolve();
  const thaw = await freeze(primary);
  return () => sleep(FROZEN_MS).then(thaw);
}

/** Suspends every process of the instance and returns a function that resumes them. */
export async function freeze(instance: Instance): Promise<() => void> {
  const pids = await processesOf(instance);
  for (const pid of pids) process.kill(pid, "SIGSTOP");
  return () => pids.forEach((pid) => signalIfAny(pid, "SIGCONT"));
}

/** Lists the supervisor first, because it would restart the other processes if they froze before it. */
async function processesOf({ supervisor }: Instance): Promise<number[]> {
  const pid = supervisor?.pid ?? 0;
  const children = await readFile(`/proc/${pid}/task/${pid}/children`, "utf8");
  return [pid, ...children.split(" ").filter(Boolean).map(Number)];
}

function signalIfAny(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The agent has been replaced in the meantime.
  }
}
