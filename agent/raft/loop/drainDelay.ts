/**
 * A terminating primary keeps serving until a switchover would be short (adr/0006).
 *
 * - It is the last pod to leave a drained node. The node's other pods are replaced in the first seconds, and
 *   each of them delays kube-proxy and uses CPU where the new primary will run.
 * - It waits for a replica to catch up, because a new primary accepts no writes until it has applied its backlog.
 */
import { getInstanceName } from "../../../api/kinds/names";
import {
  RemainingGracePeriod,
  runWithinGracePeriod,
  type TerminationLimits,
} from "../../routing/drain/gracePeriod";
import {
  waitForSuccessor,
  type ExecutedGtidsReader,
  type SuccessorCandidate,
} from "../../routing/drain/successorWait";
import type { AgentLogger } from "../../runtime/log";
import type { ClockPort } from "./ports";
import { listDataVoters, MAX_SWITCHOVER_LAG_MS } from "../core";
import type { RaftState } from "../core/types";
import { listRaftReaders } from "./readers";

/** The default for `spec.failover.drainDelay`. */
const DEFAULT_DELAY_MS = 15_000;
/** The drain delay leaves this much of the grace period for stopping mysqld. */
const MYSQLD_STOP_RESERVE_MS = 60_000;
/**
 * The time that is always left to switch over, sync the logs and stop the applier (agent/mysqld/lifecycle/stop.ts). It is
 * less, because cutting mysqld's shutdown short costs only a crash recovery, whereas lag blocks all writes.
 */
const SHUTDOWN_RESERVE_MS = 30_000;
/** If draining the clients takes longer, the replicas are checked again. */
const RECHECK_AFTER_MS = 1_000;
/**
 * The grace period is polled because a second deletion can cut it to a second or two without another signal.
 */
const POLL_INTERVAL_MS = 500;

export interface DrainDelayDependencies extends Omit<TerminationLimits, "now"> {
  /** Returns the grace period of an evicted pod: 0 if it is not being evicted, or undefined if unknown. */
  readonly getEvictionGraceMs: () => Promise<number | undefined>;
  readonly getConfiguredDelayMs: () => number | undefined;
  /** Checks that this member is the open primary and that another member could take over. */
  readonly canSwitchOver: () => boolean;
  readonly listCandidates: () => readonly SuccessorCandidate[];
  readonly gtidsReader: ExecutedGtidsReader;
  /**
   * Prepares the clients for a switchover to `to`, or by default to the best replica. Returns the replica whose
   * readers have left, if there is one. Never rejects.
   */
  readonly drainClients: (to: string | undefined) => Promise<string | undefined>;
  /** Starts the member's shutdown, with a switchover to `to` if it is given. */
  readonly shutDown: (to: string | undefined) => void;
  readonly clock: Pick<ClockPort, "now" | "runAfter">;
  readonly log: AgentLogger;
}

/** Lists the other data voters. `now` is monotonic time in milliseconds. */
export function listSuccessorCandidates(state: RaftState, now: number): SuccessorCandidate[] {
  const { role, durable } = state;
  if (role.role !== "leader" || durable.config === undefined) return [];
  const readers = listRaftReaders(state, now);
  const others = listDataVoters(durable.config).filter((id) => id !== durable.memberId);
  return others.map((id) => {
    const instance = getInstanceName(id);
    const reader = readers.find((one) => one.instance === instance);
    // A replica does not serve if its applier has stopped, and cannot vote if it is shutting down.
    const canCatchUp =
      reader?.isReplicating === true && reader.serving === true && role.peers[id]?.canVote === true;
    return { instance, lagMs: reader?.lagMs ?? Infinity, canCatchUp };
  });
}

/** Delays the member's shutdown after the notice that its pod is terminating. */
export class NodeDrainDelay {
  /** The total drain delay, or undefined if it is not running. */
  delayMs: number | undefined;
  private isWaiting = false;
  private grace: RemainingGracePeriod | undefined;
  /** The lagging replicas that the switchover is waiting for. */
  private laggingReplicas: readonly string[] = [];
  private successor: string | undefined;

  constructor(private readonly ports: DrainDelayDependencies) {}

