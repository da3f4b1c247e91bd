/**
 * Prepares clients for a switchover while the primary is still serving (docs/adr/0065). The target's readers
 * move to other replicas, and pooling proxies detach their sessions from the primary's connections.
 */
import type { DrainResponse } from "../../../api/wire/drain";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { AgentLogger } from "../../runtime/log";
import type { EndpointPublishTarget, ProxyPauseTracker } from "../publish";
import { sleep } from "../../runtime/sleep";
import type { LeadershipEpoch, ReadEndpointCandidate } from "../../topology/member";
import type { ReplicationTopology } from "../../topology/topology";
import { mayServeReads } from "../freshness";
import { runWithinGracePeriod } from "./gracePeriod";

/** ProxySQL holds a connection for ten seconds after an insert, and looks for expired holds every second. */
const PROXY_TIMEOUT_MS = 12_000;
/** The limit for the whole drain. The controller expects a new primary within 30 s of its request. */
export const MAX_SWITCHOVER_DRAIN_MS = 20_000;
/** If the switchover has not happened this long after the drain, the target serves reads again. */
const PLAN_EXPIRY_MS = 5_000;
/** A pod with a shorter grace period needs all of it to switch over and stop mysqld. */
const MIN_GRACE_MS = 60_000;
/** The readers' logins would slow down a replica that must repoint quickly (raft/prepareSwitchover.ts). */
const RECONNECT_MS = 1_500;
const POLL_MS = 20;
const LONG_WORK_POLL_MS = 500;

export interface SwitchoverDrainDependencies {
  readonly topology: Pick<ReplicationTopology, "member" | "readers">;
  readonly target: Pick<EndpointPublishTarget, "deletionGraceMs">;
  readonly proxies: Pick<ProxyPauseTracker, "arePrepared">;
  /** Sends a request of api/wire/drain.ts. @throws if the member does not support it or does not respond */
  readonly requestDrain: (instance: string, method: "GET" | "POST") => Promise<DrainResponse>;
  /** Checks for work that a switchover should not interrupt. Never rejects. */
  readonly hasLongTransactions: () => Promise<boolean>;
  /** True if sessions may depend on keeping their connection after an insert. Never rejects. */
  readonly needsInsertHolds: () => Promise<boolean>;
  readonly maxLagMs: () => number;
  /** Called when `preparesProxies` or `readers` has changed. */
  readonly onChange: () => void;
  /** Monotonic ms. */
  readonly now: () => number;
  readonly log: AgentLogger;
}

interface SwitchoverPlan {
  readonly epoch: LeadershipEpoch;
  /** Infinite until the drain has finished. */
  expiresAt: number;
  withdrawnInstance?: string;
  preparesProxies?: boolean;
}

export class SwitchoverDrain {
  private plan: SwitchoverPlan | undefined;
  private currentDrain = Promise.resolve(false);

  constructor(private readonly dependencies: SwitchoverDrainDependencies) {}

  /** True from the start of the drain until this member stops serving as the primary, or the plan expires. */
  isPlanned(): boolean {
    if (this.plan === undefined) return false;
    const { topology, now } = this.dependencies;
    const { epoch, leadership } = topology.member();
    return leadership === "open" && epoch === this.plan.epoch && now() < this.plan.expiresAt;
  }

  preparesProxies(): boolean {
    return this.isPlanned() && this.plan?.preparesProxies === true;
  }

  isRunning(): boolean {
    return this.isPlanned() && this.plan?.expiresAt === Infinity;
  }

  /** The topology's readers, in which a target that is being drained does not serve. */
  readers(): readonly ReadEndpointCandidate[] {
    const readers = this.dependencies.topology.readers();
    if (!this.isPlanned()) return readers;
    return readers.map((one) =>
      one.instance === this.plan?.withdrawnInstance ? { ...one, serving: false } : one,
    );
  }

  /**
   * `to` is the target, if its promotion disconnects its readers. Returns false if the leadership
   * ended in the meantime. Never rejects, because a failed drain must not prevent the switchover.
   */
  run(to?: string): Promise<boolean> {
    if (!this.isRunning()) this.currentDrain = this.drain(to);
    return this.currentDrain;
  }

  /** Like `run`, for a terminating pod. Returns the instance whose readers have left, if there is one. */
  async beforeStop(to?: string): Promise<string | undefined> {
    const { target, topology } = this.dependencies;
    // If the other members are stopping too, commits are about to lose their acknowledgements.
    const shouldContinue = (): boolean => topology.readers().some(({ serving }) => serving);
    await runWithinGracePeriod(() => this.run(to), { target, minGraceMs: MIN_GRACE_MS, shouldContinue });
    return this.isPlanned() ? this.plan?.withdrawnInstance : undefined;
  }

  private async drain(to: string | undefined): Promise<boolean> {
    const { topology, proxies, hasLongTransactions, needsInsertHolds, onChange, now, log } =
      this.dependencies;
    const startedAt = now();
    const plan: SwitchoverPlan = { epoch: topology.member().epoch, expiresAt: Infinity };
    const isCurrent = (): boolean => this.plan === plan && this.isPlanned();
    const mayWait = (limitMs: number): boolean => isCurrent() && now() - startedAt < limitMs;
    this.plan = plan;
    const hadLongTransactions = hasLongTransactions();
    plan.preparesProxies = !proxies.arePrepared() && !(await needsInsertHolds());
    onChange();
    if (to !== undefined)
      await this.drainTarget(plan, to).catch((error: unknown) =>
        log.warn({ to, error: getErrorMessage(error) }, "failed to drain the switchover target"),
      );
    while (plan.preparesProxies && mayWait(PROXY_TIMEOUT_MS) && !proxies.arePrepared()) await sleep(POLL_MS);
    // The caller has accepted the loss of earlier work, but not of work that began during the drain.
    if (now() - startedAt > LONG_WORK_POLL_MS && !(await hadLongTransactions))
      while (mayWait(MAX_SWITCHOVER_DRAIN_MS) && (await hasLongTransactions()))
        await sleep(LONG_WORK_POLL_MS);
    plan.expiresAt = now() + PLAN_EXPIRY_MS;
    log.info(
      { ms: Math.round(now() - startedAt), drained: plan.withdrawnInstance },
      "prepared clients for a switchover",
    );
    return isCurrent();
  }

  private async drainTarget(plan: SwitchoverPlan, to: string): Promise<void> {
    const { topology, requestDrain, maxLagMs, onChange } = this.dependencies;
    const serving = topology
      .readers()
      .filter(({ serving, lagMs }) => serving && mayServeReads(lagMs, maxLagMs()));
    // Readers that fell back to this member would be disconnected a second time.
    if (serving.every(({ instance }) => instance === to)) return;
    if ((await requestDrain(to, "GET")).connections === 0) return;
    plan.withdrawnInstance = to;
    onChange();
    await requestDrain(to, "POST");
    await sleep(RECONNECT_MS);
  }
}
