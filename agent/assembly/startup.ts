import type { ReplicationTopology } from "../topology/topology";

export interface AgentStartupSteps {
  readonly topology: Pick<ReplicationTopology, "start">;
  readonly applyStoredIntent: () => void;
  /** Opens the port that peers and the controller call. */
  readonly listen: () => Promise<unknown>;
}

/**
 * The port opens only after the topology has obtained mysqld's state from the supervisor. Until then the
 * topology would assume that mysqld is down.
 * @throws Error if the supervisor does not respond or the port cannot be opened.
 */
export async function startAgent({ topology, applyStoredIntent, listen }: AgentStartupSteps): Promise<void> {
  await topology.start();
  applyStoredIntent();
  await listen();
}
