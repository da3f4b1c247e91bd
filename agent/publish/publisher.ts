/**
 * Publishes a member's role label and events and, on the leader, the EndpointSlices. It runs in the
 * background and never decides which member is the primary.
 *
 * The primary's slice is on the critical path of a failover. It is read while this member requests votes, so
 * that publishing during the promotion takes one conditional PUT on an open connection.
 */
import { computeBackoffMs } from "../../lib/backoff";
import { errorText } from "../../api/kinds/errorText";
import type { Intent } from "../../api/wire/intent";
import type { MemberRole } from "../../api/wire/memberStatus";
import type { PublishRequest, PublishedEndpoint } from "../../api/wire/publish";
import { createReconciler, type Reconciler } from "../reconciler";
import { type Log } from "../log";
import { sleep } from "../sleep";
import type { Epoch, Member } from "../topology/member";
import type { EventText, Publications } from "../topology/surroundings";
import type { Topology } from "../topology/topology";
import type { PublishTarget } from "./target";
import {
  ConditionalWriter,
  decideWrite,
  sameIps,
  type PublishOutcome,
  type Service,
} from "./conditionalWrite";
import { recordEvent } from "./events";
import { poolsEndpoints, primaryEndpoints, replicasEndpoints } from "./replicas";
import { secondOf, SecondAddresses, sliceOf } from "./secondFamily";
import { writeWithPeers } from "./writeWithPeers";

export interface PublisherOptions {
  readonly self: PublishedEndpoint;
  readonly target: PublishTarget;
  readonly log: Log;
  /** Publishing stops when the leadership that it is for ends. */
  readonly topology: Pick<Topology, "member" | "readers">;
  readonly intent: () => Intent | undefined;
  /** Monotonic ms. */
  readonly now: () => number;
  /** Asks another member's agent to write (POST /v1/publish). @throws when it cannot be reached. */
  readonly askPeer: (instance: string, request: PublishRequest) => Promise<PublishOutcome>;
  /**
   * The interval between reads of the slices, which keep the connection alive and revert changes by others.
   */
  readonly refreshEveryMs?: number;
}

export interface Publisher extends Publications {
  /** Performs a conditional write for a leader that cannot reach the API server. */
  writeFor(request: PublishRequest): Promise<PublishOutcome>;
  /**
   * On the leader, returns the reason why the primary Service does not route to it. Returns undefined if the
   * Service routes to it or is about to.
   */
  unpublished(): string | undefined;
  /**
   * Removes a terminating former leader from the Services, because another pod may reuse its address. Never
   * throws.
   */
  withdraw(): Promise<void>;
  close(): void;
}

/** Starts short because clients are waiting for the primary's slice. */
const PRIMARY_RETRY_MS = { initialMs: 100, maxMs: 5_000 };
/**
 * Replicas repoint to a new leader within a second. Writing their slice earlier would remove them only to add
 * them again.
 */
const REPLICAS_SETTLE_MS = 1_000;
/** If the slice already routes here, its term is updated only after the clients have had time to log in. */
const TERM_SETTLE_MS = 200;
const REPLICAS_EVERY_MS = 1_000;
/** The controller deletes a pool's slice before the agents learn that the pool is gone. */
const POOL_GONE_MS = 5_000;
/**
 * The role label is informational, so it can wait. Each pod update creates work for the API server, the
 * kubelet and every controller, which on a small machine takes CPU from the election and from client logins.
 */
const ROLE_SETTLE_MS = 1_000;
/**
 * Pod termination does not wait longer for an unreachable API server. The controller then removes the
 * endpoint.
 */
const WITHDRAW_MS = 1_000;

export function createPublisher(options: PublisherOptions): Publisher {
  return new TargetPublisher(options);
}

