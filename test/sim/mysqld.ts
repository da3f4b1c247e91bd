/**
 * A transaction-level model of mysqld's measured behaviour (mysql.md):
 * - Semi-sync uses AFTER_SYNC, and transactions commit in binary log order.
 * - A replica's GTID set is the union of its retrieved and executed sets.
 * - Crash recovery commits everything in the binary log.
 * - Dump threads skip what a replica already has, so a lost acknowledgement is never repeated.
 */
import {
  createSimulatedTransaction,
  isNoOpStatement,
  TransactionSet,
  type SimulatedTransaction,
} from "./gtids";

/** The part of the receiver thread (replication.ts) that the rest of the model uses. */
export interface ReplicaReceiverThread {
  readonly target: { readonly name: string; readonly term: number; readonly acknowledge: boolean };
  readonly connected: boolean;
  readonly wire: BinlogDumpThread | undefined;
  stop(): void;
}

/** The connection to a replica's receiver, from the source's side. */
export interface BinlogDumpThread {
  readonly replicaName: string;
  /** Sends new transactions from the binary log. */
  pump(): void;
  /** Called when the source's process exits. */
  sourceGone(): void;
  /** Drops the connection and all data in transit. */
  dropConnection(): void;
}

export class SimulatedVolume {
  /** Replicas also log the transactions that they apply (log_replica_updates). */
  binlog: SimulatedTransaction[] = [];
  /** The length of the prefix of `binlog` that the storage engine has committed. */
  committed = 0;
  /** Transactions that have been received but not applied. */
  relay: SimulatedTransaction[] = [];
  /** An unfinished CLONE has deleted the old data without completing the new data. */
  broken = false;
  /** InnoDB has reported a corrupt page. */
  corrupt = false;
  /** Flushing is relaxed, so a power loss may lose the most recent transactions. */
  relaxed = false;
  /** Power was lost while flushing was relaxed. Every agent start sees this until mysqld has started. */
  unsafe = false;
  /** After a power loss: the transactions in `binlog` whose rows the storage engine has lost. */
  readonly withoutRows = new Set<SimulatedTransaction>();
  /** The data directory was emptied, and no mysqld has been started since. */
  emptied = false;

  constructor(public uuid: string) {}
}

export interface PowerLossDamage {
  /** The number of transactions at the end of the binary log that the storage engine loses. */
  readonly onlyInBinlog?: number;
  /** The storage engine loses a transaction but keeps later ones, as it can if commits are not ordered. */
  readonly losesEarlierRows?: boolean;
}

/** The GTID of a no-op statement reaches `mysql.gtid_executed` within this many transactions. */
const GTID_TABLE_LAG = 10;

const SUSPENSION_POLL_MS = 10;

export type ClientCommitOutcome = "ok" | "unknown";
export interface PendingClientCommit {
  readonly tx: SimulatedTransaction;
  readonly done: (outcome: ClientCommitOutcome) => void;
}

export interface SimulatedMysqldHooks {
  now(): number;
  isDiskFull(): boolean;
  /** Returns a new server UUID if the agent deletes the logs before this start. */
  prepareRecovery(): string | undefined;
  /** Called when the engine has committed a client's transaction and returns OK. */
  onAcknowledged(tx: SimulatedTransaction, ackers: readonly string[]): void;
  /** Called after each append to the binary log. */
  onAppended(): void;
}

export class SimulatedMysqld {
  up = false;
  /** Identifies the process. An action fails if mysqld restarts while it runs. */
  incarnation = 0;
  superReadOnly = true;
  readOnly = true;
  offline = true;
  semisync = false;
  k = 0;
  applier = false;
  receiver: ReplicaReceiverThread | undefined;
  /** The supervisor has suspended the process until the lease is renewed. */
  isSuspended = false;
  private frozenUntil = 0;
  /** The union of the retrieved and executed sets. Commits that await acknowledgement are in neither. */
  received = new TransactionSet();
  readonly wires = new Set<BinlogDumpThread>();
  /** Dump threads that still read acknowledgements, unaware that the replica has closed the connection. */
  readonly lingering = new Set<BinlogDumpThread>();
  /** Instances whose replication account is locked on this server. Locks survive a restart. */
  readonly locked = new Set<string>();
  private sessions = new Map<SimulatedTransaction, PendingClientCommit>();
  /** How far each semi-sync replica has acknowledged: an index into the binary log. */
  private readonly acked = new Map<string, number>();
  private next = 1;

