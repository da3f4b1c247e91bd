/**
 * Publishes a member's role label and events and, on the leader, the EndpointSlices. It runs in the
 * background and never decides which member is the primary.
 *
 * The primary's slice is on the critical path of a failover. It is read while this member requests votes, so
 * that publishing during the promotion takes one conditional PUT on an open connection.
 */
import { isDeepStrictEqual } from "node:util";
import { computeBackoffMs } from "../../../utils/backoff";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { MemberRole } from "../../../api/wire/memberStatus";
import type { PublishEndpointsRequest, PublishedEndpoint } from "../../../api/wire/publish";
import { createValueReconciler, type ValueReconciler } from "../../runtime/valueReconciler";
import { type AgentLogger } from "../../runtime/log";
import { sleep } from "../../runtime/sleep";
import type { LeadershipEpoch, MemberSummary } from "../../topology/member";
import type { KubernetesEventText, TopologyPublisher } from "../../topology/dependencies";
import type { ReplicationTopology } from "../../topology/topology";
import type { EndpointPublishTarget } from "./target";
import {
  ConditionalSliceWriter,
  decideSliceWrite,
  hasSameEndpointIps,
  isSliceUpToDate,
  type EndpointPublishOutcome,
  type PublishedServiceName,
  type StoredEndpointSlice,
} from "./conditionalWrite";
import { recordEventWithRetries } from "./events";
import type { PrimaryServiceWatcher } from "./primaryService";
import {
  selectDrainingEndpoints,
  selectPoolEndpoints,
  selectPrimaryEndpoints,
  selectReplicaEndpoints,
} from "./selectEndpoints";
import { toSecondFamilySliceKey, DualStackAddressCache, parseSliceKey } from "./dualStack";
import { writeSliceWithPeerFallback } from "./writeWithPeers";

export interface EndpointPublisherOptions {
  readonly self: PublishedEndpoint;
  readonly target: EndpointPublishTarget;
  readonly log: AgentLogger;
  /** Publishing stops when the leadership that it is for ends. */
  readonly topology: Pick<ReplicationTopology, "member" | "readers">;
  readonly intent: () => ClusterIntent | undefined;
  /** Monotonic ms. */
  readonly now: () => number;
  /** Asks another member's agent to write (POST /v1/publish). @throws when it cannot be reached. */
  readonly publishViaPeer: (
    instance: string,
    request: PublishEndpointsRequest,
  ) => Promise<EndpointPublishOutcome>;
  /** Is told whenever the primary Service may have begun to route to this member. */
  readonly primaryService?: Pick<PrimaryServiceWatcher, "trackWrite" | "recordRoutesHere">;
  /**
   * The interval between reads of the slices, which keep the connection alive and revert changes by others.
   */
  readonly refreshEveryMs?: number;
}

export interface EndpointPublisher extends TopologyPublisher {
  /** Performs a conditional write for a leader that cannot reach the API server. */
  writeForPeer(request: PublishEndpointsRequest): Promise<EndpointPublishOutcome>;
  /**
   * On the leader, returns the reason why the primary Service does not route to it. Returns undefined if the
   * Service routes to it or is about to.
   */
  getPublishError(): string | undefined;
  /**
   * Removes a terminating former leader from the Services, because another pod may reuse its address. Never
   * throws.
   */
  withdraw(): Promise<void>;
  close(): void;
}

/** Starts short because clients are waiting for the primary's slice. */
const PRIMARY_BACKOFF = { initialMs: 100, maxMs: 5_000 };
/**
 * Replicas repoint to a new leader within a second. Writing their slice earlier would remove them only to add
 * them again.
 */
const REPLICAS_SETTLE_MS = 1_000;
/** If the slice already routes here, its term is updated only after the clients have had time to log in. */
const TERM_SETTLE_MS = 200;
const REPLICAS_WRITE_INTERVAL_MS = 1_000;
/** The controller deletes a pool's slice before the agents learn that the pool is gone. */
const POOL_REMOVAL_GRACE_MS = 5_000;
/**
 * The role label is informational, so it can wait. Each pod update creates work for the API server, the
 * kubelet and every controller, which on a small machine takes CPU from the election and from client logins.
 */
const ROLE_SETTLE_MS = 1_000;
/**
 * Pod termination does not wait longer for an unreachable API server. The controller then removes the
 * endpoint.
 */
const WITHDRAW_TIMEOUT_MS = 1_000;

export function createEndpointPublisher(options: EndpointPublisherOptions): EndpointPublisher {
  return new TargetPublisher(options);
}

