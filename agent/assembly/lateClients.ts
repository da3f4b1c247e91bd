/** Handles clients that still connect to a terminating pod shortly after it was the primary. */
import type { AgentEnv } from "../runtime/env";
import { forwardClientsToNewPrimary } from "../routing/forward/forward";
import { probeWritablePrimary } from "../routing/forward/probe";
import type { IntentStore } from "../http/intent";
import type { AgentLogger } from "../runtime/log";
import type { PeerNetwork } from "../peers";
import type { EndpointPublishTarget } from "../routing/publish";
import { sleep } from "../runtime/sleep";
import type { ReplicationTopology } from "../topology/topology";

/**
 * A new primary normally opens in a fraction of this time, but a cluster that is being deleted never gets
 * one.
 */
const NEW_PRIMARY_TIMEOUT_MS = 2_000;

export interface LateClientDependencies {
  readonly env: AgentEnv;
  readonly log: AgentLogger;
  readonly peers: PeerNetwork;
  readonly target: EndpointPublishTarget;
  readonly intents: IntentStore;
  readonly topology: Pick<ReplicationTopology, "history">;
  /** Returns monotonic time in milliseconds. */
  readonly now: () => number;
}

/** Forwards late clients to the new primary until no more arrive. Never throws. */
export async function forwardLateClients(dependencies: LateClientDependencies): Promise<void> {
  const { env, log, peers, target, intents, topology, now } = dependencies;
  const { routingDelayMs } = target;
  const { steppedDownAt = -Infinity } = topology.history();
  const memberAddresses = peers.addresses();
  if (now() - steppedDownAt > routingDelayMs || memberAddresses.length === 0 || intents.current()?.stopped)
    return;
  await forwardClientsToNewPrimary({
    host: env.listenAddress,
    port: env.mysqlPort,
    ownAddress: env.podIp,
    readPrimaryAddresses: async () => (await target.slices.read("primary"))?.ips ?? [],
    isWritablePrimary: (host) => probeWritablePrimary(host, env.healthPort, routingDelayMs),
    memberAddresses,
    routingDelayMs,
    newPrimaryTimeoutMs: NEW_PRIMARY_TIMEOUT_MS,
    log,
  });
}

/** Stopping mysqld uses CPU and disk that, on a small machine, the new primary needs in order to open. */
const PROMOTION_GRACE_MS = 400;

/** Returns immediately unless this member has just been the leader. */
export async function yieldToNewPrimary({
  topology,
  now,
}: Pick<LateClientDependencies, "topology" | "now">): Promise<void> {
  const { steppedDownAt = -Infinity } = topology.history();
  const leftMs = steppedDownAt + PROMOTION_GRACE_MS - now();
  if (leftMs > 0) await sleep(leftMs);
}
