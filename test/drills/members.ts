/** Finds and connects to the members of a drill's cluster. */
import type { Connection } from "mysql2/promise";
import { LABEL } from "../../api/kinds/labels";
import { CONTROLLER_PODS } from "../../api/kinds/names";
import { EXPORTER_COMPONENT } from "../../capabilities/monitoring/deployment";
import { kubectl } from "../../sandbox/kube";
import { switchPrimaryTo } from "../e2e/support/members";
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

const NODE_NAMES = "jsonpath={.items[*].spec.nodeName}";

/** Moves the primary to a node without the controller and the exporter, which have to report the incident. */
export async function placePrimary(drill: DrillContext): Promise<{ primary: string; node: string }> {
  const { namespace, app } = CONTROLLER_PODS;
  const spared = [
    await kubectl(["-n", namespace, "get", "pods", "-l", `app=${app}`, "-o", NODE_NAMES]),
    await drill.kubectl("get", "pods", "-l", `${LABEL.component}=${EXPORTER_COMPONENT}`, "-o", NODE_NAMES),
  ].flatMap((names) => names.trim().split(" "));
  const pods = await readInstancePods(drill.cluster);
  const { instance, node } = pods.find((pod) => !spared.includes(pod.node ?? "")) ?? {};
  if (instance === undefined || node === undefined) throw new Error(`every member runs on ${spared.join()}`);
  await switchPrimaryTo(drill.cluster, instance);
  await drill.waitUntilHealthy();
  return { primary: instance, node };
}