class TargetPublisher implements EndpointPublisher {
  private readonly writer: ConditionalSliceWriter;
  /** One reconciler for the replicas and one per pool, so that a failing slice does not delay the others. */
  private readonly slices = new Map<string, ValueReconciler<PublishEndpointsRequest>>();
  /** The ready and draining endpoints that were last requested for each read Service. */
  private readonly listed = new Map<string, readonly PublishedEndpoint[]>();
  private readonly role: ValueReconciler<MemberRole>;
  private readonly second: DualStackAddressCache;
  private readonly refreshing: NodeJS.Timeout;
  private publishing: LeadershipEpoch | undefined;
  /** The last term that the primary's slice was written for. */
  private written: LeadershipEpoch | undefined;
  /** The addresses most recently requested for the primary's slice. */
  private writers: readonly string[] = [];
  /** The reason why the last write of the primary's slice failed. */
  private fault: { readonly term: LeadershipEpoch; readonly reason: string } | undefined;
  private writtenAhead: LeadershipEpoch | undefined;
  private publications = 0;
  /** The last term in which this member became writable, and when. */
  private opened: { readonly term: LeadershipEpoch; readonly at: number } | undefined;
  private candidacyTerm: LeadershipEpoch | undefined;
  /** An ownership conflict is logged on every attempt, but recorded as an event only once. */
  private readonly reportedConflicts = new Set<string>();
  /** When this member last changed a Service's endpoints. */
  private changedAt = -Infinity;
  private closed = false;

  constructor(private readonly options: EndpointPublisherOptions) {
    const { target, log } = options;
    this.writer = new ConditionalSliceWriter(target.slices);
    this.second = new DualStackAddressCache((endpoint) => target.secondAddress(endpoint), options.now);
    this.role = createValueReconciler({
      apply: (role) => target.setRole(role),
      same: (a, b) => a === b,
      everyMs: 100,
      settleMs: ROLE_SETTLE_MS,
      onError: (error, tries) =>
        log.warn({ tries, reason: getErrorMessage(error) }, "failed to set the pod's role label; retrying"),
    });
    this.refreshing = setInterval(() => void this.repairSlices(), options.refreshEveryMs ?? 15_000).unref();
    void this.repairSlices();
  }

  publishPrimary(term: LeadershipEpoch): void {
    // This is called twice before the leader becomes writable. After that, the slice is checked again
    // regardless of earlier writes.
    const { leadership } = this.options.topology.member();
    const isWritten = this.written === term || this.writtenAhead === term - 1;
    if (this.publishing === term || (isWritten && leadership !== "open")) return;
    this.publishing = term;
    this.publications += 1;
    const since = this.options.now();
    this.syncSecondFamily("primary", term, this.primaryEndpoints());
    void this.keepPublishing(term, since).finally(() => {
      if (this.publishing === term) this.publishing = undefined;
    });
  }

  publishAhead(term: LeadershipEpoch): void {
    const { self, topology, log, now } = this.options;
    const [member, since] = [topology.member(), now()];
    this.publications += 1;
    const request = { service: "primary", ...identifyWriter(member), term, endpoints: [self] };
    void this.trackWrite(request, this.writer.write(request)).then(({ result }) => {
      // The slice of the second IP family is written only after the election.
      if (result === "written" && !this.options.intent()?.bothFamilies) this.writtenAhead = term;
      log.info({ term, result, ms: Math.round(now() - since) }, "published as the next primary");
    });
  }

  announce(event: KubernetesEventText): void {
    void recordEventWithRetries(event, this.options, () => !this.closed);
  }

  follow(): void {
    const member = this.options.topology.member();
    const { role, leadership, epoch } = member;
    this.role.setDesired(role);
    if (leadership === "stands" && this.candidacyTerm !== epoch && this.writtenAhead !== epoch - 1) {
      this.candidacyTerm = epoch;
      // Prefetch the versions for the conditional write, which rereads them if this fails.
      const services = this.options.intent()?.bothFamilies
        ? ["primary", toSecondFamilySliceKey("primary")]
        : ["primary"];
      for (const service of services) void this.writer.refresh(service).catch(() => undefined);
    }
    if (leadership !== "open") return;
    if (this.opened?.term !== epoch) this.opened = { term: epoch, at: this.options.now() };
    // During a switchover, replicas briefly stop serving while they repoint, and an endpoint change now would
    // delay the next one in kube-proxy.
    if (member.handsOver === true) return;
    this.syncWriters(epoch);
    this.syncReplicas(member);
  }

  busyMs(): number {
    const { target, now } = this.options;
    return Math.max(0, this.changedAt + target.syncMs - now());
  }

  writeForPeer(request: PublishEndpointsRequest): Promise<EndpointPublishOutcome> {
    return this.writer.write(request);
  }

  getPublishError(): string | undefined {
    return this.fault && this.isLeaderOfTerm(this.fault.term) ? this.fault.reason : undefined;
  }

