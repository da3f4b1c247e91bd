/** Simulates the agents in the running pods: elections, membership, updates, fencing, crashes and lack of memory. */
import type { AgentAddress, AgentBundle, AgentTlsCredentials } from "../../../../lib/agentClient/client";
import { LABEL } from "../../../../api/kinds/labels";
import { computeElectionQuorum } from "../../../../api/plan/quorum";
import type { ClusterIntent } from "../../../../api/wire/intent";
import type { FailoverRecord, MemberStatus } from "../../../../api/wire/memberStatus";
import type { SwitchoverRequest } from "../../../../api/wire/transfer";
import type { Pod } from "../../../../lib/kube/objects";
import type { FakeKube } from "../../../kit/controller/apiServer";
import { FakeAgents, buildSampleMemberStatus, buildSamplePrimarySlice } from "../../../kit/controller/fakes";
import { NAMESPACE } from "./apiServer";
import { hasMemoryLimitBelow } from "./validation";

const WITNESS = "shop-witness";

export interface AgentSimulationOptions {
  /** The memory that mysqld uses. It does not start under a lower limit. */
  readonly mysqldMebibytes: number;
  readonly mysqlVersion?: string;
  readonly isUnreachable?: (pod: Pod) => boolean;
  /** Picks the winner of an election. Defaults to the first candidate. */
  readonly chooseLeader?: (candidates: readonly string[]) => string | undefined;
  /** Receives switchovers and agent updates, such as "switchover shop-0". */
  readonly onAction?: (action: string) => void;
}

/** What an agent keeps on its volume. */
interface Disk {
  readonly memberId: string;
  intent?: ClusterIntent;
  lastElectionWon?: FailoverRecord;
  lastExit?: MemberStatus["lastEnd"];
  /** Overrides the agent's status, for faults that are not simulated. */
  statusOverride?: Partial<MemberStatus>;
}

interface GroupState {
  /** By the UID of the claim, or of the pod if its storage is ephemeral. */
  readonly disksByUid: Record<string, Disk>;
  /** Member IDs. A member with a new volume has a new ID. */
  voters: string[];
  membershipVersion: number;
  leader?: string;
  election?: FailoverRecord;
  /** A leader keeps the `readOnly` setting that it was elected with. */
  rejectsWrites?: boolean;
}

interface RunningAgent {
  readonly name: string;
  readonly podUid: string;
  readonly disk: Disk;
  readonly isOutOfMemory: boolean;
}

const parseInstance = (host: string): string => host.replace(/-0\..*/, "");
const parseMemberName = (memberId: string): string => memberId.replace(/\..*/, "");
const findFence = ({ name, disk }: RunningAgent) => disk.intent?.fenced?.find((fence) => fence.name === name);
const runsMysqld = (agent: RunningAgent): boolean => !agent.isOutOfMemory && !findFence(agent);
const listWantedVoters = (intent: ClusterIntent | undefined): string[] =>
  (intent?.members ?? []).filter(({ role }) => role !== "learner").map(({ name }) => name);

export class SimulatedAgents extends FakeAgents {
  runningAgents: readonly RunningAgent[] = [];
  /** The SHA-256 of the agent that new pods start with. */
  releaseSha256 = "old";
  private readonly bundleByPodUid: Record<string, string> = {};

  constructor(
    private readonly server: FakeKube,
    private readonly options: AgentSimulationOptions,
    readonly state: GroupState = { disksByUid: {}, voters: [], membershipVersion: 1 },
  ) {
    super();
  }

  override async putIntent(address: AgentAddress, credentials: AgentTlsCredentials, intent: ClusterIntent) {
    const agent = this.findAgent(parseInstance(address.host));
    if (!agent) throw new Error("connection refused");
    agent.disk.intent = intent;
    return super.putIntent(address, credentials, intent);
  }

  override async transfer(
    { host }: AgentAddress,
    _credentials?: AgentTlsCredentials,
    request?: SwitchoverRequest,
  ) {
    const isLeader = parseInstance(host) === this.state.leader;
    const term = isLeader
      ? this.switchOver("switchover", (name) => name === (request?.to ?? name))
      : undefined;
    if (term === undefined) return { accepted: false, reason: "no eligible target" } as const;
    return { accepted: true, term } as const;
  }

