/** Simulates the agents in the running pods: elections, membership, fencing, crashes and lack of memory. */
import type { AgentAddress, AgentTlsCredentials } from "../../../../lib/agentClient/client";
import { LABEL } from "../../../../api/kinds/labels";
import { computeElectionQuorum } from "../../../../api/plan/quorum";
import type { ClusterIntent } from "../../../../api/wire/intent";
import type { FailoverRecord, MemberStatus } from "../../../../api/wire/memberStatus";
import type { SwitchoverRequest } from "../../../../api/wire/transfer";
import type { Pod } from "../../../../lib/kube/objects";
import { FakeAgents, buildSampleMemberStatus, buildSamplePrimarySlice } from "../../../kit/controller/fakes";
import type { ValidatingKube } from "./apiServer";
import { hasMemoryLimitBelow } from "./validation";

/** The memory that an idle instance uses (docs/sizing.md). */
const IDLE_MEBIBYTES = 770;
const WITNESS = "shop-witness";

/** What an agent keeps on its volume. */
interface Disk {
  readonly memberId: string;
  intent?: ClusterIntent;
  lastExit?: MemberStatus["lastEnd"];
  /** Overrides the agent's status, for faults that are not simulated. */
  statusOverride?: Partial<MemberStatus>;
}

interface GroupState {
  readonly disksByClaimUid: Record<string, Disk>;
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

  constructor(
    private readonly server: ValidatingKube,
    readonly state: GroupState = { disksByClaimUid: {}, voters: [], membershipVersion: 1 },
  ) {
    super();
  }

  override async putIntent({ host }: AgentAddress, _credentials: AgentTlsCredentials, intent: ClusterIntent) {
    const agent = this.findAgent(parseInstance(host));
    if (!agent) throw new Error("connection refused");
    agent.disk.intent = intent;
    return { generation: intent.generation };
  }

  override async transfer(
    { host }: AgentAddress,
    _credentials?: AgentTlsCredentials,
    request?: SwitchoverRequest,
  ) {
    const target = this.listCandidates().find(
      (name) => name !== this.state.leader && name === (request?.to ?? name),
    );
    if (parseInstance(host) !== this.state.leader || target === undefined)
      return { accepted: false, reason: "no eligible target" } as const;
    return { accepted: true, term: this.elect(target, "transfer") } as const;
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
    const { state, server } = this;
    this.runningAgents = server
      .all<Pod>("Pod")
      .flatMap((pod) => (server.isOnLostNode(pod) ? [] : this.readAgent(pod)));
    if (state.voters.length === 0 && this.runningAgents.every(({ disk }) => disk.intent))
      state.voters = this.runningAgents.map(({ disk }) => disk.memberId);
    const candidates = this.listCandidates();
    if (!candidates.includes(state.leader ?? "")) {
      state.leader = undefined;
      if (candidates[0] !== undefined) this.elect(candidates[0], state.election ? "restart" : "bootstrap");
    } else this.changeMembership();
    this.members.clear();
    for (const agent of this.runningAgents) this.members.set(agent.name, this.buildStatus(agent));
    const slice = buildSamplePrimarySlice(undefined, `${state.leader}-0`);
    server.update(server.findByName(slice.kind, slice.metadata.name) ?? slice, {
      endpoints: state.leader === undefined ? [] : slice.endpoints,
    });
  }

  private readAgent({ metadata, status }: Pod): RunningAgent[] {
    const container = status?.containerStatuses?.[0];
    if (metadata.labels?.[LABEL.component] !== "instance" || !container?.state?.running) return [];
    const name = metadata.name.replace(/-0$/, "");
    const uid = this.server.findByName("PersistentVolumeClaim", `data-${metadata.name}`)?.metadata.uid ?? "";
    const disk = (this.state.disksByClaimUid[uid] ??= { memberId: `${name}.${parseInt(uid)}` });
    const isOutOfMemory = name !== WITNESS && hasMemoryLimitBelow(container, `${IDLE_MEBIBYTES}Mi`);
    return [{ name, disk, isOutOfMemory }];
  }

  private findAgent(name: string | undefined): RunningAgent | undefined {
    return this.runningAgents.find((agent) => agent.name === name);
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
    state.rejectsWrites = this.findAgent(to)?.disk.intent?.readOnly === true;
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
    if (leaving === state.leader) {
      const successor = this.listCandidates().find((name) => wanted.includes(name));
      if (successor !== undefined) this.elect(successor, "transfer");
      return;
    }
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
      mysqlVersion: "9.7.4",
      mysqldBytes: runsMysqld(agent) ? IDLE_MEBIBYTES * 2 ** 20 : undefined,
      lagMs: 0,
      lastEnd: disk.lastExit,
      fences: true,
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
        lastFailover: election,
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
