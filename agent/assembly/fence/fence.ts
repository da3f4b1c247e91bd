/**
 * Administrative fencing (`MySQLOperation fence`): mysqld is stopped and stays stopped while the pod keeps
 * running. To the other members this looks like a failed machine, so they need no special handling. The
 * request is part of the intent, which is stored on the volume and so survives agent and pod restarts.
 */
import type { FencedInstance, ClusterIntent } from "../../../api/wire/intent";
import { pollOnSharedTimer } from "../../runtime/pollTimer";
import type { AgentLogger } from "../../runtime/log";
import type { ReplicationTopology } from "../../topology/topology";

export const findInstanceFence = (
  intent: ClusterIntent | undefined,
  instance: string,
): FencedInstance | undefined => intent?.fenced?.find(({ name }) => name === instance);

export interface FenceWatchDependencies {
  readonly instance: string;
  readonly intent: () => ClusterIntent | undefined;
  readonly topology: Pick<ReplicationTopology, "member" | "close">;
  readonly log: AgentLogger;
}

/**
 * Stops mysqld and exits once the instance is fenced. The next agent runs as in fencedMember.ts. A leader is
 * never stopped: the controller does not fence one, but the member may have been elected since the request.
 */
export function stopMysqldWhenFenced({ instance, intent, topology, log }: FenceWatchDependencies): void {
  const stopPolling = pollOnSharedTimer(() => {
    const fence = findInstanceFence(intent(), instance);
    const { role, mayWrite, isShuttingDown } = topology.member();
    if (fence === undefined || role === "primary" || mayWrite || isShuttingDown) return;
    stopPolling();
    log.warn(fence, "the instance was fenced; stopping mysqld until it is unfenced");
    topology.close();
  });
}
