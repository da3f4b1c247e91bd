/**
 * A member that is fenced by a person (`MySQLOperation fence`): its mysqld is off and stays off, its pod
 * runs. To the others it is as silent as one whose machine is gone, so they need no rule of their own for
 * it. The word is in the intent, which lies on the volume: it outlives agent and pod.
 */
import type { FencedInstance, Intent } from "../../api/wire/intent";
import { glance } from "../glance";
import type { Log } from "../log";
import type { Topology } from "../topology/topology";

/** Pure. */
export const fenceOf = (intent: Intent | undefined, instance: string): FencedInstance | undefined =>
  intent?.fenced?.find(({ name }) => name === instance);

export interface WatchedFence {
  readonly instance: string;
  readonly intent: () => Intent | undefined;
  readonly topology: Pick<Topology, "member" | "close">;
  readonly log: Log;
}

/**
 * Stops mysqld and ends the agent when it is told to; the next one stays in fencedMember.ts. Never one that
 * leads: the controller does not ask that, but an election may have come in between.
 */
export function obeyFence({ instance, intent, topology, log }: WatchedFence): void {
  const end = glance(() => {
    const fence = fenceOf(intent(), instance);
    const { role, mayWrite, isEnding } = topology.member();
    if (fence === undefined || role === "primary" || mayWrite || isEnding) return;
    end();
    log.warn(fence, "fenced: stops mysqld, and leaves it off");
    topology.close();
  });
}