  /** A leader switches over before its agent restarts with the new bundle. */
  override async upgradeAgent(
    { host }: AgentAddress,
    _credentials: AgentTlsCredentials,
    { sha256 }: AgentBundle,
  ) {
    const { name, podUid } = this.findAgent(parseInstance(host))!;
    if (name === this.state.leader) this.switchOver("switchover");
    this.options.onAction?.(`renew ${name}`);
    this.bundleByPodUid[podUid] = sha256;
    return { sha256, restarts: true };
  }

  override async verify() {
    const instances = this.runningAgents.map(({ name }) => name);
    return { instances, tables: 1, tablesDone: 1, rows: 1, different: [], skipped: [], done: true };
  }

  killMysqld(instance: string): void {
    this.findAgent(instance)!.disk.lastExit = {
      at: this.server.timestamp,
      how: "was killed by SIGKILL",
      errors: [],
    };
    this.elect(this.listCandidates().find((name) => name !== instance) ?? instance, "mysqld-died");
  }

  overrideStatus(instance: string, report: Partial<MemberStatus>): void {
    this.findAgent(instance)!.disk.statusOverride = report;
    this.advance();
  }

  advance(): void {
    const { state, server, options } = this;
    this.runningAgents = server
      .all<Pod>("Pod")
      .flatMap((pod) => (options.isUnreachable?.(pod) ? [] : this.readAgent(pod)));
    if (state.voters.length === 0) this.bootstrap();
    const candidates = this.listCandidates();
    if (!candidates.includes(state.leader ?? "")) {
      state.leader = undefined;
      const winner = this.chooseLeader(candidates);
      if (winner !== undefined) this.elect(winner, state.election ? "restart" : "bootstrap");
    } else this.changeMembership();
    this.members.clear();
    for (const agent of this.runningAgents) this.members.set(agent.name, this.buildStatus(agent));
    const slice = buildSamplePrimarySlice(undefined, `${state.leader}-0`);
    server.update(server.find(`${slice.kind} ${NAMESPACE}/${slice.metadata.name}`) ?? slice, {
      endpoints: state.leader === undefined ? [] : slice.endpoints,
    });
  }

  private readAgent({ metadata, status }: Pod): RunningAgent[] {
    const container = status?.containerStatuses?.[0];
    if (metadata.labels?.[LABEL.component] !== "instance" || !container?.state?.running) return [];
    const name = metadata.name.replace(/-0$/, "");
    const podUid = metadata.uid ?? "";
    const uid =
      this.server.find(`PersistentVolumeClaim ${NAMESPACE}/data-${metadata.name}`)?.metadata.uid ?? podUid;
    const disk = (this.state.disksByUid[uid] ??= { memberId: `${name}.${parseInt(uid)}` });
    this.bundleByPodUid[podUid] ??= this.releaseSha256;
    const isOutOfMemory =
      name !== WITNESS && hasMemoryLimitBelow(container, `${this.options.mysqldMebibytes}Mi`);
    return [{ name, podUid, disk, isOutOfMemory }];
  }

  findAgent(name: string | undefined): RunningAgent | undefined {
    return this.runningAgents.find((agent) => agent.name === name);
  }

  /** The group forms once all its voters have received an intent. */
  private bootstrap(): void {
    const voters = listWantedVoters(this.runningAgents[0]?.disk.intent).map((name) => this.findAgent(name));
    if (voters.every((agent) => agent?.disk.intent))
      this.state.voters = voters.map((agent) => agent!.disk.memberId);
  }

  private chooseLeader(candidates: readonly string[]): string | undefined {
    return candidates.length > 0 ? (this.options.chooseLeader?.(candidates) ?? candidates[0]) : undefined;
  }

