/** Handles clients that still connect to a terminating pod shortly after it was the primary. */
import type { AgentEnv } from "./env";
import { forwardClients } from "./forward/forward";
import { isOpenAt } from "./forward/probe";
import type { IntentStore } from "./http/intent";
import type { Log } from "./log";
import type { Peers } from "./peers";
import type { PublishTarget } from "./publish";
import { sleep } from "./sleep";
import type { Topology } from "./topology/topology";

/**
 * A new primary normally opens in a fraction of this time, but a cluster that is being deleted never gets
 * one.
 */
const SUCCESSOR_MS = 2_000;

export interface LateClients {
  readonly env: AgentEnv;
  readonly log: Log;
  readonly peers: Peers;
  readonly target: PublishTarget;
  readonly intents: IntentStore;
  readonly topology: Pick<Topology, "history">;
  /** Returns monotonic time in milliseconds. */
  readonly now: () => number;
}

/** Forwards late clients to the new primary until no more arrive. Never throws. */
export async function forwardLateClients(parts: LateClients): Promise<void> {
  const { env, log, peers, target, intents, topology, now } = parts;
  const { lateMs } = target;
  const { ledUntil = -Infinity } = topology.history();
  const members = peers.addresses();
  if (now() - ledUntil > lateMs || members.length === 0 || intents.current()?.stopped) return;
  await forwardClients({
    host: env.listen,
    port: env.mysqlPort,
    self: env.podIp,
    leadsTo: async () => (await target.slices.read("primary"))?.ips ?? [],
    isOpen: (host) => isOpenAt(host, env.healthPort, lateMs),
    members,
    lateMs,
    successorMs: SUCCESSOR_MS,
    log,
  });
}

/** Stopping mysqld uses CPU and disk that, on a small machine, the new primary needs in order to open. */
const OPENING_MS = 400;

/** Returns immediately unless this member has just been the leader. */
export async function letSuccessorOpen({
  topology,
  now,
}: Pick<LateClients, "topology" | "now">): Promise<void> {
  const { ledUntil = -Infinity } = topology.history();
  const leftMs = ledUntil + OPENING_MS - now();
  if (leftMs > 0) await sleep(leftMs);
}
