/**
 * Simulated agents for the plan tests. They add or remove one voter at a time according to the intent, change
 * the primary on request or when it is removed or loses its pod, and step down when the cluster stops.
 */
import type { Intent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { electionQuorum } from "../../api/plan/quorum";
import type { AgentAddress, AgentBundle, Credentials } from "../../agentClient/agents";
import { FakeAgents, member } from "../../testkit/controller/fakes";

const instanceOf = (host: string): string => (host.split(".")[0] ?? "").replace(/-0$/, "");

export class PlayedAgents extends FakeAgents {
  /** The names of the instances that have a running pod. */
  private running: readonly string[] = [];
  private readonly held = new Map<string, Intent>();
  private voters: readonly string[] = [];
  private version = 1;
  private term = 0;
  /** The last term in which each instance was the leader. */
  private readonly led = new Map<string, number>();
  leader: string | undefined;
  /** SHA-256 of the agent that pods start with. */
  release = "old";
  /** The SHA-256 of the agent that each instance runs. */
  readonly bundles = new Map<string, string>();

  /**
   * `recordAction` receives switchovers and agent updates. `choose` picks the leader among the candidates.
   */
  constructor(
    private readonly tell: (what: string) => void,
    private readonly choose: <T>(of: readonly T[]) => T | undefined,
  ) {
    super();
  }

  override async putIntent(address: AgentAddress, credentials: Credentials, intent: Intent) {
    this.held.set(instanceOf(address.host), intent);
    return super.putIntent(address, credentials, intent);
  }

  override async transfer({ host }: AgentAddress) {
    const from = instanceOf(host);
    const to = this.choose(this.successors(from));
    if (from !== this.leader || to === undefined)
      return { accepted: false, reason: "no eligible target" } as const;
    this.tell(`switchover ${from}`);
    this.lead(to);
    this.answer();
    return { accepted: true, term: this.term } as const;
  }

  /** A leader switches over before its agent restarts with the new bundle. */
  override async renew({ host }: AgentAddress, _credentials: Credentials, { sha256 }: AgentBundle) {
    const name = instanceOf(host);
    const to = name === this.leader ? this.choose(this.successors(name)) : undefined;
    if (to !== undefined) {
      this.tell(`switchover ${name}`);
      this.lead(to);
    }
    this.tell(`renew ${name}`);
    this.bundles.set(name, sha256);
    this.answer();
    return { sha256, restarts: true };
  }

  /** Simulates a new pod. `isEmpty` means that it has no persistent state. */
  start(name: string, isEmpty = false): void {
    if (isEmpty) this.held.delete(name);
    this.bundles.set(name, this.release);
  }

  intentOf(name: string): Intent | undefined {
    return this.held.get(name);
  }

  /** Advances the simulation. `running` lists the instances with a pod, and `kept` those with a volume. */
  tick(running: readonly string[], kept: readonly string[]): void {
    this.running = running;
    for (const name of this.held.keys()) if (!kept.includes(name)) this.held.delete(name);
    if (this.voters.length === 0) this.bootstrap();
    if (this.leader !== undefined && !running.includes(this.leader)) this.leader = undefined;
    if (this.leader === undefined) this.elect();
    const intent = this.held.get(this.leader ?? "");
    if (intent && isStopped(intent)) this.leader = undefined;
    else if (intent) this.steer(intent);
    this.answer();
  }

  private bootstrap(): void {
    const intent = [...this.held.values()].at(-1);
    const wanted = intent === undefined ? [] : votersIn(intent);
    if (wanted.length === 0 || !wanted.every((name) => this.held.has(name))) return;
    this.voters = wanted;
    this.lead(this.choose(this.successors("")) ?? "");
  }

  private elect(): void {
    const alive = this.voters.filter((name) => this.running.includes(name));
    const isToStop = alive.some((name) => isStopped(this.held.get(name)));
    if (isToStop || alive.length < electionQuorum(this.voters.length)) return;
    const next = this.choose(this.successors(""));
    if (next !== undefined) this.lead(next);
  }

  /** Makes one membership change. A leader that is being removed switches over first. */
  private steer(intent: Intent): void {
    const wanted = votersIn(intent);
    const fresh = wanted.find((name) => !this.voters.includes(name) && this.running.includes(name));
    const extra = this.voters.filter((name) => !wanted.includes(name)).at(-1);
    if (fresh !== undefined) this.voters = [...this.voters, fresh];
    else if (extra !== undefined && extra === this.leader) {
      const to = this.choose(this.successors(extra).filter((name) => wanted.includes(name)));
      if (to === undefined) return;
      this.tell(`leaves ${extra}`);
      this.lead(to);
    } else if (extra !== undefined) this.voters = this.voters.filter((name) => name !== extra);
    else return;
    this.version += 1;
  }

  /** Returns the running voters with data, except `from`. */
  private successors(from: string): readonly string[] {
    return this.voters.filter(
      (name) =>
        name !== from && name !== "shop-witness" && this.running.includes(name) && this.held.has(name),
    );
  }

  private lead(name: string): void {
    this.leader = name === "" ? undefined : name;
    this.led.set(name, ++this.term);
  }

  private answer(): void {
    this.members.clear();
    for (const name of this.running) this.members.set(name, this.statusOf(name));
  }

  private statusOf(name: string): MemberStatus {
    const intent = this.held.get(name);
    const { voters, version, term } = this;
    const ids = voters.map((voter) => `${voter}.1`);
    const configuration = { term, version, voters: ids, witnesses: [], k: Math.floor(voters.length / 2) };
    const alive = voters.filter((voter) => this.running.includes(voter)).length;
    const quorum = { voters: voters.length, needed: electionQuorum(voters.length), alive };
    const own = intent && {
      generation: intent.generation,
      epoch: intent.epoch,
      clusterId: intent.clusterId,
    };
    const ledTerm = this.led.get(name);
    const record = { at: "2026-11-21T12:00:00Z", to: name, reason: "transfer", phasesMs: {} } as const;
    const common = {
      mysqldBytes: 2 ** 20,
      bundle: { sha256: this.bundles.get(name) ?? "" },
      generation: 0,
      ...own,
      term,
      ...(voters.length > 0 && { configuration }),
      ...(ledTerm !== undefined && { lastFailover: { ...record, term: ledTerm } }),
    };
    if (name === this.leader) return member(name, { ...common, quorum, role: "primary" });
    const isWitness = name === "shop-witness";
    const isVoter = voters.includes(name);
    return member(name, { ...common, role: isWitness ? "witness" : isVoter ? "replica" : "learner" });
  }
}

const isStopped = (intent: Intent | undefined): boolean =>
  (intent as { readonly stopped?: boolean } | undefined)?.stopped === true;

const votersIn = ({ members }: Intent): string[] =>
  members.filter(({ role }) => role !== "learner").map(({ name }) => name);