  async withdraw(): Promise<void> {
    if (this.publications === 0) return;
    const { self, log, intent } = this.options;
    const empty = async (service: PublishedServiceName, ip: string): Promise<void> => {
      if (await this.writer.withdraw(service, ip))
        log.info({ service }, "removed this pod from the Service, which now has no endpoints");
    };
    const [second] = (intent()?.bothFamilies && this.second.translateEndpoints([self])) || [];
    const others = ["primary", "replicas"].map(
      (service) => second && empty(toSecondFamilySliceKey(service), second.ip),
    );
    const all = Promise.allSettled([empty("primary", self.ip), empty("replicas", self.ip), ...others]);
    await Promise.race([all, sleep(WITHDRAW_TIMEOUT_MS)]);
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
    return selectPrimaryEndpoints(self, intent(), () => topology.readers());
  }

  /** In multi-primary mode, the set of writers changes within a term. */
  private syncWriters(term: LeadershipEpoch): void {
    if (this.written !== term || this.busyMs() > 0) return;
    if (!hasSameEndpointIps(this.writers, this.primaryEndpoints())) this.publishPrimary(term);
  }

  private syncReplicas(member: MemberSummary): void {
    const { intent, self, now, topology } = this.options;
    const policy = intent();
    if (!policy || !this.opened || now() - this.opened.at < REPLICAS_SETTLE_MS) return;
    const { maxLagMs, usePrimary, members } = policy;
    const health = { readers: topology.readers(), maxLagMs };
    const by = identifyWriter(member);
    const wanted = members.map(({ name }) => name);
    const services = new Map([
      ["replicas", selectReplicaEndpoints({ ...health, self, usePrimary, wanted })],
      ...selectPoolEndpoints({ ...health, members }),
    ]);
    this.syncSecondFamily("primary", member.epoch, this.primaryEndpoints());
    const responding = [self, ...health.readers];
    for (const [service, endpoints] of services) {
      const draining = selectDrainingEndpoints(this.listed.get(service) ?? [], endpoints, responding);
      this.listed.set(service, [...endpoints, ...draining]);
      this.getReconciler(service).setDesired({ service, ...by, endpoints, draining });
      this.syncSecondFamily(service, member.epoch, endpoints, draining);
    }
    const secondFamilySlices = policy.bothFamilies
      ? ["primary", ...services.keys()].map(toSecondFamilySliceKey)
      : [];
    const kept = [...services.keys(), ...secondFamilySlices];
    for (const service of this.slices.keys()) if (!kept.includes(service)) this.forget(service);
  }

  /** Publishes the same pods for the second IP family, if any Service is dual-stack. */
  private syncSecondFamily(
    of: string,
    term: LeadershipEpoch,
    ready: readonly PublishedEndpoint[],
    leaving: readonly PublishedEndpoint[] = [],
  ): void {
    if (!this.options.intent()?.bothFamilies) return;
    const by = { ...identifyWriter(this.options.topology.member()), term };
    const endpoints = this.second.translateEndpoints(ready);
    const draining = this.second.translateEndpoints(leaving);
    const service = toSecondFamilySliceKey(of);
    if (endpoints) this.getReconciler(service).setDesired({ service, ...by, endpoints, draining });
  }

  private getReconciler(service: string): ValueReconciler<PublishEndpointsRequest> {
    const reconciler = this.slices.get(service) ?? this.createSliceReconciler(service);
    this.slices.set(service, reconciler);
    return reconciler;
  }

  /** Stops reconciling a removed pool, so that its deleted slice is not recreated. */
  private forget(pool: string): void {
    this.slices.get(pool)?.close();
    this.slices.delete(pool);
    this.listed.delete(pool);
  }

  private createSliceReconciler(service: string): ValueReconciler<PublishEndpointsRequest> {
    return createValueReconciler<PublishEndpointsRequest>({
      apply: (request) => this.applyReplicas(request),
      same: isDeepStrictEqual,
      everyMs: REPLICAS_WRITE_INTERVAL_MS,
      missingMs: ["primary", "replicas"].includes(parseSliceKey(service).of) ? 0 : POOL_REMOVAL_GRACE_MS,
      onError: (error) =>
        this.options.log.warn(
          { service, reason: getErrorMessage(error) },
          "failed to write the EndpointSlice; retrying",
        ),
    });
  }

  /**
   * True from the election onwards. mysqld rejects clients that arrive before it is writable, and they retry.
   */
  private isLeaderOfTerm(term: LeadershipEpoch): boolean {
    const { epoch, leadership } = this.options.topology.member();
    return !this.closed && epoch === term && (leadership === "won" || leadership === "open");
  }