  constructor(
    readonly name: string,
    public volume: SimulatedVolume,
    private readonly watcher: SimulatedMysqldHooks,
  ) {}

  /** The process does not run before this true time. A suspension has no known end, so callers poll. */
  get stoppedUntil(): number {
    return Math.max(this.frozenUntil, this.isSuspended ? this.watcher.now() + SUSPENSION_POLL_MS : 0);
  }

  set stoppedUntil(until: number) {
    this.frozenUntil = until;
  }

  get executedText(): string {
    const { relay, binlog, committed } = this.volume;
    return (relay.length === 0 ? this.received : TransactionSet.of(binlog.slice(0, committed))).text();
  }

  get waiting(): number {
    return this.volume.binlog.length - this.volume.committed;
  }

  get full(): boolean {
    return this.watcher.isDiskFull();
  }

  get openForWrites(): boolean {
    return this.up && !this.offline && !this.readOnly && !this.superReadOnly;
  }

  /** Starts mysqld. Crash recovery commits the binary log up to its last complete transaction. */
  boot(): void {
    const { volume } = this;
    if (volume.broken) this.volume = new SimulatedVolume(volume.uuid);
    this.recoverLogs();
    this.volume.committed = this.volume.binlog.length;
    this.volume.unsafe = this.volume.emptied = false;
    this.reloadFromVolume();
    this.incarnation++;
    this.up = true;
    this.superReadOnly = this.readOnly = this.offline = true;
    this.semisync = this.applier = false;
    this.k = 0;
    this.stoppedUntil = 0;
    this.receiver = undefined;
    this.acked.clear();
  }

  /** With its logs, mysqld counts GTIDs whose rows are lost. Without them, it forgets recent no-op statements. */
  private recoverLogs(): void {
    const { volume } = this;
    const { binlog, withoutRows } = volume;
    const uuid = this.watcher.prepareRecovery();
    if (uuid !== undefined) {
      const recent = binlog.length - GTID_TABLE_LAG;
      volume.binlog = binlog.filter(
        (tx, at) => !withoutRows.has(tx) && !(at >= recent && isNoOpStatement(tx)),
      );
      volume.relay = [];
      volume.uuid = uuid;
    } else if (withoutRows.size > 0)
      volume.binlog = binlog.map((tx) => (withoutRows.has(tx) ? { ...tx } : tx));
    withoutRows.clear();
  }

  /** Recomputes the GTID set and the next transaction number from the volume. */
  reloadFromVolume(): void {
    const { binlog, committed, relay, uuid } = this.volume;
    this.received = TransactionSet.of(binlog.slice(0, committed));
    this.next = Math.max(0, ...binlog.filter(({ source }) => source === uuid).map(({ n }) => n)) + 1;
    for (const tx of relay) this.received.add(tx);
  }

  /** Simulates SIGKILL or a crash. Clients with waiting commits receive no result. */
  kill(): void {
    if (!this.up) return;
    this.up = this.isSuspended = false;
    this.disconnectClients();
    this.semisync = this.applier = false;
    this.receiver?.stop();
    this.receiver = undefined;
    for (const wire of this.wires) wire.sourceGone();
    this.wires.clear();
  }

  /**
   * SIGTERM: gives OK to every waiting client (mysql.md, Waiting commits). Only mutants and scenarios do that
   * to a source.
   */
  terminate(): void {
    this.semisync = false;
    this.tryCommit();
    this.kill();
  }

  /** Simulates offline_mode=ON and KILL of the remaining sessions. Their commits keep waiting. */
  disconnectClients(): void {
    for (const { done } of this.sessions.values()) done("unknown");
    this.sessions.clear();
  }

  write(kind: SimulatedTransaction["kind"], done?: PendingClientCommit["done"]): SimulatedTransaction {
    const tx = createSimulatedTransaction(this.volume.uuid, this.next++, kind);
    this.append(tx, done);
    return tx;
  }

  /** Appends to the binary log; the commit waits for acknowledgements if semi-sync is on. */
  append(tx: SimulatedTransaction, done?: PendingClientCommit["done"]): void {
    this.volume.binlog.push(tx);
    if (done !== undefined) this.sessions.set(tx, { tx, done });
    this.watcher.onAppended();
    for (const wire of this.wires) wire.pump();
    this.tryCommit();
  }

