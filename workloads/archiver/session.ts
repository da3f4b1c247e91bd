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
import { includesResetMarker } from "../../api/mysql/gtidReset";
import { formatCount } from "../../utils/formatCount";
import { hasKeyFor } from "../repository/catalog/backupKeys";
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
} from "../binlog/spool";
import {
  getLastArchivedTime,
  listGapsToRecord,
  addSegmentToProgress,
  type ArchiveProgress,
} from "../repository/archive/archiveProgress";
import { readServerDataOptions, splitAtOptionChange } from "./optionChanges";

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
  readonly endpoint: BinlogSourceEndpoint;
  readonly segments: BinlogSegmentStore;
  readonly spool: TransactionSpool;
  /** Aborts on shutdown, after which one final segment is stored. */
  readonly signal: AbortSignal;
  /** Returns true once for each request to upload without waiting for the interval. */
  readonly takeUploadRequest?: () => boolean;
}

type SessionStart = Pick<ArchiveStartPoint, "archivedGtids" | "lostGtids" | "previousCommit" | "fork">;

export class ArchiveSession {
  private archivedGtids: GtidSet;
  /** The gap after `archivedGtids`, until a segment has recorded it. */
  private lostGtids: GtidSet;
  /** The last transaction before the next segment. */
  private previousCommit: CommitStamp | undefined;
  /** Set until the first segment of a new timeline is stored. */
  private fork: ArchiveStartPoint["fork"];
  /** Set from a request until everything that is committed has been stored, which can take several rounds. */
  private isUploadRequested = false;

  private constructor(
    private readonly options: ArchiveSessionOptions,
    private readonly stream: BinlogStream,
    public progress: ArchiveProgress,
    { archivedGtids, lostGtids, previousCommit, fork }: SessionStart,
  ) {
    this.archivedGtids = archivedGtids;
    this.lostGtids = lostGtids;
    this.previousCommit = lostGtids.size === 0 || fork ? previousCommit : undefined;
    this.fork = fork;
  }

  get serverUuid(): string {
    return this.stream.serverUuid;
  }

  /** `excludedGtids` lists transactions that the server need not send although they are not archived. */
  static async begin(
    options: ArchiveSessionOptions,
    progress: ArchiveProgress,
    startPoint: SessionStart & { readonly excludedGtids?: GtidSet },
  ): Promise<ArchiveSession> {
    const { archivedGtids, lostGtids, excludedGtids = EMPTY_GTID_SET } = startPoint;
    const knownGtids = [archivedGtids, lostGtids, excludedGtids].reduce(unionGtidSets);
    const dump = await BinlogStream.begin(options.endpoint, knownGtids);
    return new ArchiveSession(options, dump, progress, startPoint);
  }

  /**
   * Archives exactly these committed transactions from a member that has them.
   * @throws Error if the member does not send them
   */
  async archiveTransactions(committed: ServerGtidSnapshot): Promise<void> {
    while (!containsGtidSet(this.archivedGtids, committed.gtids)) {
      await this.catchUp(committed.gtids);
      if (!(await this.storeSegment(committed)))
        throw new Error(
          `the member at ${this.options.endpoint.source.host} did not send the requested transactions from its binary logs`,
        );
    }
  }

  /**
   * Receives for `waitMs` or until a segment is full, then stores the segment. @throws Error if the session
   * cannot continue
   */
  async runRound(waitMs: number): Promise<void> {
    const { spool, endpoint, takeUploadRequest } = this.options;
    await this.receive(waitMs, () => {
      this.isUploadRequested ||= takeUploadRequest?.() === true;
      return this.isUploadRequested || spool.completeBytes >= MAX_SEGMENT_BYTES;
    });
    // A gap is stored in the first round, and even a segment without transactions needs the format
    // description.
    if (this.lostGtids.size > 0)
      await this.receive(STALL_TIMEOUT_MS, () => spool.formatDescription !== undefined);
    const committed = await readPrimaryGtidSnapshot(endpoint);
    if (committed.uuid !== this.stream.serverUuid) throw new Error("another server has become the primary");
    if (!containsGtidSet(committed.gtids, this.archivedGtids))
      throw new Error("the primary no longer has all archived transactions");
    // The spool may hold transactions that were given the GTIDs of others.
    const unarchived = [this.archivedGtids, this.lostGtids].reduce(subtractGtidSet, committed.gtids);
    if (includesResetMarker(unarchived, committed.gtids))
      throw new Error("the primary's binary logs were reset");
    await this.catchUp(committed.gtids);
    const segment = await this.storeSegment(committed);
    if (this.lostGtids.size === 0 && containsGtidSet(this.archivedGtids, committed.gtids))
      await this.recordCaughtUp(committed);
    else if (segment) await this.writeCheckpoint(segment.lastCommit, this.archivedGtids);
    else await this.receive(UNCOMMITTED_POLL_MS, () => false);
  }

  close(): void {
    this.stream.close();
  }

  private async receive(ms: number, isEnough: () => boolean): Promise<void> {
    const { spool, signal } = this.options;
    const end = performance.now() + ms;
    for (let left = ms; left > 0 && !isEnough() && !signal.aborted; left = end - performance.now())
      await spool.append(await this.stream.read(Math.min(left, READ_POLL_MS)));
  }

