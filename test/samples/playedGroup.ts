/** Fake Group Replication servers that model membership, each member's transactions and write access. */
import type { Look, Named } from "../../agent/groupReplication/look";
import type { GroupListener, GroupPort, Terms } from "../../agent/groupReplication/port";
import type { ClockPort } from "../../agent/ports";
import type { EventText } from "../../agent/topology/surroundings";
import type { Topology } from "../../agent/topology/topology";

export const CLUSTER = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
const SPEED = 20;
/** An accelerated clock whose timers stop firing when the member's agent has exited. */
export const clockOf = (played: Played): ClockPort => ({
  now: () => performance.now() * SPEED,
  chance: () => 0.5,
  after(ms, callback) {
    const timer = setTimeout(() => (played.isGone ? undefined : callback()), ms / SPEED);
    return () => clearTimeout(timer);
  },
});

/** The group's shared state. `members` lists the primary first. */
export class PlayedGroup {
  members: Played[] = [];
  view = 0;
  rows = 0;
  isMulti = false;
  /** A member that goes offline during a mode switch is expelled. */
  isSwitching = false;
  named: Named = { epoch: 0, holder: "" };
  has = (rows: number): string => (rows === 0 ? "" : `${CLUSTER}:1-${rows}`);
}

export class Played {
  readonly orders: string[] = [];
  readonly events: EventText[] = [];
  readonly published: number[] = [];
  rows = 0;
  offline = true;
  /** The settings with which the member last started to accept clients. */
  terms: Terms | undefined;
  isUp = false;
  isGone = false;
  isOutdated = false;
  topology!: Topology;
  private listener: GroupListener | undefined;

  constructor(
    readonly name: string,
    public group: PlayedGroup,
  ) {}

  private get isIn(): boolean {
    return this.group.members.includes(this);
  }

  private enter(order: string): Promise<void> {
    this.isOutdated = false;
    this.orders.push(order);
    this.group.members.push(this);
    this.group.view += 1;
    this.rows = this.group.rows = Math.max(this.rows, this.group.rows);
    return Promise.resolve();
  }

  private admit(terms: Terms | undefined): Promise<void> {
    this.offline = false;
    this.terms = terms;
    return Promise.resolve();
  }

  private leave(): void {
    this.group.members = this.group.members.filter((one) => one !== this);
    this.group.view += 1;
    this.offline = true;
  }

  /** Simulates mysqld exiting and being expelled immediately. */
  die(): void {
    this.isUp = false;
    this.leave();
    this.listener?.exited();
  }

  /** Simulates mysqld freezing and being expelled. It then keeps reporting its stale state. */
  freeze(): void {
    const look = this.look();
    this.leave();
    this.offline = false;
    this.port.look = () => Promise.resolve({ ...look, offline: this.offline });
    this.port.claim = () => new Promise(() => undefined);
  }

  private look(): Look {
    const members = this.isIn ? this.group.members : [];
    if (this.isIn) this.rows = this.group.rows;
    const { isMulti, named } = this.group;
    const listed = members.map(({ name }, at) => ({
      uuid: `uuid-${name}`,
      host: name,
      state: "ONLINE",
      isPrimary: isMulti || at === 0,
    }));
    const [primary] = listed;
    const has = this.group.has(this.rows);
    return {
      standing: this.isIn ? "in" : "out",
      isExpelled: false,
      members: listed,
      ...(isMulti ? { named } : primary && { primary }),
      isMulti,
      certifying: 0,
      conflicts: 0,
      viewNumber: this.group.view,
      uuid: `uuid-${this.name}`,
      version: "9.7.4",
      purged: "",

      executed: has,
      received: has,
      readOnly: !this.isIn || (!isMulti && members[0] !== this),
      offline: this.offline,
    };
  }

  readonly port: Partial<GroupPort> = {
    unseal: () => Promise.resolve(),
    listen: (listener) => void (this.listener = listener),
    inspect: () => Promise.resolve(this.isUp),
    start: () => {
      this.isUp = true;
      return Promise.resolve({ copied: false });
    },
    look: () => (this.isUp ? Promise.resolve(this.look()) : Promise.reject(new Error("down"))),
    empty: () => {
      this.orders.push("empty");
      this.rows = 0;
      return Promise.resolve(this.die());
    },
    found: ({ isMulti }) => {
      this.group.isMulti = isMulti;
      return this.enter("found");
    },
    join: ({ copies, isMulti }) =>
      isMulti === this.group.isMulti
        ? this.enter(copies ? "copy" : "join")
        : Promise.reject(new Error("another mode")),
    leave: () => Promise.resolve(this.leave()),
    claim: (holder, above, seen = this.group.named) => {
      if (seen.epoch !== this.group.named.epoch) return Promise.reject(new Error("a conflict"));
      this.group.rows += 1;
      this.group.named = { epoch: Math.max(above, seen.epoch) + 1, holder };
      return Promise.resolve(this.group.named.epoch);
    },
    open: (_, terms) => this.admit(terms),
    reopen: (terms) => this.admit(terms),
    serve: (terms) => this.admit(terms),
    resume: ({ epoch }) => Promise.resolve(epoch === this.group.named.epoch),
    name: (_, to) => Promise.resolve(void (this.group.named = to)),
    switchMode: async (isMulti) => {
      Object.assign(this.group, { isMulti, isSwitching: true });
      this.group.members.sort((a, b) => Number(b === this) - Number(a === this));
      await new Promise<void>((done) => clockOf(this).after(1_000, done));
      this.group.isSwitching = false;
    },
    close: () => Promise.resolve(this.group.isSwitching ? this.leave() : void (this.offline = true)),
    setConsistency: () => undefined,
    holdClients: () => Promise.resolve(),
    isOutdated: () => Promise.resolve(this.isOutdated),
    handOver: (uuid) => {
      const { members } = this.group;
      members.sort((a, b) => Number(uuid.endsWith(b.name)) - Number(uuid.endsWith(a.name)));
      return Promise.resolve();
    },
    snapshot: () => ({ lagMs: 0, caughtUp: true }),
  };
}
