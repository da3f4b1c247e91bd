/**
 * Models the receiver and dump threads, which share one ordered TCP connection at a time. A stopped
 * receiver's acknowledgements may still be in transit. After reconnecting, a replica never repeats an
 * acknowledgement (mysql.md, Lost acknowledgements).
 */
import type { SimulatedTransaction } from "./gtids";
import type { BinlogDumpThread, SimulatedMysqld, ReplicaReceiverThread } from "./mysqld";
import type { SimulatedClock } from "./clock";
import type { SimulatedNetwork } from "./network";
import type { SeededRandom } from "./random";

export interface SimulatedReplicationHost {
  readonly clock: SimulatedClock;
  readonly network: SimulatedNetwork;
  readonly random: SeededRandom;
  findMysqld(member: string): SimulatedMysqld | undefined;
  /** Returns the member ID of the instance's current volume. */
  getMemberId(instance: string): string;
  /** Called before a source counts the member's acknowledgement. */
  beforeAck(source: string, memberId: string, upTo: number): void;
  /** Called before a replica writes transactions from the leader of `term` to its relay log. */
  beforeReceive(replica: string, term: number): void;
  wakeApplier(replica: string): void;
}

/** A stalled connection is reset after this time (replica_net_timeout, TCP). */
const STALL_LIMIT_MS = 1_500;
const RESEND_MS = 40;

/** Connects and reconnects to the source until it is stopped. */
export class SimulatedReceiverThread implements ReplicaReceiverThread {
  stopped = false;
  wire: SimulatedDumpThread | undefined;
  readonly identity: string;
  private connecting = true;

  constructor(
    readonly replica: SimulatedMysqld,
    public target: { readonly name: string; readonly term: number; readonly acknowledge: boolean },
    readonly env: SimulatedReplicationHost,
  ) {
    this.identity = env.getMemberId(replica.name);
    this.tryConnect();
  }

  get connected(): boolean {
    return this.wire?.closed === false;
  }

  stop(): void {
    this.stopped = true;
    this.wire?.close();
  }

  reconnect(): void {
    if (this.connecting) return;
    this.connecting = true;
    this.scheduleRetry();
  }

  private scheduleRetry(): void {
    if (!this.stopped) this.env.clock.after(this.env.random.between(50, 300), () => this.tryConnect());
  }

  private tryConnect(): void {
    if (this.stopped) return;
    const { network, clock } = this.env;
    const [here, there] = [this.replica.name, this.target.name];
    const source = this.env.findMysqld(there);
    if (
      source === undefined ||
      !source.up ||
      source.locked.has(here) ||
      !network.canReach(here, there) ||
      !network.canReach(there, here)
    )
      return this.scheduleRetry();
    const { incarnation } = source;
    clock.after(network.delay() * 2, () => {
      if (this.stopped) return;
      if (!source.up || source.incarnation !== incarnation || source.locked.has(here))
        return this.scheduleRetry();
      this.connecting = false;
      this.wire = new SimulatedDumpThread(this, source, this.env);
      source.wires.add(this.wire);
      this.wire.pump();
    });
  }
}

interface TransactionBatch {
  readonly list: readonly SimulatedTransaction[];
  readonly upTo: number;
}

export class SimulatedDumpThread implements BinlogDumpThread {
  closed = false;
  private position = 0;
  private inTransit: TransactionBatch[] = [];
  private isDelivering = false;
  private ackUpTo = 0;
  private ackBusy = false;
  private dropped = false;
  private readonly incarnation: number;
  private stalledSince: number | undefined;

  constructor(
    private readonly receiver: SimulatedReceiverThread,
    private readonly source: SimulatedMysqld,
    private readonly env: SimulatedReplicationHost,
  ) {
    this.incarnation = source.incarnation;
  }

  get replicaName(): string {
    return this.receiver.replica.name;
  }

