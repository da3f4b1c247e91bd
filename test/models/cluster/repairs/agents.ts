/** Connects the simulated members to their pods and volumes, and serves the agents' API for them. */
import { devNull } from "node:os";
import { QuorumRecoveryHandler } from "../../../../agent/http/recovery";
import { silentLog } from "../../../../agent/runtime/log";
import type { MemberSummary } from "../../../../agent/topology/member";
import { parseQuantity } from "../../../../api/kinds/quantity";
import type { ClusterIntent } from "../../../../api/wire/intent";
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import type { InPlaceRebuildRequest } from "../../../../api/wire/rebuild";
import type { SwitchoverRequest } from "../../../../api/wire/transfer";
import type { AgentAddress, AgentTlsCredentials } from "../../../../lib/agentClient/client";
import type { Pod } from "../../../../lib/kube/objects";
import { buildSampleMemberStatus, buildSamplePrimarySlice, FakeAgents } from "../../../kit/controller/fakes";
import type { ValidatingKube } from "../simulated/apiServer";
import type { Claim } from "../simulated/validation";
import {
  APPLIER_ERROR,
  createServerUuid,
  elect,
  findFence,
  findLeader,
  formatGtids,
  inform,
  isWitness,
  replicate,
  type ClusterState,
  type Member,
  type Protocol,
} from "./members";

export const VOLUME_SIZE = "1Gi";

export interface QuorumRecovery {
  readonly survivor: Member;
  readonly voters: readonly string[];
}

const createClusterState = (): ClusterState => ({
  members: [],
  configuration: { term: 0, version: 0, voters: [], witnesses: [], k: 0 },
  view: [],
  term: 0,
  isOpen: false,
  lastCommit: 1,
  lastServerUuid: 0,
  acknowledged: [],
});

export class ReplicatingAgents extends FakeAgents {
  /** The survivor of the last quorum recovery, and the voters before it. */
  lastRecovery?: QuorumRecovery;
  private readonly recoveryHandlers = new Map<Member, QuorumRecoveryHandler>();

  constructor(
    private readonly server: ValidatingKube,
    readonly protocol: Protocol,
    readonly cluster = createClusterState(),
  ) {
    super();
  }

  /** Clients write all the time, so new commits do not count as progress. */
  get state(): unknown {
    return [...this.members.values()].map((status) => ({ ...status, received: "", executed: "" }));
  }

  advance(): void {
    const { cluster, protocol } = this;
    cluster.members = this.server.all<Claim>("PersistentVolumeClaim").map((claim) => this.readVolume(claim));
    if (cluster.clusterId === undefined) this.bootstrap();
    if (cluster.clusterId !== undefined) protocol.step(cluster);
    if (findLeader(cluster)?.isCorrupt) this.switchOver();
    this.commit();
    this.members.clear();
    for (const member of cluster.members)
      if (member.isReachable) this.members.set(member.name, this.buildStatus(member));
    const leader = findLeader(cluster);
    const slice = buildSamplePrimarySlice(undefined, `${leader?.name}-0`);
    this.server.update(this.server.findByName(slice.kind, slice.metadata.name) ?? slice, {
      endpoints: leader ? slice.endpoints : [],
    });
  }

  /** The other members receive the commit in the next step, so every fault finds it on as few as possible. */
  private commit(): void {
    const { cluster } = this;
    const holders = this.protocol.listCommitHolders(cluster);
    const leader = findLeader(cluster);
    if (!leader || holders.length === 0) return;
    leader.received = [...leader.received, ++cluster.lastCommit];
    for (const member of holders) replicate(member, leader);
    cluster.acknowledged = [...cluster.acknowledged, cluster.lastCommit];
  }