class TargetPublisher implements Publisher {
  private readonly writer: ConditionalWriter;
  /** One reconciler for the replicas and one per pool, so that a failing slice does not delay the others. */
  private readonly slices = new Map<string, Reconciler<PublishRequest>>();
  private readonly role: Reconciler<MemberRole>;
  private readonly second: SecondAddresses;
  private readonly refreshing: NodeJS.Timeout;
  private publishing: Epoch | undefined;
  /** The last term that the primary's slice was written for. */
  private written: Epoch | undefined;
  /** The addresses most recently requested for the primary's slice. */
  private writers: readonly string[] = [];
  /** The reason why the last write of the primary's slice failed. */
  private fault: { readonly term: Epoch; readonly reason: string } | undefined;
  private writtenAhead: Epoch | undefined;
  private publications = 0;
  /** The last term in which this member became writable, and when. */
  private opened: { readonly term: Epoch; readonly at: number } | undefined;
  private stoodFor: Epoch | undefined;
  /** An ownership conflict is logged on every attempt, but recorded as an event only once. */
  private readonly foreign = new Set<string>();
  /** When this member last changed a Service's endpoints. */
  private changedAt = -Infinity;
  private closed = false;

  constructor(private readonly options: PublisherOptions) {
    const { target, log } = options;
    this.writer = new ConditionalWriter(target.slices);
    this.second = new SecondAddresses((endpoint) => target.secondAddress(endpoint), options.now);
    this.role = createReconciler({
      apply: (role) => target.setRole(role),
      same: (a, b) => a === b,
      everyMs: 100,
      settleMs: ROLE_SETTLE_MS,
      onError: (error, tries) =>
        log.warn({ tries, reason: errorText(error) }, "failed to set the pod's role label; retrying"),
    });
    this.refreshing = setInterval(() => void this.look(), options.refreshEveryMs ?? 15_000).unref();
    void this.look();
  }

  publishPrimary(term: Epoch): void {
    // This is called twice before the leader becomes writable. After that, the slice is checked again
    // regardless of earlier writes.
    const { leadership } = this.options.topology.member();
    const isWritten = this.written === term || this.writtenAhead === term - 1;
    if (this.publishing === term || (isWritten && leadership !== "open")) return;
    this.publishing = term;
    this.publications += 1;
    const since = this.options.now();
    this.followSecond(new Map([["primary", this.primaryEndpoints()]]), term);
    void this.keepPublishing(term, since).finally(() => {
      if (this.publishing === term) this.publishing = undefined;
    });
  }

  publishAhead(term: Epoch): void {
    const { self, topology, log, now } = this.options;
    const [member, since] = [topology.member(), now()];
    this.publications += 1;
    void this.writer
      .write({ service: "primary", ...signed(member), term, endpoints: [self] })
      .then(({ result }) => {
        // The slice of the second IP family is written only after the election.
        if (result === "written" && !this.options.intent()?.bothFamilies) this.writtenAhead = term;
        log.info({ term, result, ms: Math.round(now() - since) }, "published as the next primary");
      });
  }

  announce(event: EventText): void {
    void recordEvent(event, this.options, () => !this.closed);
  }

  follow(): void {
    const member = this.options.topology.member();
    const { role, leadership, epoch } = member;
    this.role.want(role);
    if (leadership === "stands" && this.stoodFor !== epoch && this.writtenAhead !== epoch - 1) {
      this.stoodFor = epoch;
      // Prefetch the versions for the conditional write, which rereads them if this fails.
      const services = this.options.intent()?.bothFamilies ? ["primary", secondOf("primary")] : ["primary"];
      for (const service of services) void this.writer.refresh(service).catch(() => undefined);
    }
    if (leadership !== "open") return;
    if (this.opened?.term !== epoch) this.opened = { term: epoch, at: this.options.now() };
    // During a switchover, replicas briefly stop serving while they repoint, and an endpoint change now would
    // delay the next one in kube-proxy.
    if (member.handsOver === true) return;
    this.followWriters(epoch);
    this.followReplicas(member);
  }

  busyMs(): number {
    const { target, now } = this.options;
    return Math.max(0, this.changedAt + target.syncMs - now());
  }

  writeFor(request: PublishRequest): Promise<PublishOutcome> {
    return this.writer.write(request);
  }

  unpublished(): string | undefined {
    return this.fault && this.leads(this.fault.term) ? this.fault.reason : undefined;
  }

  async withdraw(): Promise<void> {
    if (this.publications === 0) return;
    const { self, log, intent } = this.options;
    const empty = async (service: Service, ip: string): Promise<void> => {
      if (await this.writer.withdraw(service, ip))
        log.info({ service }, "removed this pod from the Service, which now has no endpoints");
    };
    const [second] = (intent()?.bothFamilies && this.second.of([self])) || [];
    const others = ["primary", "replicas"].map((service) => second && empty(secondOf(service), second.ip));
    const all = Promise.allSettled([empty("primary", self.ip), empty("replicas", self.ip), ...others]);
    await Promise.race([all, sleep(WITHDRAW_MS)]);
  }

