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
/** A clock whose timers stop firing when the member's agent has exited. */
export const createFakeMemberClock = (member: FakeGroupMember): ClockPort => ({
  now: () => performance.now(),
  random: () => 0.5,
  runAfter(ms, callback) {
    const timer = setTimeout(() => (member.hasAgentExited ? undefined : callback()), ms);
    return () => clearTimeout(timer);
  },
});

/** The group's shared state. `members` lists the primary first. */
export class FakeReplicationGroup {
  members: FakeGroupMember[] = [];
  viewNumber = 0;
  transactionCount = 0;
  isMultiPrimary = false;
  /** A member that goes offline during a mode switch is expelled. */
  isSwitchingMode = false;
  leaderRow: GroupLeaderRow = { epoch: 0, holder: "" };
  formatGtids = (rows: number): string => (rows === 0 ? "" : `${FAKE_GROUP_CLUSTER_ID}:1-${rows}`);
}

export class FakeGroupMember {
  readonly commands: string[] = [];
  readonly events: KubernetesEventText[] = [];
  readonly publishedTerms: number[] = [];
  transactionCount = 0;
  offline = true;
  /** The agent has set `read_only`. */
  rejectsWrites = false;
  private lacksMajority = false;
  /** The settings with which the member last started to accept clients. */
  multiPrimarySettings: MultiPrimarySettings | undefined;
  isUp = false;
  hasAgentExited = false;
  isPasswordOutdated = false;
  lagMs = 0;
  diskFault: ReturnType<GroupMysqldPort["checkDisk"]>;
  /** A client's lock blocks the applier, and so causes the lag, until that client is disconnected. */
  isApplierBlocked = false;
  /** MySQL has not made this member writable yet, although the group is in multi-primary mode. */
  staysReadOnly = false;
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
    readonly uuid = `uuid-${name}`,
  ) {}

  private get isInGroup(): boolean {
    return this.group.members.includes(this);
  }

  private joinGroup(order: string): Promise<void> {
    this.isPasswordOutdated = false;
    this.commands.push(order);
    this.group.members.push(this);
    this.group.viewNumber += 1;
    this.transactionCount = this.group.transactionCount = Math.max(
      this.transactionCount,
      this.group.transactionCount,
    );
    return Promise.resolve();
  }

  private acceptClients(terms: MultiPrimarySettings | undefined): Promise<void> {
    this.offline = false;
    this.rejectsWrites = this.lacksMajority;
    this.multiPrimarySettings = terms;
    return Promise.resolve();
  }

  private leave(): void {
    this.group.members = this.group.members.filter((one) => one !== this);
    this.group.viewNumber += 1;
    this.offline = true;
  }

  /** Simulates mysqld exiting and being expelled immediately. */
  crash(): void {
    this.isUp = false;
    this.leave();
    this.listener?.onExit();
  }

  /** Simulates the deletion of the pod. */
  terminate(graceMs: number): void {
    this.graceMs = graceMs;
    this.listener?.onShutdown();
  }

  /** Simulates mysqld freezing and being expelled. It then keeps reporting its stale state. */
  freeze(): void {
    const observation = this.observe();
    this.leave();
    this.offline = false;
    this.port.observeGroup = () => Promise.resolve({ ...observation, offline: this.offline });
    this.port.claimLeadership = () => new Promise(() => undefined);
  }

  private observe(): GroupObservation {
    const members = this.isInGroup ? this.group.members : [];
    if (this.isInGroup) this.transactionCount = this.group.transactionCount;
    const { isMultiPrimary, leaderRow } = this.group;
    const listed = members.map(({ name, uuid }, at) => ({
      uuid,
      host: name,
      state: "ONLINE",
      isPrimary: isMultiPrimary || at === 0,
    }));
    const [primary] = listed;
    const readOnly = !this.isInGroup || (!isMultiPrimary && members[0] !== this) || this.staysReadOnly;
    const has = this.group.formatGtids(this.transactionCount);
    return {
      memberState: this.isInGroup ? "in" : "out",
      isExpelled: false,
      members: listed,
      ...(isMultiPrimary ? { leaderRow } : primary && { primary }),
      isMultiPrimary,
      waitsForLock: this.isApplierBlocked,
      certificationQueueSize: 0,
      conflicts: 0,
      viewNumber: this.group.viewNumber,
      uuid: this.uuid,
      version: "9.7.4",
      purged: "",

      executed: has,
      received: has,
      readOnly,
      rejectsWrites: readOnly || this.rejectsWrites,
      offline: this.offline,
    };
  }

  readonly port: Partial<GroupMysqldPort> = {
    lateWriters: { decide: () => this.admission, poll: () => Promise.resolve(this.admission) },
    allowAgentWrites: () => Promise.resolve(),
    listen: (listener) => void (this.listener = listener),
    inspect: () => Promise.resolve(this.isUp),
    start: () => {
      this.isUp = true;
      return Promise.resolve({ wasCloned: false });
    },
    observeGroup: () => (this.isUp ? Promise.resolve(this.observe()) : Promise.reject(new Error("down"))),
    deleteData: () => {
      this.commands.push("empty");
      this.transactionCount = 0;
      return Promise.resolve(this.crash());
    },
    bootstrapGroup: ({ isMultiPrimary }) => {
      this.group.isMultiPrimary = isMultiPrimary;
      return this.joinGroup("found");
    },
    join: ({ forceClone, isMultiPrimary }) =>
      isMultiPrimary === this.group.isMultiPrimary
        ? this.joinGroup(forceClone ? "copy" : "join")
        : Promise.reject(new Error("another mode")),
    checkDisk: () => this.diskFault,
    kill: () => Promise.resolve(this.crash()),
    leave: () => Promise.resolve(this.leave()),
    claimLeadership: async (holder, above, seen = this.group.leaderRow) => {
      while (this.lagMs > 0)
        await new Promise<void>((done) => createFakeMemberClock(this).runAfter(100, done));
      if (seen.epoch !== this.group.leaderRow.epoch) throw new Error("a conflict");
      this.group.transactionCount += 1;
      this.group.leaderRow = { epoch: Math.max(above, seen.epoch) + 1, holder };
      return this.group.leaderRow.epoch;
    },
    open: (_, terms) => this.acceptClients(terms),
    reopen: (terms) => this.acceptClients(terms),
    acceptClients: (terms) => this.acceptClients(terms),
    setLacksMajority: (isLacking) => void (this.lacksMajority = isLacking),
    resumeWrites: () => Promise.resolve(void (this.rejectsWrites = this.lacksMajority)),
    rejectClients: () => Promise.resolve(void (this.offline = true)),
    resumeLeadership: ({ epoch }) => Promise.resolve(epoch === this.group.leaderRow.epoch),
    updateLeaderRow: (_, to) => Promise.resolve(void (this.group.leaderRow = to)),
    switchMode: async (isMultiPrimary) => {
      Object.assign(this.group, { isMultiPrimary, isSwitchingMode: true });
      this.group.members.sort((a, b) => Number(b === this) - Number(a === this));
      await new Promise<void>((done) => createFakeMemberClock(this).runAfter(1_000, done));
      this.group.isSwitchingMode = false;
    },
    close: () => Promise.resolve(this.group.isSwitchingMode ? this.leave() : void (this.offline = true)),
    setConsistency: () => undefined,
    disconnectClients: () => {
      this.disconnections += 1;
      if (this.isApplierBlocked) Object.assign(this, { isApplierBlocked: false, lagMs: 0 });
      return Promise.resolve();
    },
    pauseClients: () => Promise.resolve(),
    isPasswordOutdated: () => Promise.resolve(this.isPasswordOutdated),
    switchPrimary: (uuid) => {
      const { members } = this.group;
      members.sort((a, b) => Number(uuid.endsWith(b.name)) - Number(uuid.endsWith(a.name)));
      return Promise.resolve();
    },
    snapshot: () => ({
      lagMs: this.lagMs,
      lagCause: this.isApplierBlocked ? "is waiting for a lock" : undefined,
      caughtUp: true,
    }),
  };
}
