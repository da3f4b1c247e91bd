/**
 * An archive session uses one connection to the primary and lasts until something fails. It leaves no state
 * outside the store, so a failover, a full disk and a concurrent archiver are all handled by starting a new
 * session.
 */
import type { ArchiveSegment } from "../../api/wire/archive";
import type { ArchiveGap } from "../../api/wire/archiveState";
import type { CommitStamp } from "../../api/wire/timeline";
import {
  containsGtidSet,
  countGtids,
  EMPTY_GTID_SET,
  formatGtidSet,
  hasGtid,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../api/mysql/gtid";
import { formatCount } from "../../utils/formatCount";
import { computeBackupKeyId } from "../repository/catalog/encryption";
import { getGtidsAfterSegment, type ArchiveStartPoint } from "../repository/archive/startPoint";
import { encodeSegmentHeader } from "../binlog/encode";
import type { BinlogSegmentMetadata, BinlogSegmentStore } from "../repository/archive/segments";
import {
  BinlogStream,
  readPrimaryGtidSnapshot,
  type ServerGtidSnapshot,
  type BinlogSourceEndpoint,
} from "../binlog/source";
import {
  collectTransactionGtids,
  selectSegmentTransactions,
  formatCommitTime,
  type TransactionSpool,
  type SpooledTransaction,
} from "../binlog/spool";
import {
  getLastArchivedTime,
  listGapsToRecord,
  addSegmentToProgress,
  type ArchiveProgress,
} from "../repository/archive/archiveProgress";

/** A segment ends with the transaction that crosses this size. */
export const MAX_SEGMENT_BYTES = 64 * 2 ** 20;
/** Bounds how long it takes to notice a shutdown. */
const READ_POLL_MS = 500;
/**
 * Committed transactions should arrive immediately. A large one does not time out while its bytes keep
 * arriving.
 */
const STALL_TIMEOUT_MS = 60_000;
/** The poll interval while none of the spooled transactions is committed. */
const UNCOMMITTED_POLL_MS = 1_000;

export interface ArchiveSessionOptions {
  readonly where: BinlogSourceEndpoint;
  readonly pieces: BinlogSegmentStore;
  readonly spool: TransactionSpool;
  readonly key?: Buffer;
  /** Aborts on shutdown, after which one final segment is stored. */
  readonly signal: AbortSignal;
}

type SessionStart = Pick<ArchiveStartPoint, "before" | "lost" | "previous" | "fork">;

export class ArchiveSession {
  /** The archived transactions. */
  private before: GtidSet;
  /** The gap after `before`, until a segment has recorded it. */
  private lost: GtidSet;
  /** The last transaction before the next segment. */
  private previous: CommitStamp | undefined;
  /** Set until the first segment of a new timeline is stored. */
  private fork: ArchiveStartPoint["fork"];

  private constructor(
    private readonly options: ArchiveSessionOptions,
    private readonly dump: BinlogStream,
    public standing: ArchiveProgress,
    { before, lost, previous, fork }: SessionStart,
  ) {
    this.before = before;
    this.lost = lost;
    this.previous = lost.size === 0 || fork ? previous : undefined;
    this.fork = fork;
  }

  /** The UUID of the server whose binary log is read. */
  get serverUuid(): string {
    return this.dump.uuid;
  }

  /** `passed` lists transactions that the server need not send although they are not archived. */
  static async begin(
    options: ArchiveSessionOptions,
    progress: ArchiveProgress,
    startPoint: SessionStart & { readonly passed?: GtidSet },
  ): Promise<ArchiveSession> {
    const { before, lost, passed = EMPTY_GTID_SET } = startPoint;
    const dump = await BinlogStream.begin(options.where, [before, lost, passed].reduce(unionGtidSets));
    return new ArchiveSession(options, dump, progress, startPoint);
  }

  /**
   * Archives exactly these committed transactions from a member that has them.
   * @throws Error if the member does not send them
   */
  async archiveTransactions(committed: ServerGtidSnapshot): Promise<void> {
    while (!containsGtidSet(this.before, committed.gtids)) {
      await this.catchUp(committed.gtids);
      const segment = await this.store(
        selectSegmentTransactions(this.options.spool.transactions, committed.gtids),
        committed,
      );
      if (!segment)
        throw new Error(
          `the member at ${this.options.where.source.host} did not send the requested transactions from its binary logs`,
        );
    }
  }

  /**
   * Receives for `waitMs` or until a segment is full, then stores the segment. @throws Error if the session
   * cannot continue
   */
  async runRound(waitMs: number): Promise<void> {
    const { spool, where } = this.options;
    await this.receive(waitMs, () => spool.completeBytes >= MAX_SEGMENT_BYTES);
    // A gap is stored in the first round, and even a segment without transactions needs the format
    // description.
    if (this.lost.size > 0) await this.receive(STALL_TIMEOUT_MS, () => spool.description !== undefined);
    const committed = await readPrimaryGtidSnapshot(where);
    if (committed.uuid !== this.dump.uuid) throw new Error("another server has become the primary");
    if (!containsGtidSet(committed.gtids, this.before))
      throw new Error("the primary no longer has all archived transactions");
    await this.catchUp(committed.gtids);
    const segment = await this.store(
      selectSegmentTransactions(spool.transactions, committed.gtids),
      committed,
    );
    if (this.lost.size === 0 && containsGtidSet(this.before, committed.gtids))
      await this.writeCheckpoint(committed.at, committed.gtids);
    else if (segment) await this.writeCheckpoint(segment.lastCommit, this.before);
    else await this.receive(UNCOMMITTED_POLL_MS, () => false);
  }

  close(): void {
    this.dump.close();
  }

  private async receive(ms: number, isEnough: () => boolean): Promise<void> {
    const { spool, signal } = this.options;
    const end = performance.now() + ms;
    for (let left = ms; left > 0 && !isEnough() && !signal.aborted; left = end - performance.now())
      await spool.append(await this.dump.read(Math.min(left, READ_POLL_MS)));
  }

  /** Receives until all committed transactions have arrived or a segment is full. */
  private async catchUp(committed: GtidSet): Promise<void> {
    const { spool } = this.options;
    const missing = subtractGtidSet(committed, unionGtidSets(this.before, this.lost));
    const all = countGtids(missing);
    let [received, scanned] = [0, 0];
    let lastProgress = { bytes: spool.bytes, at: performance.now() };
    for (;;) {
      for (; scanned < spool.transactions.length; scanned += 1)
        if (hasGtid(missing, spool.transactions[scanned]?.gtid ?? "")) received += 1;
      if (received >= all || spool.completeBytes >= MAX_SEGMENT_BYTES) return;
      await spool.append(await this.dump.read(READ_POLL_MS));
      const now = performance.now();
      if (spool.bytes !== lastProgress.bytes) lastProgress = { bytes: spool.bytes, at: now };
      if (now - lastProgress.at > STALL_TIMEOUT_MS)
        throw new Error(
          `timed out waiting for the primary to send ${formatCount(all - received, "committed transaction")} from its binary log`,
        );
    }
  }

  /** @returns undefined when there is nothing to store */
  private async store(
    transactions: readonly SpooledTransaction[],
    { at, uuid, version }: ServerGtidSnapshot,
  ): Promise<ArchiveSegment | undefined> {
    const { pieces, spool } = this.options;
    const description = transactions[0]?.description ?? spool.description;
    if (description === undefined || (transactions.length === 0 && this.lost.size === 0)) return undefined;
    const number = (this.standing.last?.number ?? 0) + 1;
    const [first, last] = [transactions[0], transactions.at(-1)];
    const firstCommit = first ? formatCommitTime(first.committed) : at;
    const head = encodeSegmentHeader(description, unionGtidSets(this.before, this.lost));
    const data = async function* (): AsyncGenerator<Buffer> {
      yield head;
      yield* spool.read(last?.end ?? 0);
    };
    const facts: BinlogSegmentMetadata = {
      ...this.lineage(),
      before: formatGtidSet(this.before),
      gtids: formatGtidSet(collectTransactionGtids(transactions)),
      ...this.describeGaps({ until: firstCommit, number }),
      firstCommit,
      lastCommit: last ? formatCommitTime(last.committed) : at,
      serverUuid: uuid,
      version,
    };
    const segment = await pieces.add(number, { data: data(), facts });
    if (segment === undefined)
      throw new Error(`another archiver for this cluster has already stored binary log segment ${number}`);
    await spool.drop(transactions.length);
    this.before = getGtidsAfterSegment(segment);
    this.lost = EMPTY_GTID_SET;
    this.fork = undefined;
    if (last) this.previous = { gtid: last.gtid, committedAt: segment.lastCommit };
    this.standing = addSegmentToProgress(this.standing, segment);
    return segment;
  }

  private lineage(): Pick<BinlogSegmentMetadata, "timeline" | "previous"> {
    const { previous } = this;
    const timeline = this.fork?.timeline ?? this.standing.last?.timeline;
    return { ...(timeline && { timeline }), ...(previous && { previous }) };
  }

  private describeGaps(
    gapEnd: Pick<ArchiveGap, "until" | "number">,
  ): Pick<BinlogSegmentMetadata, "lost" | "gaps"> {
    const gaps = listGapsToRecord(this.standing);
    const after = getLastArchivedTime(this.standing);
    const about = { ...(after !== undefined && { after }), ...gapEnd };
    if (this.lost.size > 0) {
      const lost = formatGtidSet(this.lost);
      const { fork } = this;
      const forked = fork && {
        until: fork.timeline.startedAt,
        fork: { timeline: fork.timeline.id, cause: fork.cause },
      };
      return { lost, gaps: [...gaps, { gtids: lost, ...about, ...forked }] };
    }
    // A key change counts as a gap, because no single key decrypts the segments on both sides.
    if (this.hasOtherKey())
      return { gaps: [...gaps, { gtids: formatGtidSet(this.before), ...about, isOtherKey: true }] };
    return gaps.length > 0 ? { gaps } : {};
  }

  private hasOtherKey(): boolean {
    const { last } = this.standing;
    const { key } = this.options;
    return last !== undefined && last.encrypted?.keyId !== (key && computeBackupKeyId(key));
  }

  private async writeCheckpoint(at: string, gtids: GtidSet): Promise<void> {
    const number = this.standing.last?.number ?? 0;
    const reached = { format: 1, at, gtids: formatGtidSet(gtids), number } as const;
    await this.options.pieces.marks.write(reached);
    this.standing = { ...this.standing, reached };
  }
}