  close(): void {
    this.closed = true;
    clearInterval(this.refreshing);
    for (const reconciler of this.slices.values()) reconciler.close();
    this.role.close();
    this.options.target.close();
  }

  private primaryEndpoints(): readonly PublishedEndpoint[] {
    const { self, intent, topology } = this.options;
    return primaryEndpoints(self, intent(), () => topology.readers());
  }

  /** In multi-primary mode, the set of writers changes within a term. */
  private followWriters(term: Epoch): void {
    if (this.written !== term || this.busyMs() > 0) return;
    if (!sameIps(this.writers, this.primaryEndpoints())) this.publishPrimary(term);
  }

  private followReplicas(member: Member): void {
    const { intent, self, now, topology } = this.options;
    const policy = intent();
    if (!policy || !this.opened || now() - this.opened.at < REPLICAS_SETTLE_MS) return;
    const { maxLagMs, usePrimary, members } = policy;
    const heard = { readers: topology.readers(), maxLagMs };
    const by = signed(member);
    const wanted = members.map(({ name }) => name);
    const services = new Map([
      ["replicas", replicasEndpoints({ ...heard, self, usePrimary, wanted })],
      ...poolsEndpoints({ ...heard, members }),
    ]);
    for (const [service, endpoints] of services)
      this.reconcilerOf(service).want({ service, ...by, endpoints });
    this.followSecond(new Map([["primary", this.primaryEndpoints()], ...services]), member.epoch);
    const seconds = policy.bothFamilies ? ["primary", ...services.keys()].map(secondOf) : [];
    const kept = [...services.keys(), ...seconds];
    for (const service of this.slices.keys()) if (!kept.includes(service)) this.forget(service);
  }

  /** Publishes the same Services for the second IP family, if any Service is dual-stack. */
  private followSecond(services: ReadonlyMap<string, readonly PublishedEndpoint[]>, term: Epoch): void {
    if (!this.options.intent()?.bothFamilies) return;
    const by = { ...signed(this.options.topology.member()), term };
    for (const [of, endpoints] of services) {
      const second = this.second.of(endpoints);
      const service = secondOf(of);
      if (second !== undefined) this.reconcilerOf(service).want({ service, ...by, endpoints: second });
    }
  }

  private reconcilerOf(service: string): Reconciler<PublishRequest> {
    const reconciler = this.slices.get(service) ?? this.sliceReconciler(service);
    this.slices.set(service, reconciler);
    return reconciler;
  }

  /** Stops reconciling a removed pool, so that its deleted slice is not recreated. */
  private forget(pool: string): void {
    this.slices.get(pool)?.close();
    this.slices.delete(pool);
  }

  private sliceReconciler(service: string): Reconciler<PublishRequest> {
    return createReconciler<PublishRequest>({
      apply: (request) => this.applyReplicas(request),
      same: (a, b) => {
        const ips = a.endpoints.map(({ ip }) => ip);
        return a.term === b.term && sameIps(ips, b.endpoints);
      },
      everyMs: REPLICAS_EVERY_MS,
      missingMs: ["primary", "replicas"].includes(sliceOf(service).of) ? 0 : POOL_GONE_MS,
      onError: (error) =>
        this.options.log.warn(
          { service, reason: errorText(error) },
          "failed to write the EndpointSlice; retrying",
        ),
    });
  }

  /**
   * True from the election onwards. mysqld rejects clients that arrive before it is writable, and they retry.
   */
  private leads(term: Epoch): boolean {
    const { epoch, leadership } = this.options.topology.member();
    return !this.closed && epoch === term && (leadership === "won" || leadership === "open");
  }

