/** A simulated pod: its volume, mysqld, agent and supervisor. */
import { instanceOfMember } from "../../api/kinds/names";
import { freshDurable } from "../../agent/raft";
import type { Durable, Event, Message, State, Step, Announcement, Tuning, VerbName } from "../../agent/raft";
import { AgentProcess, type AgentHost, type Core } from "./agent";
import type { Tx } from "./gtids";
import type { Judge } from "./invariants";
import { Mysqld, Volume } from "./mysqld";
import type { Fate } from "./port";
import type { Environment } from "./replication";
import { DataLost, type Bug } from "./verbHost";

export type Intent = Extract<Event, { type: "intent" }>;

export interface MemberHost extends Environment {
  readonly core: Core;
  readonly bugs: ReadonlySet<Bug>;
  /** The timing that an agent uses until it receives an intent. */
  readonly tuning: Tuning;
  readonly judge: Judge;
  readonly controller: { readonly intent: Intent };
  readonly trace: ((line: string) => void) | undefined;
  /** The user-visible events. */
  readonly events: { readonly member: string; readonly at: number; readonly event: Announcement }[];
  /** Transactions without a durability guarantee. */
  readonly foreign: Tx[];
  readonly began: ((member: Member, verb: VerbName) => void) | undefined;
  send(from: string, to: string, message: Message): void;
  publish(member: string, term: number): void;
  traceStep(member: Member, event: Event, before: State, step: Step): void;
  assertLeases(): void;
}

/** The supervisor kills mysqld this long after the lease expires. The agent should fence it first. */
const WATCHDOG_GRACE_MS = 30;

export class Member {
  durable: Durable;
  readonly mysqld: Mysqld;
  agent: AgentProcess | undefined;
  stalledUntil = 0;
  /** Until this time, the supervisor and its watchdog are frozen with the rest of the machine. */
  frozenUntil = 0;
  slowDiskUntil = 0;
  /** The range of the time that one write takes while the disk is slow. */
  slowWriteMs: readonly [number, number] = [50, 600];
  failingUntil = 0;
  hangingUntil = 0;
  /** Actions that always fail on this member, regardless of the schedule. */
  readonly failing = new Set<VerbName>();
  gateOpen = false;
  podUp = false;
  /** The member's pod has been deleted or not yet created. */
  parked = false;
  /** Lets a scenario keep the pod after the member is removed from the spec. */
  deleteNever = false;
  /** The volume is full until this time. */
  fullUntil = 0;
  /** The intent that the agent keeps on disk. */
  held: Intent | undefined;
  ending = false;
  leaseUntil = -Infinity;
  private armed = false;
  private armedAt = 0;
  private nonce = 1;
  private applying = false;
  /** mysqld returns OK without waiting for acknowledgements. */
  private isDeaf = false;
  private readonly clockRate: number;
  private readonly applyMs: number;

  constructor(
    readonly name: string,
    private readonly sim: MemberHost,
    /** True for a witness, which runs no mysqld. */
    readonly dataless = false,
  ) {
    const { random } = sim;
    this.clockRate = 1 + random.between(-0.004, 0.004);
    this.applyMs = random.odds(0.15) ? random.between(5, 30) : random.between(0.2, 2);
    this.durable = freshDurable(`${name}.n1`);
    this.mysqld = new Mysqld(name, new Volume(random.uuid()), {
      full: () => this.fullUntil > sim.clock.now,
      acknowledged: (tx, ackers) => {
        if (!this.isDeaf) sim.judge.acknowledge(name, tx, ackers);
      },
      appended: () => undefined,
    });
  }

  get memberId(): string {
    return this.durable.memberId;
  }

  // ------------------------------------------------------------ pod and processes

  startPod(): void {
    if (this.podUp || this.parked) return;
    this.podUp = true;
    this.ending = false;
    this.armed = false;
    this.startAgent();
  }

  /** The controller deletes the pod and its volume. */
  park(): void {
    if (this.parked || this.deleteNever) return;
    this.sim.trace?.(`${this.name} is deleted`);
    this.killPod(1);
    this.parked = true;
    this.wipe();
  }

  unpark(): void {
    if (!this.parked) return;
    this.parked = false;
    this.startPod();
  }

  startAgent(): void {
    if (!this.podUp || this.agent !== undefined) return;
    this.onRestart();
    const { mysqld } = this;
    this.agent = new AgentProcess(this.host(), this.durable);
    const writable =
      mysqld.up && (this.armed || !mysqld.superReadOnly || !mysqld.readOnly || mysqld.semisync);
    this.sim.trace?.(
      `${this.name} agent starts (mysqld ${mysqld.up ? "running" : "down"}${writable ? ", writable" : ""})`,
    );
    this.agent.post({
      type: "started",
      mysqld: mysqld.up ? "running" : "down",
      writable,
      unsafeData: this.mysqld.volume.unsafe,
    });
    if (this.held === undefined) this.postIntent();
    else this.agent?.post(this.held);
  }

