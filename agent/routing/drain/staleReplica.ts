/** Moves the readers off a member whose data is older than `maxLag`, in any topology (docs/adr/0153). */
import type { ClusterIntent } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { PublishedEndpoint } from "../../../api/wire/publish";
import type { ReadServicesRequest, ReadServicesResponse } from "../../../api/wire/readServices";
import { getErrorMessage } from "../../../utils/errorMessage";
import { FAST_ROUTING_MS, LateArrivalWatch } from "../../../utils/lateArrivals";
import type { MemberMysqld } from "../../member/control";
import type { ReaderEviction, ReaderEvictionOptions } from "../../mysqld/clients/staleReaders";
import type { AgentLogger } from "../../runtime/log";
import type { EndpointPublishTarget } from "../publish";
import { listFreshPools } from "../publish/selectEndpoints";
import {
  lagsOnPurpose,
  readSourceLagMs,
  recordPrimaryGtids,
  updateStaleness,
  type Staleness,
} from "./staleness";

const REPEAT_MS = 1_000;
/** Data of unknown age counts as a year old. The figure is finite because it is sent to the replicas. */
const UNKNOWN_AGE_MS = 365 * 24 * 3_600_000;
/**
 * The leader writes a slice within a second, and a probe confirms the new routes. Stale reads are worse than failed
 * logins, so the readers are moved after this time even if that has not happened.
 */
const ROUTING_WAIT_MS = 2_500 + FAST_ROUTING_MS;

export interface StaleReplicaDependencies {
  readonly self: Pick<PublishedEndpoint, "instance" | "ip">;
  readonly mysql: Pick<MemberMysqld, "snapshot" | "staleReaders" | "countRejectedLogins">;
  readonly target: { readonly slices: Pick<EndpointPublishTarget["slices"], "read"> };
  /** As in `ReplicaDrainDependencies`. */
  readonly probeService: (service: string) => Promise<unknown>;
  readonly mayWrite: () => boolean;
  readonly canCommit: () => boolean;
  readonly intent: () => ClusterIntent | undefined;
  /** @throws if no primary responds */
  readonly askPrimary: (request: ReadServicesRequest) => Promise<ReadServicesResponse>;
  /** Monotonic ms. */
  readonly now: () => number;
  readonly log: AgentLogger;
}

export interface StaleReplicaStatus {
  /** Excludes the lag of a replica cluster's primary, which is no fault of this member. */
  readonly staleMs: number;
  readonly readers: MemberStatus["staleReaders"];
}

/**
 * MySQL cannot tell which Service a connection came through, so monitors are admitted only while none leads here.
 * - `unrouted`: no read Service routes to this member.
 * - `routed`: one may still do so.
 * - `cutOff`: nothing can remove the member from a Service, and any account may have been withdrawn.
 */
type Stage = "unrouted" | "routed" | "cutOff";

const EVICTIONS: Readonly<Record<Stage, Omit<ReaderEvictionOptions, "isCancelled">>> = {
  unrouted: { newSessions: "readers" },
  routed: { newSessions: "all" },
  cutOff: { newSessions: "all", interruptsReads: true },
};

interface ReaderPlan {
  /** A primary refuses no one, because `<cluster>-primary` leads to it. Its connections are only closed. */
  readonly isPrimary: boolean;
  readonly dueAt: number;
  /** Starts when the slices no longer list this member. */
  lateReaders?: LateArrivalWatch;
  isUnrouted?: boolean;
  current?: { readonly stage: Stage; readonly eviction: ReaderEviction };
}

type Step = "ask" | "checkRoutes" | "enforce";

export class StaleReplicaDrain {
  /** How far this cluster's primary is behind its source, as last measured or reported. */
  sourceLagMs = 0;
  /** When the cluster was last known to have all of its source's transactions. It outlasts a failover. */
  private sourceCurrentAt: number | undefined;
  private staleness: Staleness;
  private hadCaughtUp = false;
  private plan: ReaderPlan | undefined;
  private readonly running = new Set<Step>();
  /** When each step may start again. */
  private readonly nextAt: Record<Step, number> = { ask: 0, checkRoutes: 0, enforce: 0 };

  constructor(private readonly dependencies: StaleReplicaDependencies) {
    this.staleness = { missing: [], contactAt: dependencies.now() };
  }

  get isStale(): boolean {
    return this.staleness.staleMs !== undefined;
  }

  get status(): StaleReplicaStatus | undefined {
    if (!this.isStale) return undefined;
    const hasMoved = this.plan?.current !== undefined && this.dependencies.mysql.snapshot().offline === false;
    return { staleMs: this.staleness.lagMs ?? 0, readers: hasMoved ? "moved" : undefined };
  }

  /** Call this several times a second. A step that hangs does not delay the others. Never rejects. */
  async poll(): Promise<void> {
    const { mysql, mayWrite } = this.dependencies;
    const { executedGtids, caughtUp = false } = mysql.snapshot();
    if (executedGtids === undefined) return;
    const isPrimary = mayWrite();
    const wasStale = this.isStale;
    this.measure(executedGtids, isPrimary);
    if (this.isStale !== wasStale || caughtUp !== this.hadCaughtUp) this.hasten("ask");
    this.hadCaughtUp = caughtUp;
    this.updatePlan(isPrimary);
    const { plan } = this;
    await Promise.all([
      this.runIfDue("enforce", () => this.enforce()),
      !isPrimary && this.runIfDue("ask", () => this.ask()),
      plan && plan.isUnrouted !== true && this.runIfDue("checkRoutes", () => this.checkRoutes(plan)),
    ]);
  }

