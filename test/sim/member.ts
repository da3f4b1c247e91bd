/** A pod: volume, mysqld, agent process, and the supervisor that is the parent of both. */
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

/** What a pod needs of the simulation. */
export interface MemberHost extends Environment {
  readonly core: Core;
  readonly bugs: ReadonlySet<Bug>;
  /** What a process begins with, before it has received an intent. */
  readonly tuning: Tuning;
  readonly judge: Judge;
  readonly controller: { readonly intent: Intent };
  readonly trace: ((line: string) => void) | undefined;
  /** The events that people see. */
  readonly events: { readonly member: string; readonly at: number; readonly event: Announcement }[];
  /** Transactions that are promised to nobody. */
  readonly foreign: Tx[];
  readonly began: ((member: Member, verb: VerbName) => void) | undefined;
  send(from: string, to: string, message: Message): void;
  publish(member: string, term: number): void;
  traceStep(member: Member, event: Event, before: State, step: Step): void;
  assertLeases(): void;
}

/** The supervisor's kill after the lease ran out; the agent's own fence should be first. */
const WATCHDOG_GRACE_MS = 30;

export class Member {
  durable: Durable;
  readonly mysqld: Mysqld;
  agent: AgentProcess | undefined;
  stalledUntil = 0;
  /** The supervisor, whose watchdog kills mysqld, stands still with the rest of the machine. */
  frozenUntil = 0;
  slowDiskUntil = 0;
  /** The range of the time that one write takes while the disk is slow. */
  slowWriteMs: readonly [number, number] = [50, 600];
  failingUntil = 0;
  hangingUntil = 0;
  /** Verbs that fail here whatever the schedule says. */
  readonly failing = new Set<VerbName>();
  gateOpen = false;
  podUp = false;
  /** The controller has no pod for it. */
  parked = false;
  /** The scenario keeps the pod although the spec does not want the member. */
  deleteNever = false;
  /** Nothing can be written to the volume until then. */
  fullUntil = 0;
  /** The intent that the agent keeps on disk. */
  held: Intent | undefined;
  /** Set while an ending pod has not ended. */
  ending = false;
  leaseUntil = -Infinity;
  private armed = false;
  private armedAt = 0;
  private nonce = 1;
  private applying = false;
  /** Its mysqld answers OK without acknowledgements. */
  private isDeaf = false;
  private readonly clockRate: number;
  private readonly applyMs: number;

  constructor(
    readonly name: string,
    private readonly sim: MemberHost,
    /** A witness: no mysqld. */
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
   * mysqld switches semi-sync off by itself, on an internal error, and tells all who wait OK (mysql.md,
   * Waiting commits). Its agent looks every 50 ms and kills it. What was committed meanwhile is promised to
   * nobody (docs/failover.md).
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

  /** SIGTERM to the pod: the agent hands over, ends; kubelet kills what is left. */
  shutdown(restartMs: number): void {
    if (this.agent === undefined || this.ending) return this.killPod(restartMs);
    this.ending = true;
    this.restartMs = restartMs;
    this.agent.post({ type: "shutdown" });
    const { agent } = this;
    this.sim.clock.after(12_000, () => this.agent === agent && this.killPod(restartMs));
  }

  private restartMs = 500;

  /** mysqld takes its time to stop, its receiver runs for a part of it; the agent answers to the end. */
  private onExit(clean: boolean): void {
    const { mysqld, agent } = this;
    const { clock, random } = this.sim;
    this.sim.trace?.(`${this.name} stops mysqld, clean=${clean}`);
    clock.after(clean ? random.between(0, 200) : 0, () => {
      if (this.agent !== agent) return;
      if (clean && mysqld.up && mysqld.waiting === 0 && mysqld.superReadOnly) mysqld.terminate();
      this.stopMysqld("the pod ends");
      clock.after(random.between(0, 1_500), () => this.agent === agent && this.killPod(this.restartMs));
    });
  }

  /** The volume is lost: whoever comes back under this name is another member. */
  wipe(): void {
    this.durable = freshDurable(`${this.name}.n${++this.nonce}`);
    this.held = undefined;
    this.mysqld.volume = new Volume(this.sim.random.uuid());
    this.mysqld.locked.clear();
    this.mysqld.rebuild();
  }

  /** Its data directory alone is gone: the agent's record is still there. */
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

  /** Something came for the applier, or it was started. */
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

  // ------------------------------------------------------------ rim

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
        this.killAgent(300); // It cannot keep what it promises: it ends, and is started again.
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

  /** As agent/mysqld/boot.ts, by agent/store/record.ts. */
  private assertData(): void {
    const { config, cloning } = this.durable;
    if (this.mysqld.volume.emptied && config !== undefined && !cloning) throw new DataLost("no data");
  }

  private fateOf(verb: VerbName): Fate {
    const { clock, began, random } = this.sim;
    began?.(this, verb);
    if (this.failing.has(verb)) return { failsAfterMs: 0 };
    if (verb === "fence") return {}; // It has a limit of its own, and kills.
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

  /** Mutants: a store that forgets. The promise is still noted as kept, as a broken disk would. */
  private spoil(durable: Durable, vote: boolean, term: boolean): Durable {
    if (vote) this.onRestart = () => (this.durable = { ...this.durable, vote: undefined });
    if (term)
      this.onRestart = () =>
        (this.durable = { ...this.durable, term: Math.max(0, this.durable.term - 1), vote: undefined });
    return durable;
  }

  onRestart: () => void = () => undefined;
}