  postIntent(): void {
    if (this.agent === undefined) return;
    this.held = this.sim.controller.intent;
    this.agent.post(this.held);
  }

  killAgent(restartMs: number): void {
    if (this.agent === undefined) return;
    this.sim.trace?.(`${this.name} agent dies`);
    this.agent.kill();
    this.agent = undefined;
    this.gateOpen = false;
    this.sim.clock.after(restartMs, () => this.startAgent());
  }

  killMysqld(why: string): void {
    if (!this.mysqld.up) {
      this.agent?.port.mysqldDied();
      return;
    }
    this.sim.trace?.(`${this.name} mysqld dies: ${why} (${this.mysqld.waiting} waiting)`);
    this.mysqld.kill();
    this.armed = false; // Nothing is left to kill.
    const port = this.agent?.port;
    if (port?.ownsMysqld === true) port.mysqldDied();
    else this.agent?.post({ type: "mysqldExited" });
  }

  /**
   * Simulates an internal error on which mysqld disables semi-sync and returns OK to all waiting clients
   * (mysql.md, Waiting commits). The agent polls every 50 ms and kills it. Commits in between have no
   * durability guarantee (docs/failover.md).
   */
  loseSemiSync(): void {
    const { mysqld, sim } = this;
    const { incarnation } = mysqld;
    const sure = mysqld.volume.committed;
    this.isDeaf = true;
    mysqld.disarm();
    const look = (): void => {
      const goesOn = mysqld.up && mysqld.incarnation === incarnation;
      if (goesOn && (this.agent === undefined || this.stalledUntil > sim.clock.now))
        return sim.clock.after(50, look);
      for (const tx of mysqld.volume.binlog.slice(sure)) {
        tx.kind = "foreign";
        sim.foreign.push(tx);
      }
      if (goesOn) this.killMysqld("semi-sync is off");
      this.isDeaf = false;
    };
    sim.clock.after(sim.random.between(1, 50), look);
  }

  killPod(restartMs: number): void {
    if (!this.podUp) return;
    this.agent?.kill();
    this.agent = undefined;
    this.gateOpen = false;
    this.stopMysqld("the pod dies");
    this.podUp = false;
    this.stalledUntil = 0;
    this.sim.clock.after(restartMs, () => this.startPod());
  }

  private stopMysqld(why: string): void {
    if (this.mysqld.up) this.sim.trace?.(`${this.name} mysqld dies: ${why} (${this.mysqld.waiting} waiting)`);
    this.mysqld.kill();
    this.armed = false;
  }

  /**
   * Simulates SIGTERM to the pod: the agent switches over and exits, and the kubelet kills whatever remains.
   */
  shutdown(restartMs: number): void {
    if (this.agent === undefined || this.ending) return this.killPod(restartMs);
    this.ending = true;
    this.restartMs = restartMs;
    this.agent.post({ type: "shutdown" });
    const { agent } = this;
    this.sim.clock.after(12_000, () => this.agent === agent && this.killPod(restartMs));
  }

  private restartMs = 500;

  /**
   * mysqld takes a while to stop, and keeps receiving for part of that time. The agent responds throughout.
   */
  private onExit(clean: boolean): void {
    const { mysqld, agent } = this;
    const { clock, random } = this.sim;
    this.sim.trace?.(`${this.name} stops mysqld, clean=${clean}`);
    clock.after(clean ? random.between(0, 200) : 0, () => {
      if (this.agent !== agent) return;
      if (clean && mysqld.up && mysqld.waiting === 0 && mysqld.superReadOnly) mysqld.terminate();
      this.stopMysqld("the pod terminates");
      clock.after(random.between(0, 1_500), () => this.agent === agent && this.killPod(this.restartMs));
    });
  }

  /** Replaces the volume, so that the pod comes back with a new member ID. */
  wipe(): void {
    this.durable = freshDurable(`${this.name}.n${++this.nonce}`);
    this.held = undefined;
    this.mysqld.volume = new Volume(this.sim.random.uuid());
    this.mysqld.locked.clear();
    this.mysqld.rebuild();
  }

  /** Deletes only the data directory, and keeps the agent's state. */
  emptyData(): void {
    this.mysqld.volume = new Volume(this.sim.random.uuid());
    this.mysqld.volume.emptied = true;
    this.mysqld.locked.clear();
    this.mysqld.rebuild();
  }

  losePower(lost: number): void {
    this.mysqld.losePower(lost);
  }

  // ------------------------------------------------------------ supervisor

  private beat(until: number): void {
    // Like the supervisor, the model shortens only an unlimited lease.
    this.leaseUntil = this.armed && this.leaseUntil < Infinity ? Math.max(this.leaseUntil, until) : until;
    this.watch();
  }

  private watchdog(armed: boolean): void {
    this.armed = armed && this.mysqld.up;
    this.armedAt = this.sim.clock.now;
    this.watch();
  }