  private measure(executedGtids: string, isPrimary: boolean): void {
    const { self, mysql, intent, now } = this.dependencies;
    const { lagMs = 0, writerLagMs = 0 } = mysql.snapshot();
    const { members = [], maxLagMs = Infinity, writers } = intent() ?? {};
    const { delayMs = 0 } = members.find(({ name }) => name === self.instance) ?? {};
    const at = now();
    if (isPrimary) this.staleness = recordPrimaryGtids(this.staleness, at, undefined);
    this.measureSourceLag();
    this.staleness = updateStaleness(this.staleness, {
      at,
      maxLagMs,
      executedGtids,
      lagMs: isPrimary ? writerLagMs : lagMs,
      sourceLagMs: this.sourceLagMs,
      isDelayed: delayMs > 0 && !isPrimary,
      hasOtherWriters: writers !== undefined,
    });
  }

  private measureSourceLag(): void {
    const { mysql, canCommit, intent, now } = this.dependencies;
    const [{ site, offline }, source] = [mysql.snapshot(), intent()?.site];
    // A new agent leaves an open replica in its Services until the primary has answered.
    const isUnknown = this.sourceCurrentAt === undefined && (canCommit() || offline === true);
    if (isUnknown && source !== undefined && !lagsOnPurpose(source)) this.recordSourceLag(UNKNOWN_AGE_MS);
    // A leader reports no site while its role is changing.
    if (!canCommit() || (site === undefined && source !== undefined)) return;
    const sinceCurrentMs = this.sourceCurrentAt === undefined ? UNKNOWN_AGE_MS : now() - this.sourceCurrentAt;
    this.recordSourceLag(readSourceLagMs(site, source, sinceCurrentMs));
  }

  private recordSourceLag(lagMs: number): void {
    this.sourceLagMs = Math.round(lagMs);
    this.sourceCurrentAt = this.dependencies.now() - lagMs;
  }

  private updatePlan(isPrimary: boolean): void {
    const { now, log } = this.dependencies;
    const { staleMs } = this.staleness;
    if (staleMs === undefined ? this.plan === undefined : this.plan?.isPrimary === isPrimary) return;
    this.plan = staleMs === undefined ? undefined : { isPrimary, dueAt: now() + ROUTING_WAIT_MS };
    this.hasten("enforce");
    if (staleMs === undefined) log.info({}, "the data is no longer stale");
    else log.warn({ staleMs }, "the data is stale; leaving the read Services");
  }

  private async ask(): Promise<void> {
    const { self, mysql, askPrimary, now } = this.dependencies;
    const { staleMs } = this.staleness;
    const isCatchingUp = mysql.snapshot().caughtUp === true ? undefined : true;
    const response = await askPrimary({ instance: self.instance, staleMs, isCatchingUp }).catch(
      () => undefined,
    );
    if (response === undefined) return;
    this.staleness = recordPrimaryGtids(this.staleness, now(), response.executed);
    this.recordSourceLag(response.sourceLagMs ?? 0);
  }

  /** A slice that cannot be read may still list this member. */
  private async checkRoutes(plan: ReaderPlan): Promise<void> {
    const { self, mysql, target, probeService, intent, now } = this.dependencies;
    const services = ["replicas", ...listFreshPools(intent()?.members ?? [])];
    if (plan.lateReaders || now() < plan.dueAt) this.hasten("checkRoutes");
    if (!plan.lateReaders) {
      const slices = await Promise.all(services.map((one) => target.slices.read(one))).catch(() => undefined);
      if (!slices || slices.some((slice) => slice?.ips.includes(self.ip))) return;
      plan.lateReaders = new LateArrivalWatch(now(), {
        countArrivals: () => mysql.countRejectedLogins(),
        probe: () => Promise.all(services.map((service) => probeService(service))),
        now,
      });
    }
    plan.isUnrouted = await plan.lateReaders.poll();
  }

  private async enforce(): Promise<void> {
    const { mysql, mayWrite, now } = this.dependencies;
    const { plan, staleness } = this;
    // A previous agent's refusal stays until this one knows better.
    if (plan ? plan.isPrimary : staleness.knowsPrimaryGtids !== undefined) await mysql.staleReaders.admit();
    if (plan === undefined) return;
    const stage = staleness.isCutOff === true ? "cutOff" : plan.isUnrouted === true ? "unrouted" : "routed";
    if (stage !== "unrouted" && now() < plan.dueAt && !plan.current) return this.hasten("enforce");
    if (!plan.isPrimary)
      await mysql.staleReaders.refuse({ admitsMonitors: stage === "unrouted", isCutOff: stage === "cutOff" });
    if (plan.current?.stage !== stage) {
      const eviction = mysql.staleReaders.createEviction({
        ...(plan.isPrimary ? { newSessions: "none" } : EVICTIONS[stage]),
        isCancelled: () => this.plan !== plan || mayWrite() !== plan.isPrimary,
      });
      plan.current = { stage, eviction };
    }
    // A session that has finished its statement must not get time for many more.
    if ((await plan.current.eviction.closeSessions()) > 0) this.hasten("enforce");
  }

  private async runIfDue(step: Step, work: () => Promise<void>): Promise<void> {
    const { now, log } = this.dependencies;
    if (this.running.has(step) || now() < this.nextAt[step]) return;
    this.running.add(step);
    this.nextAt[step] = now() + REPEAT_MS;
    await work().catch((error: unknown) =>
      log.warn({ error: getErrorMessage(error) }, "failed to move or admit the readers; retrying"),
    );
    this.running.delete(step);
  }

  private hasten(step: Step): void {
    this.nextAt[step] = 0;
  }
}
