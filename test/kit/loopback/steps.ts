/** The steps that most tests of a loopback cluster share. */
import { LoopbackService } from "../applications/service";
import { createWriterTable } from "../clients/loopbackWriters";
import {
  LOOPBACK_PORTS,
  LoopbackCluster,
  type LoopbackClusterOptions,
  type LoopbackInstance,
} from "../process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../process/options";

/** Starts a cluster from cached data directories, with relaxed failover timing. Does not wait for a primary. */
export const startRelaxedCluster = (options: LoopbackClusterOptions = {}): Promise<LoopbackCluster> =>
  LoopbackCluster.start({ usesCachedData: true, ...RELAXED_FAILOVER_TIMING, ...options });

/** Waits for the first primary and marks the cluster as initialised, as the controller does. Returns the primary. */
export async function initialiseCluster(
  cluster: LoopbackCluster,
  limitMs?: number,
): Promise<LoopbackInstance> {
  const primary = await cluster.waitForPrimary({ limitMs });
  await cluster.putIntent({ initialised: true });
  return primary;
}

/** Like `initialiseCluster`, but also waits for the application's account and creates the writers' table. */
export async function initialiseForWriters(
  cluster: LoopbackCluster,
  limitMs?: number,
): Promise<LoopbackInstance> {
  const primary = await initialiseCluster(cluster, limitMs);
  await createWriterTable(cluster);
  return primary;
}

/** Emulates the primary Service, which routes to the endpoint that the agents have published. */
export const openPrimaryService = (cluster: LoopbackCluster): Promise<LoopbackService> =>
  LoopbackService.open(async () => {
    const endpoint = await cluster.endpoint();
    return endpoint && { host: endpoint.ip, port: LOOPBACK_PORTS.mysql };
  });

/** Returns the first instance other than `primary`. Throws if there is none. */
export function findReplica(cluster: LoopbackCluster, primary: LoopbackInstance): LoopbackInstance {
  const replica = cluster.instances.find((instance) => instance !== primary);
  if (replica === undefined) throw new Error(`${primary.name} has no replica`);
  return replica;
}

/** Kills the mysqld of `primary` and returns the primary of a later term, once all members are ready. */
export async function crashPrimary(
  cluster: LoopbackCluster,
  primary: LoopbackInstance,
  limitMs?: number,
): Promise<LoopbackInstance> {
  const { term } = await primary.status();
  process.kill(await primary.mysqldPid(), "SIGKILL");
  return cluster.waitForPrimary({ above: term, limitMs });
}