  private watch(): void {
    if (!this.armed || this.leaseUntil === Infinity) return;
    const endsAt = (): number =>
      Math.max(this.leaseUntil, this.armedAt + 50, this.frozenUntil) + WATCHDOG_GRACE_MS;
    this.sim.clock.at(endsAt(), () => {
      if (!this.armed || endsAt() > this.sim.clock.now) return;
      this.killMysqld("watchdog");
    });
  }

  // ------------------------------------------------------------ applier

  /** Called when the applier starts or has new transactions. */
  wake(): void {
    if (this.applying) return;
    this.applying = true;
    this.sim.clock.after(this.applyMs, () => {
      this.applying = false;
      const { mysqld } = this;
      if (!mysqld.up || !mysqld.applier || mysqld.volume.relay.length === 0) return;
      if (mysqld.stoppedUntil <= this.sim.clock.now && !mysqld.full) mysqld.apply(4);
      this.wake();
    });
  }

  // ------------------------------------------------------------ agent inputs and outputs

  receive(message: Message): void {
    this.agent?.post({ type: "message", message });
  }

  post(event: Event): void {
    this.agent?.post(event);
  }

  observe(): void {
    const { mysqld, agent } = this;
    if (agent === undefined || !mysqld.up || agent.port.ownsMysqld) return;
    const serving = !mysqld.offline && mysqld.receiver !== undefined;
    const lagMs = mysqld.volume.relay.length * 2;
    agent.post({
      type: "observed",
      received: mysqld.received.text(),
      health: { serving, lagMs, address: this.name },
    });
  }

  private host(): AgentHost {
    const { sim, name, clockRate, mysqld } = this;
    const { clock, random, core, judge } = sim;
    return {
      name,
      clock,
      random,
      core,
      clockRate,
      tuning: sim.tuning,
      dataless: this.dataless,
      diskFull: () => {
        if (this.fullUntil <= clock.now) return false;
        this.killAgent(300); // An agent that cannot persist its state exits and is restarted.
        return true;
      },
      verbs: {
        mysqld,
        random,
        env: sim,
        bugs: sim.bugs,
        now: () => clock.now,
        kill: () => this.killMysqld("fence or clone"),
        instanceOf: instanceOfMember,
        onFollowed: (target) => judge.followed(name, target.name, target.term),
        onExcluded: (memberId, out) => judge.excluded(name, memberId, out),
        onOpened: (term) => judge.opened(name, term),
        assertData: () => this.assertData(),
        fateOf: (verb) => this.fateOf(verb),
      },
      stalledUntil: () => this.stalledUntil,
      diskDelay: () =>
        clock.now < this.slowDiskUntil ? random.between(...this.slowWriteMs) : random.between(0.1, 3),
      stored: (durable) => this.store(durable),
      send: (to, message) => sim.send(name, to, message),
      beat: (until) => this.beat(until),
      watchdog: (armed) => this.watchdog(armed),
      publish: (term) => sim.publish(name, term),
      gate: (open) => (this.gateOpen = open),
      tell: (event) => sim.events.push({ member: name, at: clock.now, event }),
      exit: (clean) => this.onExit(clean),
      stepped: (_agent, event, before, step) => {
        sim.traceStep(this, event, before, step);
        judge.stepped(name, before, step[0]);
        sim.assertLeases();
      },
    };
  }

  /** Mirrors the check in agent/mysqld/boot.ts, which uses agent/store/record.ts. */
  private assertData(): void {
    const { config, cloning } = this.durable;
    if (this.mysqld.volume.emptied && config !== undefined && !cloning) throw new DataLost("no data");
  }

  private fateOf(verb: VerbName): Fate {
    const { clock, began, random } = this.sim;
    began?.(this, verb);
    if (this.failing.has(verb)) return { failsAfterMs: 0 };
    if (verb === "fence") return {}; // Fencing has its own timeout, after which it kills mysqld.
    if (clock.now < this.hangingUntil && random.odds(0.7))
      return { hangs: { at: random.int(2), ms: random.between(50, 3_000) } };
    const fails = clock.now < this.failingUntil && random.odds(0.2);
    return fails ? { failsAfterMs: random.between(1, 50) } : {};
  }

  private store(durable: Durable): void {
    const { bugs, judge } = this.sim;
    const kept = this.spoil(durable, bugs.has("votesNotPersisted"), bugs.has("termsNotPersisted"));
    judge.stored(this.durable, kept);
    this.durable = kept;
  }

  /** For mutants: reports the write as successful, as a broken disk would, but loses it on restart. */
  private spoil(durable: Durable, vote: boolean, term: boolean): Durable {
    if (vote) this.onRestart = () => (this.durable = { ...this.durable, vote: undefined });
    if (term)
      this.onRestart = () =>
        (this.durable = { ...this.durable, term: Math.max(0, this.durable.term - 1), vote: undefined });
    return durable;
  }

  onRestart: () => void = () => undefined;
}
