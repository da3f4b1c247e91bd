/** When a pod ends that led a moment ago, clients still connect to it. */
import type { AgentEnv } from "./env";
import { forwardClients } from "./forward/forward";
import { isOpenAt } from "./forward/probe";
import type { IntentStore } from "./http/intent";
import type { Log } from "./log";
import type { Peers } from "./peers";
import type { PublishTarget } from "./publish";
import { sleep } from "./sleep";
import type { Topology } from "./topology/topology";

/** A successor opens within a fraction of it; a cluster that is deleted has none. */
const SUCCESSOR_MS = 2_000;

export interface LateClients {
  readonly env: AgentEnv;
  readonly log: Log;
  readonly peers: Peers;
  readonly target: PublishTarget;
  readonly intents: IntentStore;
  readonly topology: Pick<Topology, "history">;
  /** Monotonic ms. */
  readonly now: () => number;
}

/** Passes them on to the new primary until none arrive. Never throws. */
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

/** A mysqld that stops takes CPU and disk, which on a small machine its successor needs to open. */
const OPENING_MS = 400;

/** Returns at once where this member has not just led. */
export async function letSuccessorOpen({
  topology,
  now,
}: Pick<LateClients, "topology" | "now">): Promise<void> {
  const { ledUntil = -Infinity } = topology.history();
  const leftMs = ledUntil + OPENING_MS - now();
  if (leftMs > 0) await sleep(leftMs);
}