  private readVolume({ metadata }: Claim): Member {
    const name = metadata.name.replace(/^data-|-0$/g, "");
    const id = `${name}.${parseInt(metadata.uid ?? "")}`;
    const member: Member = this.cluster.members.find((one) => one.id === id) ?? {
      id,
      name,
      isReachable: false,
      formerClusterIds: [],
      term: 0,
      wonTerm: 0,
      receivedTerm: 0,
      barrierTerm: 0,
      serverUuid: createServerUuid(this.cluster),
      received: [],
      executed: [],
      errant: "",
    };
    const pod = this.server.findByName<Pod>("Pod", `${name}-0`);
    member.isReachable = pod?.status?.phase === "Running" && !this.server.isOnLostNode(pod);
    member.isFull &&= this.readCapacityBytes(member) <= parseQuantity(VOLUME_SIZE);
    if (member.isReachable && !findFence(member)) leaveSupersededCluster(member);
    return member;
  }

  private readCapacityBytes({ name }: Member): number {
    return parseQuantity(
      this.server.findByName<Claim>("PersistentVolumeClaim", `data-${name}-0`)?.status?.capacity?.[
        "storage"
      ] ?? VOLUME_SIZE,
    );
  }

  private bootstrap(): void {
    const { cluster } = this;
    const intent = cluster.members[0]?.intent;
    if (cluster.members.filter((one) => one.intent).length !== intent?.members.length) return;
    cluster.clusterId = intent.clusterId;
    cluster.view = cluster.members.map(({ id }) => id);
    cluster.configuration = { ...cluster.configuration, voters: cluster.view };
    for (const member of cluster.members) member.received = isWitness(member) ? [] : [cluster.lastCommit];
  }

  private switchOver(to?: string): boolean {
    const { cluster, protocol } = this;
    if (!cluster.isOpen) return false;
    protocol.step(cluster);
    const target = protocol
      .listSuccessors(cluster)
      .find(({ name, isCorrupt }) => !isCorrupt && name === (to ?? name));
    if (!target) return false;
    elect(cluster, target);
    protocol.step(cluster);
    return true;
  }

  private buildStatus(member: Member): MemberStatus {
    const { id, name, intent, clusterId, formerClusterIds, configuration, term, errant } = member;
    const totalBytes = this.readCapacityBytes(member);
    const fenced = findFence(member);
    const stored = buildSampleMemberStatus(name, {
      memberId: id,
      generation: intent?.generation ?? 0,
      epoch: intent?.epoch,
      clusterId,
      formerClusterIds: formerClusterIds.length === 0 ? undefined : formerClusterIds,
      configuration,
      term,
      errant,
      ready: false,
      disk: { totalBytes, freeBytes: member.isFull ? 0 : totalBytes / 2 },
      corruption: member.isCorrupt ? { since: "2026-11-21T12:00:00Z", tables: ["app.orders"] } : undefined,
    });
    if (fenced)
      return { ...stored, fenced, role: "unknown", mysqld: "down", phase: "fenced", waitsForOthers: true };
    return {
      ...stored,
      mysqlVersion: "9.7.4",
      serverUuid: member.serverUuid,
      applierError: member.isApplierStopped ? APPLIER_ERROR : undefined,
      ...(member.clone === "running"
        ? { mysqld: "cloning" }
        : { received: formatGtids(member.received, errant), executed: formatGtids(member.executed, errant) }),
      ...this.protocol.report(this.cluster, member),
    };
  }

  /** @throws if the agent cannot be reached */
  private connect(host: string): Member {
    const member = this.cluster.members.find(
      ({ name, isReachable }) => isReachable && host.startsWith(`${name}-0.`),
    );
    if (!member) throw new Error("connection timed out");
    return member;
  }

  override async putIntent({ host }: AgentAddress, _credentials: AgentTlsCredentials, intent: ClusterIntent) {
    this.connect(host).intent = intent;
    return { generation: intent.generation };
  }

  override async transfer(
    { host }: AgentAddress,
    _credentials?: AgentTlsCredentials,
    request?: SwitchoverRequest,
  ) {
    return this.connect(host).id === this.cluster.leaderId && this.switchOver(request?.to)
      ? ({ accepted: true, term: this.cluster.term } as const)
      : ({ accepted: false, reason: "no eligible target" } as const);
  }