  async onPodTerminating(): Promise<void> {
    if (this.isWaiting) return;
    this.isWaiting = true;
    const { getConfiguredDelayMs, canSwitchOver, deletionGraceMs, shutdownLeftMs, clock } = this.ports;
    this.grace ??= new RemainingGracePeriod({ deletionGraceMs, shutdownLeftMs, now: clock.now });
    if (getConfiguredDelayMs() !== 0 && canSwitchOver() && (await this.waitForDelay())) {
      this.delayMs = undefined;
      await runWithinGracePeriod(() => this.prepareSwitchover(), {
        target: this.grace,
        minGraceMs: SHUTDOWN_RESERVE_MS,
        shouldContinue: () => this.isWaiting && getConfiguredDelayMs() !== 0,
      });
    }
    this.shutDown();
  }

  onStateChange(): void {
    if (this.isWaiting && !this.ports.canSwitchOver()) this.shutDown();
  }

  /** Returns text to append to the member's phase, which is empty unless it is waiting for a replica. */
  describeCatchUpWait(): string {
    if (!this.isWaiting || this.laggingReplicas.length === 0) return "";
    const seconds = Math.max(0, Math.ceil(((this.grace?.remainingMs() ?? 0) - SHUTDOWN_RESERVE_MS) / 1_000));
    return `; the pod is terminating, and the switchover waits up to ${seconds} s for ${this.laggingReplicas.join(" or ")} to catch up`;
  }

  private async prepareSwitchover(): Promise<void> {
    const { drainClients, clock } = this.ports;
    this.successor = await this.waitForReplica();
    if (!this.isWaiting) return;
    const drainStartedAt = clock.now();
    this.successor = (await drainClients(this.successor)) ?? this.successor;
    if (clock.now() - drainStartedAt <= RECHECK_AFTER_MS) return;
    const drained = this.successor;
    this.successor = undefined;
    this.successor = (await this.waitForReplica(drained)) ?? drained;
  }

  private async waitForReplica(preferredInstance?: string): Promise<string | undefined> {
    const { listCandidates, gtidsReader, clock, log } = this.ports;
    const successor = await waitForSuccessor({
      listCandidates,
      gtidsReader,
      preferredInstance,
      maxLagMs: MAX_SWITCHOVER_LAG_MS,
      shouldContinue: () => this.isWaiting,
      onWaiting: (instances) => {
        if (this.laggingReplicas.length === 0)
          log.info(
            { instances },
            "the pod is terminating; delaying the switchover until a replica has caught up",
          );
        this.laggingReplicas = instances;
      },
      now: clock.now,
    });
    this.laggingReplicas = [];
    return successor;
  }

  /** Returns false if the grace period is unknown or the shutdown has already started. */
  private async waitForDelay(): Promise<boolean> {
    const { getEvictionGraceMs, getConfiguredDelayMs, shutdownLeftMs, clock, log } = this.ports;
    const startedAt = clock.now();
    const limitMs = shutdownLeftMs() - SHUTDOWN_RESERVE_MS;
    let grace = await getEvictionGraceMs();
    while (this.isWaiting && grace !== undefined) {
      const ms = Math.min(
        getConfiguredDelayMs() ?? DEFAULT_DELAY_MS,
        grace - MYSQLD_STOP_RESERVE_MS,
        Math.floor(limitMs),
      );
      const leftMs = startedAt + ms - clock.now();
      if (leftMs <= 0) return true;
      if (this.delayMs === undefined)
        log.info(
          { ms },
          "the pod is being evicted; delaying the switchover until the node's other pods have moved",
        );
      this.delayMs = ms;
      await new Promise<void>((done) => clock.runAfter(Math.min(leftMs, POLL_INTERVAL_MS), done));
      if (leftMs > POLL_INTERVAL_MS) grace = (await getEvictionGraceMs()) ?? grace;
    }
    return false;
  }

  private shutDown(): void {
    if (!this.isWaiting) return;
    this.isWaiting = false;
    this.delayMs = undefined;
    const instances = this.laggingReplicas;
    if (instances.length > 0)
      this.ports.log.warn({ instances }, "shutting down although no replica has caught up");
    this.ports.shutDown(this.successor);
  }
}
