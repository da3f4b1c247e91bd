/**
 * Simulated agents for the plan tests. They add or remove one voter at a time according to the intent, change
 * the primary on request or when it is removed or loses its pod, and step down when the cluster stops.
 */
import type { ClusterIntent } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { computeElectionQuorum } from "../../../api/plan/quorum";
import type { AgentAddress, AgentBundle, AgentTlsCredentials } from "../../../lib/agentClient/client";
import { FakeAgents, buildSampleMemberStatus } from "../../kit/controller/fakes";

const parseInstanceFromHost = (host: string): string => (host.split(".")[0] ?? "").replace(/-0$/, "");

export class SimulatedRaftAgents extends FakeAgents {
  /** The names of the instances that have a running pod. */
  private runningInstances: readonly string[] = [];
  private readonly latestIntents = new Map<string, ClusterIntent>();
  private voters: readonly string[] = [];
  private membershipVersion = 1;
  private term = 0;
  /** The last term in which each instance was the leader. */
  private readonly lastLeaderTerms = new Map<string, number>();
  leader: string | undefined;
  /** SHA-256 of the agent that pods start with. */
  releaseSha256 = "old";
  /** The SHA-256 of the agent that each instance runs. */
  readonly bundleByInstance = new Map<string, string>();

  /**
   * `recordAction` receives switchovers and agent updates. `choose` picks the leader among the candidates.
   */
  constructor(
    private readonly recordAction: (action: string) => void,
    private readonly chooseLeader: <T>(candidates: readonly T[]) => T | undefined,
  ) {
    super();
  }

  override async putIntent(address: AgentAddress, credentials: AgentTlsCredentials, intent: ClusterIntent) {
    this.latestIntents.set(parseInstanceFromHost(address.host), intent);
    return super.putIntent(address, credentials, intent);
  }

  override async transfer({ host }: AgentAddress) {
    const from = parseInstanceFromHost(host);
    const to = this.chooseLeader(this.listCandidates(from));
    if (from !== this.leader || to === undefined)
      return { accepted: false, reason: "no eligible target" } as const;
    this.recordAction(`switchover ${from}`);
    this.setLeader(to);
    this.publishStatuses();
    return { accepted: true, term: this.term } as const;
  }

  /** A leader switches over before its agent restarts with the new bundle. */
  override async upgradeAgent(
    { host }: AgentAddress,
    _credentials: AgentTlsCredentials,
    { sha256 }: AgentBundle,
  ) {
    const name = parseInstanceFromHost(host);
    const to = name === this.leader ? this.chooseLeader(this.listCandidates(name)) : undefined;
    if (to !== undefined) {
      this.recordAction(`switchover ${name}`);
      this.setLeader(to);
    }
    this.recordAction(`renew ${name}`);
    this.bundleByInstance.set(name, sha256);
    this.publishStatuses();
    return { sha256, restarts: true };
  }

  /** Simulates a new pod. `isEmpty` means that it has no persistent state. */
  start(name: string, isEmpty = false): void {
    if (isEmpty) this.latestIntents.delete(name);
    this.bundleByInstance.set(name, this.releaseSha256);
  }

  getLatestIntent(name: string): ClusterIntent | undefined {
    return this.latestIntents.get(name);
  }

  /** Advances the simulation. `running` lists the instances with a pod, and `kept` those with a volume. */
  tick(running: readonly string[], kept: readonly string[]): void {
    this.runningInstances = running;
    for (const name of this.latestIntents.keys()) if (!kept.includes(name)) this.latestIntents.delete(name);
    if (this.voters.length === 0) this.bootstrap();
    if (this.leader !== undefined && !running.includes(this.leader)) this.leader = undefined;
    if (this.leader === undefined) this.elect();
    const intent = this.latestIntents.get(this.leader ?? "");
    if (intent && isStopped(intent)) this.leader = undefined;
    else if (intent) this.reconcileMembership(intent);
    this.publishStatuses();
  }