  /** Returns the new term, or undefined if no candidate is eligible. */
  private switchOver(action: string, isEligible = (_name: string) => true): number | undefined {
    const { leader } = this.state;
    const target = this.chooseLeader(
      this.listCandidates().filter((name) => name !== leader && isEligible(name)),
    );
    if (target === undefined) return undefined;
    this.options.onAction?.(`${action} ${leader}`);
    return this.elect(target, "transfer");
  }

  private listLiveVoters(): RunningAgent[] {
    return this.runningAgents.filter(({ disk }) => this.state.voters.includes(disk.memberId));
  }

  private listCandidates(): string[] {
    const alive = this.listLiveVoters();
    if (alive.length === 0 || alive.length < computeElectionQuorum(this.state.voters.length)) return [];
    return alive
      .filter((agent) => agent.name !== WITNESS && runsMysqld(agent) && agent.disk.intent?.stopped !== true)
      .map(({ name }) => name);
  }

  private elect(to: string, reason: FailoverRecord["reason"]): number {
    const { state } = this;
    const term = (state.election?.term ?? 0) + 1;
    state.election = { at: this.server.timestamp, term, from: state.leader, to, reason, phasesMs: {} };
    state.leader = to;
    const { disk } = this.findAgent(to)!;
    disk.lastElectionWon = state.election;
    state.rejectsWrites = disk.intent?.readOnly === true;
    return term;
  }

  /** Adds or removes one voter. A leader that is being removed switches over first. */
  private changeMembership(): void {
    const { state } = this;
    const wanted = listWantedVoters(this.findAgent(state.leader)?.disk.intent);
    const joining = this.runningAgents.find(
      (agent) =>
        wanted.includes(agent.name) && runsMysqld(agent) && !state.voters.includes(agent.disk.memberId),
    );
    const unwanted = state.voters.map(parseMemberName).filter((name) => !wanted.includes(name));
    // Like the real leader, this removes unresponsive voters first, so that the others keep their majority.
    const leaving = joining?.name ?? unwanted.find((name) => !this.findAgent(name)) ?? unwanted[0];
    if (leaving === undefined) return;
    if (leaving === state.leader) return void this.switchOver("leaves", (name) => wanted.includes(name));
    state.voters = [
      ...state.voters.filter((id) => parseMemberName(id) !== leaving),
      ...(joining ? [joining.disk.memberId] : []),
    ];
    state.membershipVersion++;
  }

  private buildStatus(agent: RunningAgent): MemberStatus {
    const { name, disk } = agent;
    const { voters, membershipVersion, leader, election } = this.state;
    const term = election?.term ?? 0;
    const { generation, epoch, clusterId }: Partial<ClusterIntent> = disk.intent ?? { generation: 0 };
    const followerRole =
      name === WITNESS ? "witness" : voters.includes(disk.memberId) ? "replica" : "learner";
    return buildSampleMemberStatus(name, {
      memberId: disk.memberId,
      generation,
      epoch,
      clusterId,
      role: name === leader ? "primary" : followerRole,
      term,
      leader,
      ready: runsMysqld(agent) && leader !== undefined,
      mysqld: runsMysqld(agent) ? "running" : "down",
      mysqlVersion: this.options.mysqlVersion,
      bundle: { sha256: this.bundleByPodUid[agent.podUid]! },
      mysqldBytes: runsMysqld(agent) ? this.options.mysqldMebibytes * 2 ** 20 : undefined,
      lagMs: 0,
      lastEnd: disk.lastExit,
      lastFailover: disk.lastElectionWon,
      fenced: findFence(agent),
      ...(agent.isOutOfMemory && { cause: "mysqld was killed by SIGKILL", causeReason: "OutOfMemory" }),
      ...(voters.length > 0 && {
        configuration: {
          term,
          version: membershipVersion,
          voters,
          witnesses: [],
          k: Math.floor(voters.length / 2),
        },
      }),
      ...(name === leader && {
        refusesWrites: this.state.rejectsWrites,
        quorum: {
          voters: voters.length,
          needed: computeElectionQuorum(voters.length),
          alive: this.listLiveVoters().length,
        },
      }),
      ...disk.statusOverride,
    });
  }
}
