/**
 * Administrative fencing (`MySQLOperation fence`): mysqld is stopped and stays stopped while the pod keeps
 * running. To the other members this looks like a failed machine, so they need no special handling. The
 * request is part of the intent, which is stored on the volume and so survives agent and pod restarts.
 */
import type { FencedInstance, Intent } from "../../api/wire/intent";
import { glance } from "../glance";
import type { Log } from "../log";
import type { Topology } from "../topology/topology";

export const fenceOf = (intent: Intent | undefined, instance: string): FencedInstance | undefined =>
  intent?.fenced?.find(({ name }) => name === instance);

export interface WatchedFence {
  readonly instance: string;
  readonly intent: () => Intent | undefined;
  readonly topology: Pick<Topology, "member" | "close">;
  readonly log: Log;
}

/**
 * Stops mysqld and exits once the instance is fenced. The next agent runs as in fencedMember.ts. A leader is
 * never stopped: the controller does not fence one, but the member may have been elected since the request.
 */
export function obeyFence({ instance, intent, topology, log }: WatchedFence): void {
  const end = glance(() => {
    const fence = fenceOf(intent(), instance);
    const { role, mayWrite, isEnding } = topology.member();
    if (fence === undefined || role === "primary" || mayWrite || isEnding) return;
    end();
    log.warn(fence, "the instance was fenced; stopping mysqld until it is unfenced");
    topology.close();
  });
}