  private async keepPublishing(term: Epoch, since: number): Promise<void> {
    const { log, topology, now } = this.options;
    if (this.writtenAhead === term - 1 && this.written !== term) await sleep(TERM_SETTLE_MS);
    const endpoints = this.primaryEndpoints();
    this.writers = endpoints.map(({ ip }) => ip);
    const request: PublishRequest = { service: "primary", ...signed(topology.member()), term, endpoints };
    for (let retries = 0; this.leads(term); retries += 1) {
      const outcome = await this.writeOrAsk(request);
      const ms = Math.round(now() - since);
      const reason = faultOf(outcome);
      this.fault = reason === undefined ? undefined : { term, reason };
      if (outcome.result === "superseded")
        return log.warn(
          { term, by: outcome.term, of: outcome.clusterId },
          "not publishing as primary: the EndpointSlice belongs to a later term or another cluster",
        );
      // The next periodic check retries, in case the name is free by then.
      if (outcome.result === "foreign")
        return log.warn(
          { term, reason: outcome.reason },
          "not publishing as primary: the EndpointSlice is not managed by this cluster",
        );
      if (outcome.result !== "unreachable") {
        this.written = term;
        return log.info({ term, ms }, "published as primary");
      }
      log.warn({ term, ms, reason: outcome.reason }, "failed to write the primary's EndpointSlice; retrying");
      await sleep(computeBackoffMs(PRIMARY_RETRY_MS, retries));
    }
  }

  private async applyReplicas(request: PublishRequest): Promise<void> {
    if (!this.leads(request.term)) return;
    const outcome = await this.writeOrAsk(request);
    if ("reason" in outcome) throw new Error(outcome.reason);
    const instances = request.endpoints.map(({ instance }) => instance);
    const { service, term } = request;
    this.options.log.info(
      { service, term, instances, result: outcome.result },
      "published the replica endpoints",
    );
  }

  /** Writes directly or, if that fails or is slow, through whichever member reaches the API server first. */
  private async writeOrAsk(request: PublishRequest): Promise<PublishOutcome> {
    const { askPeer, intent, self, now } = this.options;
    const outcome = await writeWithPeers({
      own: () => this.writer.write(request),
      others: () =>
        (intent()?.members ?? [])
          .filter(({ name }) => name !== self.instance)
          .map(({ name }) => askPeer(name, request)),
      isWanted: () => this.leads(request.term),
    });
    if (outcome.result === "written") this.changedAt = now();
    if (outcome.result === "foreign") this.tellForeign(outcome.reason);
    return outcome;
  }

  /** Reads the slices and, on the leader, rewrites those that were changed or deleted. */
  private async look(): Promise<void> {
    try {
      const before = this.publications;
      const primary = await this.writer.refresh("primary");
      const { epoch: term } = this.options.topology.member();
      if (this.options.intent()?.bothFamilies) this.second.of([this.options.self]); // Prefetch for an election.
      // A follower only caches the versions that it would need as the next leader.
      if (this.opened?.term !== term || !this.leads(term))
        return void (await this.writer.refresh("replicas"));
      // A read that overlapped a write may be stale.
      const isOld = this.publishing !== undefined || this.publications !== before;
      const isIntact = primary?.term === term && sameIps(primary.ips, this.primaryEndpoints());
      if (isIntact) this.fault = undefined;
      else if (!isOld && this.options.topology.member().handsOver !== true) this.publishPrimary(term);
      for (const reconciler of this.slices.values())
        await reconciler.check((request) => this.isStored(request));
    } catch (error) {
      this.options.log.debug({ reason: errorText(error) }, "failed to read the EndpointSlices");
    }
  }

  /** True if the slice is as requested or belongs to a later leader. */
  private async isStored(request: PublishRequest): Promise<boolean> {
    const decided = decideWrite(await this.writer.refresh(request.service), request);
    return decided !== "write" && decided.result !== "foreign";
  }

  private tellForeign(message: string): void {
    if (this.foreign.has(message)) return;
    this.foreign.add(message);
    this.announce({ type: "Warning", reason: "Refused", message });
  }
}

/** Returns the reason why the slice was not published, or undefined on success. */
function faultOf(outcome: PublishOutcome): string | undefined {
  if ("reason" in outcome) return outcome.reason;
  if (outcome.result !== "superseded") return undefined;
  const whose = outcome.clusterId === undefined ? "" : ` of cluster ${outcome.clusterId}`;
  return `the EndpointSlice was written by the primary of term ${outcome.term}${whose}`;
}

/** Returns the request fields that identify the leader and its cluster. */
const signed = ({ epoch, id, clusterId, formerClusterIds }: Member) => ({
  term: epoch,
  leader: id,
  clusterId,
  formerClusterIds,
});