  private async keepPublishing(term: LeadershipEpoch, since: number): Promise<void> {
    const { log, topology, now } = this.options;
    if (this.writtenAhead === term - 1 && this.written !== term) await sleep(TERM_SETTLE_MS);
    const endpoints = this.primaryEndpoints();
    this.writers = endpoints.map(({ ip }) => ip);
    const request: PublishEndpointsRequest = {
      service: "primary",
      ...identifyWriter(topology.member()),
      term,
      endpoints,
    };
    for (let retries = 0; this.isLeaderOfTerm(term); retries += 1) {
      const outcome = await this.writeDirectlyOrViaPeers(request);
      const ms = Math.round(now() - since);
      const reason = describeFailure(outcome);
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
      await sleep(computeBackoffMs(PRIMARY_BACKOFF, retries));
    }
  }

  private async applyReplicas(request: PublishEndpointsRequest): Promise<void> {
    if (!this.isLeaderOfTerm(request.term)) return;
    const outcome = await this.writeDirectlyOrViaPeers(request);
    if ("reason" in outcome) throw new Error(outcome.reason);
    const instances = request.endpoints.map(({ instance }) => instance);
    const { service, term } = request;
    this.options.log.info(
      { service, term, instances, result: outcome.result },
      "published the replica endpoints",
    );
  }

  /** Writes directly or, if that fails or is slow, through whichever member reaches the API server first. */
  private async writeDirectlyOrViaPeers(request: PublishEndpointsRequest): Promise<EndpointPublishOutcome> {
    const { publishViaPeer: askPeer, intent, self, now } = this.options;
    const write = writeSliceWithPeerFallback({
      own: () => this.writer.write(request),
      others: () =>
        (intent()?.members ?? [])
          .filter(({ name }) => name !== self.instance)
          .map(({ name }) => askPeer(name, request)),
      isWanted: () => this.isLeaderOfTerm(request.term),
    });
    const outcome = await this.trackWrite(request, write);
    if (outcome.result === "written") this.changedAt = now();
    if (outcome.result === "foreign") this.reportOwnershipConflict(outcome.reason);
    return outcome;
  }

  private trackWrite<T>({ service }: PublishEndpointsRequest, write: Promise<T>): Promise<T> {
    const { primaryService } = this.options;
    return primaryService && parseSliceKey(service).of === "primary"
      ? primaryService.trackWrite(write)
      : write;
  }

  /** @throws if the API server is unreachable. */
  private async readPrimarySlice(): Promise<StoredEndpointSlice | undefined> {
    const slice = await this.writer.refresh("primary");
    if (slice?.ips.includes(this.options.self.ip)) this.options.primaryService?.recordRoutesHere();
    return slice;
  }

  /** Reads the slices and, on the leader, rewrites those that were changed or deleted. */
  private async repairSlices(): Promise<void> {
    try {
      const before = this.publications;
      const primary = await this.readPrimarySlice();
      const { epoch: term } = this.options.topology.member();
      if (this.options.intent()?.bothFamilies) this.second.translateEndpoints([this.options.self]); // Prefetch for an election.
      // A follower only caches the versions that it would need as the next leader.
      if (this.opened?.term !== term || !this.isLeaderOfTerm(term))
        return void (await this.writer.refresh("replicas"));
      // A read that overlapped a write may be stale.
      const isOld = this.publishing !== undefined || this.publications !== before;
      const isIntact = primary && isSliceUpToDate(primary, { term, endpoints: this.primaryEndpoints() });
      if (isIntact) this.fault = undefined;
      else if (!isOld && this.options.topology.member().handsOver !== true) this.publishPrimary(term);
      for (const reconciler of this.slices.values())
        await reconciler.reapplyIfMissing((request) => this.isStored(request));
    } catch (error) {
      this.options.log.debug({ reason: getErrorMessage(error) }, "failed to read the EndpointSlices");
    }
  }

  /** True if the slice is as requested or belongs to a later leader. */
  private async isStored(request: PublishEndpointsRequest): Promise<boolean> {
    const decided = decideSliceWrite(await this.writer.refresh(request.service), request);
    return decided !== "write" && decided.result !== "foreign";
  }

  private reportOwnershipConflict(message: string): void {
    if (this.reportedConflicts.has(message)) return;
    this.reportedConflicts.add(message);
    this.announce({ type: "Warning", reason: "Refused", message });
  }
}

/** Returns the reason why the slice was not published, or undefined on success. */
function describeFailure(outcome: EndpointPublishOutcome): string | undefined {
  if ("reason" in outcome) return outcome.reason;
  if (outcome.result !== "superseded") return undefined;
  const whose = outcome.clusterId === undefined ? "" : ` of cluster ${outcome.clusterId}`;
  return `the EndpointSlice was written by the primary of term ${outcome.term}${whose}`;
}

/** Returns the request fields that identify the leader and its cluster. */
const identifyWriter = ({ epoch, id, clusterId, formerClusterIds }: MemberSummary) => ({
  term: epoch,
  leader: id,
  clusterId,
  formerClusterIds,
});