  override async rebuild(
    { host }: AgentAddress,
    _credentials: AgentTlsCredentials,
    request: InPlaceRebuildRequest,
  ) {
    const member = this.connect(host);
    const { rebuildsInPlace, mysqld, leader = member.id } = this.buildStatus(member);
    if (member.clone || request.serverUuid !== member.serverUuid) return;
    if (!rebuildsInPlace || mysqld !== "running" || leader === member.id)
      throw new Error(`${member.name} is not a follower whose mysqld runs`);
    if (![request.errant, ""].includes(member.errant))
      throw new Error(`${member.name} has other errant transactions`);
    member.clone = "needed";
  }

  /** Answers POST /v1/recover with the agent's real handler. */
  async handleRecovery(host: string, body: unknown): ReturnType<QuorumRecoveryHandler["handle"]> {
    const member = this.connect(host);
    if (findFence(member)) return { status: 409, reason: "the instance is fenced; unfence it first" };
    const handler = this.recoveryHandlers.get(member) ?? this.createRecoveryHandler(member);
    this.recoveryHandlers.set(member, handler);
    return handler.handle(body);
  }

  private createRecoveryHandler(member: Member): QuorumRecoveryHandler {
    const summarise = (): MemberSummary => {
      const { clusterId = "", role, term, configuration, ready, leader } = this.buildStatus(member);
      return {
        id: member.id,
        clusterId,
        formerClusterIds: member.formerClusterIds,
        role,
        epoch: term,
        configuration,
        leadership: "none",
        stage: "follower",
        knownLeaders: leader ? [leader] : [],
        mayWrite: false,
        isShuttingDown: false,
        servesReads: ready,
        lagMs: 0,
      };
    };
    return new QuorumRecoveryHandler({
      topology: {
        member: summarise,
        busySince: () => undefined,
        recovery: {
          getSurvivorState: () => ({
            waitsForOthers: false,
            received: formatGtids(member.received, member.errant),
            lastEpoch: member.receivedTerm,
            receivedEpoch: member.receivedTerm,
            ...this.protocol.assessSurvivor(this.cluster, member),
          }),
          startDeferredMysqld: () => undefined,
          becomeSoleMember: (clusterId) => this.becomeSoleMember(member, clusterId),
        },
      },
      // The model has no partitions, so every recovery is committed at once.
      commitGuard: {
        slices: { read: () => Promise.resolve(undefined), write: () => Promise.resolve("conflict") },
        adoptClusterId: (_clusterId, adopt) => adopt(),
        commit: () => Promise.resolve(undefined),
      },
      isPodReady: () => Promise.resolve(false),
      getStoredClusterId: () => summarise().clusterId,
      getOwnStatus: () => this.buildStatus(member),
      getIntent: () => member.intent,
      fetchStatus: async (instance) => this.buildStatus(this.connect(`${instance}-0.`)),
      auditLogFile: devNull,
      log: silentLog,
      wallClock: this.server.nowMs,
    });
  }

  private becomeSoleMember(survivor: Member, clusterId: string): void {
    const { cluster } = this;
    this.lastRecovery = { survivor, voters: cluster.configuration.voters };
    survivor.formerClusterIds = [...survivor.formerClusterIds, survivor.clusterId!];
    // A group member drops the transactions that it cannot apply.
    if (survivor.isApplierStopped) survivor.received = survivor.executed;
    survivor.abstains = survivor.isApplierStopped = false;
    cluster.clusterId = clusterId;
    cluster.configuration = { term: ++cluster.term, version: 1, voters: [survivor.id], witnesses: [], k: 0 };
    inform(cluster, survivor);
  }
}

/** protocol.md, Quorum loss. */
function leaveSupersededCluster(member: Member): void {
  const { intent, clusterId = "" } = member;
  if (!intent?.formerClusterIds.includes(clusterId)) return;
  member.clusterId = intent.clusterId;
  member.formerClusterIds = intent.formerClusterIds;
  member.configuration = undefined;
  if (!isWitness(member)) member.clone = "needed";
}