  onAck(from: string, index: number): void {
    if (!this.semisync) return;
    this.acked.set(from, Math.max(index, this.acked.get(from) ?? 0));
    this.tryCommit();
  }

  arm(k: number): void {
    this.acked.clear();
    this.semisync = k > 0;
    this.k = k;
    this.volume.relaxed = false;
  }

  /** Changes k while commits may wait. Earlier acknowledgements still count. */
  setAcks(k: number): void {
    if (!this.semisync) this.acked.clear();
    this.semisync = k > 0;
    this.k = k;
    this.tryCommit();
  }

  /**
   * Locks an instance's account and kills its dump threads, so that its acknowledgements are no longer read.
   */
  exclude(instance: string): void {
    this.locked.add(instance);
    for (const wire of [...this.wires, ...this.lingering])
      if (wire.replicaName === instance) wire.dropConnection();
  }

  disarm(): void {
    this.semisync = false;
    this.tryCommit();
  }

  private tryCommit(): void {
    const { volume } = this;
    const until = this.semisync ? this.acknowledgedUpTo() : volume.binlog.length;
    while (volume.committed < until) {
      const tx = volume.binlog[volume.committed++] as SimulatedTransaction;
      this.received.add(tx);
      const session = this.sessions.get(tx);
      if (session === undefined) continue;
      this.sessions.delete(tx);
      this.watcher.onAcknowledged(tx, this.listAcknowledgers(volume.committed));
      session.done("ok");
    }
  }

  /** The k-th furthest acknowledgement. */
  private acknowledgedUpTo(): number {
    if (this.acked.size < this.k) return 0;
    return [...this.acked.values()].sort((a, b) => b - a)[this.k - 1] ?? 0;
  }

  private listAcknowledgers(index: number): string[] {
    return [...this.acked].filter(([, upTo]) => upTo >= index).map(([name]) => name);
  }

  /** Appends a transaction from the source to the relay log, where it survives a process crash. */
  receive(tx: SimulatedTransaction): void {
    if (this.received.has(tx.gtid)) return; // MySQL compares only the GTID.
    this.received.add(tx);
    this.volume.relay.push(tx);
  }

  /** Applies up to `limit` transactions from the relay log. */
  apply(limit: number): void {
    for (const tx of this.volume.relay.splice(0, limit)) this.append(tx);
  }

  /**
   * CHANGE REPLICATION SOURCE with both threads stopped purges what was received and not applied (mysql.md,
   * Changing the source).
   */
  changeSource(): void {
    if (this.applier || this.volume.relay.length === 0) return;
    this.volume.relay = [];
    this.reloadFromVolume();
  }

  /** An administrator writes on a replica. */
  writeErrantTransaction(): SimulatedTransaction {
    return this.write("foreign");
  }

  /** Discards the last `lost` transactions if flushing is relaxed. */
  losePower(lost: number, { onlyInBinlog = 0, losesEarlierRows = false }: PowerLossDamage = {}): void {
    const { volume } = this;
    if (!volume.relaxed) return;
    volume.unsafe = true;
    const rest = lost - volume.relay.length;
    volume.relay.splice(Math.max(0, volume.relay.length - lost));
    if (rest > 0) volume.binlog.splice(Math.max(0, volume.binlog.length - rest));
    volume.committed = Math.min(volume.committed, volume.binlog.length);
    const end = Math.max(0, volume.binlog.length - onlyInBinlog);
    const earlier = losesEarlierRows ? volume.binlog.slice(0, end).slice(-5, -3) : [];
    for (const tx of [...earlier, ...volume.binlog.slice(end)]) volume.withoutRows.add(tx);
  }

  /** Copies the donor's engine-committed data, under a new server UUID. */
  cloneFrom(donor: SimulatedMysqld, uuid: string): void {
    const copy = new SimulatedVolume(uuid);
    copy.binlog = donor.volume.binlog.slice(0, donor.volume.committed);
    copy.committed = copy.binlog.length;
    copy.corrupt = donor.volume.corrupt;
    for (const instance of donor.locked) this.locked.add(instance); // Accounts are data, too.
    this.volume = copy;
  }
}