  private bootstrap(): void {
    const intent = [...this.latestIntents.values()].at(-1);
    const wanted = intent === undefined ? [] : listDesiredVoters(intent);
    if (wanted.length === 0 || !wanted.every((name) => this.latestIntents.has(name))) return;
    this.voters = wanted;
    this.setLeader(this.chooseLeader(this.listCandidates("")) ?? "");
  }

  private elect(): void {
    const alive = this.voters.filter((name) => this.runningInstances.includes(name));
    const isToStop = alive.some((name) => isStopped(this.latestIntents.get(name)));
    if (isToStop || alive.length < computeElectionQuorum(this.voters.length)) return;
    const next = this.chooseLeader(this.listCandidates(""));
    if (next !== undefined) this.setLeader(next);
  }

  /** Makes one membership change. A leader that is being removed switches over first. */
  private reconcileMembership(intent: ClusterIntent): void {
    const wanted = listDesiredVoters(intent);
    const fresh = wanted.find((name) => !this.voters.includes(name) && this.runningInstances.includes(name));
    const extra = this.voters.filter((name) => !wanted.includes(name)).at(-1);
    if (fresh !== undefined) this.voters = [...this.voters, fresh];
    else if (extra !== undefined && extra === this.leader) {
      const to = this.chooseLeader(this.listCandidates(extra).filter((name) => wanted.includes(name)));
      if (to === undefined) return;
      this.recordAction(`leaves ${extra}`);
      this.setLeader(to);
    } else if (extra !== undefined) this.voters = this.voters.filter((name) => name !== extra);
    else return;
    this.membershipVersion += 1;
  }

  /** Returns the running voters with data, except `from`. */
  private listCandidates(from: string): readonly string[] {
    return this.voters.filter(
      (name) =>
        name !== from &&
        name !== "shop-witness" &&
        this.runningInstances.includes(name) &&
        this.latestIntents.has(name),
    );
  }

  private setLeader(name: string): void {
    this.leader = name === "" ? undefined : name;
    this.lastLeaderTerms.set(name, ++this.term);
  }

  private publishStatuses(): void {
    this.members.clear();
    for (const name of this.runningInstances) this.members.set(name, this.buildStatus(name));
  }

  private buildStatus(name: string): MemberStatus {
    const intent = this.latestIntents.get(name);
    const { voters, membershipVersion, term } = this;
    const ids = voters.map((voter) => `${voter}.1`);
    const configuration = {
      term,
      version: membershipVersion,
      voters: ids,
      witnesses: [],
      k: Math.floor(voters.length / 2),
    };
    const alive = voters.filter((voter) => this.runningInstances.includes(voter)).length;
    const quorum = { voters: voters.length, needed: computeElectionQuorum(voters.length), alive };
    const own = intent && {
      generation: intent.generation,
      epoch: intent.epoch,
      clusterId: intent.clusterId,
    };
    const ledTerm = this.lastLeaderTerms.get(name);
    const record = { at: "2026-11-21T12:00:00Z", to: name, reason: "transfer", phasesMs: {} } as const;
    const common = {
      mysqldBytes: 2 ** 20,
      bundle: { sha256: this.bundleByInstance.get(name) ?? "" },
      generation: 0,
      ...own,
      term,
      ...(voters.length > 0 && { configuration }),
      ...(ledTerm !== undefined && { lastFailover: { ...record, term: ledTerm } }),
    };
    if (name === this.leader) return buildSampleMemberStatus(name, { ...common, quorum, role: "primary" });
    const isWitness = name === "shop-witness";
    const isVoter = voters.includes(name);
    return buildSampleMemberStatus(name, {
      ...common,
      role: isWitness ? "witness" : isVoter ? "replica" : "learner",
    });
  }
}

const isStopped = (intent: ClusterIntent | undefined): boolean =>
  (intent as { readonly stopped?: boolean } | undefined)?.stopped === true;

const listDesiredVoters = ({ members }: ClusterIntent): string[] =>
  members.filter(({ role }) => role !== "learner").map(({ name }) => name);