  /** Sends the transactions that the replica is missing, in binary log order. */
  pump(): void {
    const { binlog } = this.source.volume;
    if (this.closed || this.position === binlog.length) return;
    const held = this.receiver.replica.received;
    const list = binlog.slice(this.position).filter(({ gtid }) => !held.has(gtid));
    this.position = binlog.length;
    if (list.length === 0) return; // Skipped transactions are never acknowledged.
    this.inTransit.push({ list, upTo: this.position });
    if (!this.isDelivering) this.deliverAfter(this.env.network.delay());
  }

  private deliverAfter(ms: number): void {
    this.isDelivering = true;
    this.env.clock.after(ms, () => this.deliver());
  }

  private deliver(): void {
    this.isDelivering = false;
    const { replica } = this.receiver;
    if (this.receiver.stopped || this.receiver.wire !== this || !replica.up) return;
    if (!this.linkUp(this.source.name, replica.name))
      return this.closed ? this.receiver.reconnect() : this.stall();
    if (replica.stoppedUntil > this.env.clock.now)
      return this.deliverAfter(replica.stoppedUntil - this.env.clock.now);
    if (replica.full) return this.deliverAfter(100);
    this.stalledSince = undefined;
    const batch = this.inTransit.shift();
    if (batch === undefined) return;
    this.env.beforeReceive(replica.name, this.receiver.target.term);
    for (const tx of batch.list) replica.receive(tx);
    this.env.wakeApplier(replica.name);
    if (this.receiver.target.acknowledge) this.acknowledge(batch.upTo);
    if (this.inTransit.length > 0) this.deliverAfter(this.env.network.delay());
  }

  /** While the link is blocked, TCP retransmits for a while and then resets the connection. */
  private stall(): void {
    const { now } = this.env.clock;
    this.stalledSince ??= now;
    if (now - this.stalledSince < STALL_LIMIT_MS) return this.deliverAfter(RESEND_MS);
    this.reset();
  }

  private acknowledge(upTo: number): void {
    this.ackUpTo = upTo;
    if (!this.ackBusy) this.deliverAck(this.env.network.delay(), this.env.clock.now);
  }

  /** An acknowledgement in transit may still arrive after the replica has closed the connection. */
  private deliverAck(ms: number, since: number): void {
    this.ackBusy = true;
    if (this.closed) this.source.lingering.add(this);
    this.env.clock.after(ms, () => {
      this.ackBusy = false;
      this.source.lingering.delete(this);
      const { source, env } = this;
      const { replica } = this.receiver;
      if (this.dropped || !source.up || source.incarnation !== this.incarnation) return;
      const stopped = source.stoppedUntil > env.clock.now;
      if (stopped || !this.linkUp(replica.name, source.name)) {
        if (env.clock.now - since < STALL_LIMIT_MS) this.deliverAck(RESEND_MS, since);
        else this.reset();
        return;
      }
      env.beforeAck(source.name, this.receiver.identity, this.ackUpTo);
      source.onAck(replica.name, this.ackUpTo);
    });
  }

  private linkUp(from: string, to: string): boolean {
    return this.env.network.canReach(from, to);
  }

  /** Drops the connection at both ends, with all data in transit. */
  dropConnection(): void {
    this.dropped = true;
    this.inTransit = [];
    this.reset();
  }

  /** Simulates a TCP timeout. Data that has arrived is still read, but no more acknowledgements are sent. */
  private reset(): void {
    this.dropped = true;
    if (this.closed) return;
    this.close();
    if (this.receiver.wire === this) this.receiver.reconnect();
  }

  /** Data in transit still arrives after the source's process has exited. */
  sourceGone(): void {
    this.closed = true;
    if (this.inTransit.length === 0) this.receiver.reconnect();
    else
      this.env.clock.after(
        this.env.network.delay() * 20,
        () => this.receiver.wire === this && this.receiver.reconnect(),
      );
  }

  close(): void {
    this.closed = true;
    if (this.ackBusy) this.source.lingering.add(this);
    this.source.wires.delete(this);
  }
}
