/** Fake Group Replication servers that model membership, each member's transactions and write access. */
import type { GroupObservation, GroupLeaderRow } from "../../agent/group/mysqld/observation";
import type {
  GroupMysqldListener,
  GroupMysqldPort,
  MultiPrimarySettings,
} from "../../agent/group/mysqld/port";
import type { ClockPort } from "../../agent/raft/loop/ports";
import type { ReaderAdmission } from "../../agent/mysqld/clients/lateWriters";
import type { KubernetesEventText } from "../../agent/topology/dependencies";
import type { ReplicationTopology } from "../../agent/topology/topology";

export const FAKE_GROUP_CLUSTER_ID = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
const SPEED = 20;
/** An accelerated clock whose timers stop firing when the member's agent has exited. */
export const createFakeMemberClock = (member: FakeGroupMember): ClockPort => ({
  now: () => performance.now() * SPEED,
  chance: () => 0.5,
  after(ms, callback) {
    const timer = setTimeout(() => (member.isGone ? undefined : callback()), ms / SPEED);
    return () => clearTimeout(timer);
  },
});

/** The group's shared state. `members` lists the primary first. */
export class FakeReplicationGroup {
  members: FakeGroupMember[] = [];
  view = 0;
  rows = 0;
  isMulti = false;
  /** A member that goes offline during a mode switch is expelled. */
  isSwitching = false;
  named: GroupLeaderRow = { epoch: 0, holder: "" };
  formatGtids = (rows: number): string => (rows === 0 ? "" : `${FAKE_GROUP_CLUSTER_ID}:1-${rows}`);
}

export class FakeGroupMember {
  readonly orders: string[] = [];
  readonly events: KubernetesEventText[] = [];
  readonly published: number[] = [];
  rows = 0;
  offline = true;
  /** The settings with which the member last started to accept clients. */
  terms: MultiPrimarySettings | undefined;
  isUp = false;
  isGone = false;
  isOutdated = false;
  lagMs = 0;
  /** A client's lock blocks the applier, and so causes the lag, until that client is disconnected. */
  isLocked = false;
  /** How often the agent has disconnected the clients for a promotion. */
  disconnections = 0;
  /** It is "reject" while the primary Service may route to this member. */
  admission: ReaderAdmission = "admit";
  /** The grace period of the pod, if it has been deleted. */
  graceMs = 0;
  topology!: ReplicationTopology;
  private listener: GroupMysqldListener | undefined;

  constructor(
    readonly name: string,
    public group: FakeReplicationGroup,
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

  private admit(terms: MultiPrimarySettings | undefined): Promise<void> {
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

  /** Simulates the deletion of the pod. */
  terminate(graceMs: number): void {
    this.graceMs = graceMs;
    this.listener?.shutdown();
  }

  /** Simulates mysqld freezing and being expelled. It then keeps reporting its stale state. */
  freeze(): void {
    const look = this.observe();
    this.leave();
    this.offline = false;
    this.port.observeGroup = () => Promise.resolve({ ...look, offline: this.offline });
    this.port.claimLeadership = () => new Promise(() => undefined);
  }

  private observe(): GroupObservation {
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
    const has = this.group.formatGtids(this.rows);
    return {
      standing: this.isIn ? "in" : "out",
      isExpelled: false,
      members: listed,
      ...(isMulti ? { named } : primary && { primary }),
      isMulti,
      waitsForLock: this.isLocked,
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

  readonly port: Partial<GroupMysqldPort> = {
    lateWriters: { decide: () => this.admission, poll: () => Promise.resolve(this.admission) },
    unseal: () => Promise.resolve(),
    listen: (listener) => void (this.listener = listener),
    inspect: () => Promise.resolve(this.isUp),
    start: () => {
      this.isUp = true;
      return Promise.resolve({ copied: false });
    },
    observeGroup: () => (this.isUp ? Promise.resolve(this.observe()) : Promise.reject(new Error("down"))),
    deleteData: () => {
      this.orders.push("empty");
      this.rows = 0;
      return Promise.resolve(this.die());
    },
    bootstrapGroup: ({ isMulti }) => {
      this.group.isMulti = isMulti;
      return this.enter("found");
    },
    join: ({ copies, isMulti }) =>
      isMulti === this.group.isMulti
        ? this.enter(copies ? "copy" : "join")
        : Promise.reject(new Error("another mode")),
    leave: () => Promise.resolve(this.leave()),
    claimLeadership: async (holder, above, seen = this.group.named) => {
      while (this.lagMs > 0) await new Promise<void>((done) => createFakeMemberClock(this).after(100, done));
      if (seen.epoch !== this.group.named.epoch) throw new Error("a conflict");
      this.group.rows += 1;
      this.group.named = { epoch: Math.max(above, seen.epoch) + 1, holder };
      return this.group.named.epoch;
    },
    open: (_, terms) => this.admit(terms),
    reopen: (terms) => this.admit(terms),
    serve: (terms) => this.admit(terms),
    resume: ({ epoch }) => Promise.resolve(epoch === this.group.named.epoch),
    updateLeaderRow: (_, to) => Promise.resolve(void (this.group.named = to)),
    switchMode: async (isMulti) => {
      Object.assign(this.group, { isMulti, isSwitching: true });
      this.group.members.sort((a, b) => Number(b === this) - Number(a === this));
      await new Promise<void>((done) => createFakeMemberClock(this).after(1_000, done));
      this.group.isSwitching = false;
    },
    close: () => Promise.resolve(this.group.isSwitching ? this.leave() : void (this.offline = true)),
    setConsistency: () => undefined,
    disconnectClients: () => {
      this.disconnections += 1;
      if (this.isLocked) Object.assign(this, { isLocked: false, lagMs: 0 });
      return Promise.resolve();
    },
    holdClients: () => Promise.resolve(),
    isPasswordOutdated: () => Promise.resolve(this.isOutdated),
    switchPrimary: (uuid) => {
      const { members } = this.group;
      members.sort((a, b) => Number(uuid.endsWith(b.name)) - Number(uuid.endsWith(a.name)));
      return Promise.resolve();
    },
    snapshot: () => ({
      lagMs: this.lagMs,
      lagsFor: this.isLocked ? "is waiting for a lock" : undefined,
      caughtUp: true,
    }),
  };
}
