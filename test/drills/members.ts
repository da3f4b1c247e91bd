/** Finds and connects to the members of a drill's cluster. */
import type { Connection } from "mysql2/promise";
import { connectWithCredentials, readApplicationCredentials } from "../kit/clients/access";
import { readCluster, readInstancePods } from "../kit/cluster/read";
import type { InstancePodSnapshot } from "../kit/cluster/snapshot";
import type { DrillContext } from "./context";

/** In a single-instance cluster, the primary is returned for both roles. */
export async function findMember(
  { cluster }: DrillContext,
  role: "primary" | "replica",
): Promise<InstancePodSnapshot> {
  const primary = (await readCluster(cluster))?.status?.primary;
  const pods = await readInstancePods(cluster);
  const found = pods.find(
    ({ instance }) => pods.length === 1 || (instance === primary) === (role === "primary"),
  );
  if (!found) throw new Error(`${cluster.name} has no ${role}`);
  return found;
}

/** Connects as the application. The connection is closed at the end of the drill. */
export async function connectToMember(drill: DrillContext, role: "primary" | "replica"): Promise<Connection> {
  const { ip = "" } = await findMember(drill, role);
  const connection = await connectWithCredentials(
    await readApplicationCredentials(drill.cluster),
    ip,
    20_000,
  );
  drill.cleanups.push(() => connection.destroy());
  return connection;
}