  /** Receives until all committed transactions have arrived or a segment is full. */
  private async catchUp(committed: GtidSet): Promise<void> {
    const { spool } = this.options;
    const missing = subtractGtidSet(committed, unionGtidSets(this.archivedGtids, this.lostGtids));
    const all = countGtids(missing);
    let [received, scanned] = [0, 0];
    let lastProgress = { bytes: spool.bytes, at: performance.now() };
    for (;;) {
      for (; scanned < spool.transactions.length; scanned += 1)
        if (hasGtid(missing, spool.transactions[scanned]?.gtid ?? "")) received += 1;
      if (received >= all || spool.completeBytes >= MAX_SEGMENT_BYTES) return;
      await spool.append(await this.stream.read(READ_POLL_MS));
      const now = performance.now();
      if (spool.bytes !== lastProgress.bytes) lastProgress = { bytes: spool.bytes, at: now };
      if (now - lastProgress.at > STALL_TIMEOUT_MS)
        throw new Error(
          `timed out waiting for the primary to send ${formatCount(all - received, "committed transaction")} from its binary log`,
        );
    }
  }

  /** @returns undefined when there is nothing to store */
  private async storeSegment(committed: ServerGtidSnapshot): Promise<ArchiveSegment | undefined> {
    const { serverTime, uuid, version } = committed;
    const { segments, spool } = this.options;
    const available = selectSegmentTransactions(spool.transactions, committed.gtids);
    const description = available[0]?.formatDescription ?? spool.formatDescription;
    if (description === undefined || (available.length === 0 && this.lostGtids.size === 0)) return undefined;
    const { transactions, dataOptions } = splitAtOptionChange(
      available,
      await readServerDataOptions(this.options.endpoint),
      this.progress.lastSegment?.dataOptions,
    );
    const number = (this.progress.lastSegment?.number ?? 0) + 1;
    const [first, last] = [transactions[0], transactions.at(-1)];
    const firstCommit = first ? formatCommitTime(first.committedMicros) : serverTime;
    const head = encodeSegmentHeader(description, unionGtidSets(this.archivedGtids, this.lostGtids));
    const data = async function* (): AsyncGenerator<Buffer> {
      yield head;
      yield* spool.read(last?.endOffset ?? 0);
    };
    const metadata: BinlogSegmentMetadata = {
      ...this.describeLineage(),
      before: formatGtidSet(this.archivedGtids),
      gtids: formatGtidSet(collectTransactionGtids(transactions)),
      ...this.describeGaps({ until: firstCommit, number }),
      firstCommit,
      lastCommit: last ? formatCommitTime(last.committedMicros) : serverTime,
      serverUuid: uuid,
      version,
      dataOptions,
      ...(committed.isEncrypted && { isSourceEncrypted: true }),
    };
    const segment = await segments.add(number, { data: data(), metadata });
    if (segment === undefined)
      throw new Error(`another archiver for this cluster has already stored binary log segment ${number}`);
    await spool.drop(transactions.length);
    this.archivedGtids = getGtidsAfterSegment(segment);
    this.lostGtids = EMPTY_GTID_SET;
    this.fork = undefined;
    if (last) this.previousCommit = { gtid: last.gtid, committedAt: segment.lastCommit };
    this.progress = addSegmentToProgress(this.progress, segment);
    return segment;
  }

  private describeLineage(): Pick<BinlogSegmentMetadata, "timeline" | "previous"> {
    const { previousCommit } = this;
    const timeline = this.fork?.timeline ?? this.progress.lastSegment?.timeline;
    return { ...(timeline && { timeline }), ...(previousCommit && { previous: previousCommit }) };
  }

  private describeGaps(
    gapEnd: Pick<ArchiveGap, "until" | "number">,
  ): Pick<BinlogSegmentMetadata, "lost" | "gaps"> {
    const gaps = listGapsToRecord(this.progress);
    const after = getLastArchivedTime(this.progress);
    const gapTimes = { ...(after !== undefined && { after }), ...gapEnd };
    if (this.lostGtids.size > 0) {
      const lost = formatGtidSet(this.lostGtids);
      const { fork } = this;
      const forked = fork && {
        until: fork.timeline.startedAt,
        fork: { timeline: fork.timeline.id, cause: fork.cause },
      };
      return { lost, gaps: [...gaps, { gtids: lost, ...gapTimes, ...forked }] };
    }
    // A key change counts as a gap if no restore can decrypt the segments on both sides.
    if (this.hasOtherKey())
      return { gaps: [...gaps, { gtids: formatGtidSet(this.archivedGtids), ...gapTimes, isOtherKey: true }] };
    return gaps.length > 0 ? { gaps } : {};
  }

  private hasOtherKey(): boolean {
    const { lastSegment } = this.progress;
    return lastSegment !== undefined && !hasKeyFor(this.options.segments.keys, lastSegment);
  }

  /** A restore waits for the checkpoint, so it is stored even if nothing was committed. */
  private async recordCaughtUp({ serverTime, gtids }: ServerGtidSnapshot): Promise<void> {
    await this.writeCheckpoint(serverTime, gtids);
    if (this.isUploadRequested) await this.options.segments.checkpoints.flush();
    this.isUploadRequested = false;
  }

  private async writeCheckpoint(at: string, gtids: GtidSet): Promise<void> {
    const number = this.progress.lastSegment?.number ?? 0;
    const lastCheckpoint = { format: 1, at, gtids: formatGtidSet(gtids), number } as const;
    await this.options.segments.checkpoints.write(lastCheckpoint);
    this.progress = { ...this.progress, lastCheckpoint };
  }
}
