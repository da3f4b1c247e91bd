/**
 * An archive session uses one connection to the primary and lasts until something fails. It leaves no state
 * outside the store, so a failover, a full disk and a concurrent archiver are all handled by starting a new
 * session.
 */
import type { ArchivedPiece } from "../../api/wire/archive";
import type { ArchiveGap } from "../../api/wire/archiveState";
import type { CommitStamp } from "../../api/wire/timeline";
import {
  containsGtid,
  countGtid,
  EMPTY,
  formatGtidSet,
  hasGtid,
  subtractGtid,
  unionGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import { formatCount } from "../../lib/formatCount";
import { keyIdOf } from "../catalog/encryption";
import { knownAfter, type Beginning } from "./beginning";
import { pieceHead } from "./encode";
import type { PieceFacts, Pieces } from "./pieces";
import { Dump, readCommitted, type Committed, type Where } from "./source";
import { gtidsOf, pieceOf, timeOf, type Spool, type Transaction } from "./spool";
import { lastMoment, outlineOf, withPiece, type ArchiveProgress } from "./archiveProgress";

/** A segment ends with the transaction that crosses this size. */
export const PIECE_BYTES = 64 * 2 ** 20;
/** Bounds how long it takes to notice a shutdown. */
const LOOK_MS = 500;
/**
 * Committed transactions should arrive immediately. A large one does not time out while its bytes keep
 * arriving.
 */
const STUCK_MS = 60_000;
/** The poll interval while none of the spooled transactions is committed. */
const UNCOMMITTED_MS = 1_000;

export interface SessionOptions {
  readonly where: Where;
  readonly pieces: Pieces;
  readonly spool: Spool;
  readonly key?: Buffer;
  /** Aborts on shutdown, after which one final segment is stored. */
  readonly signal: AbortSignal;
}

type SessionStart = Pick<Beginning, "before" | "lost" | "previous" | "fork">;

export class Session {
  /** The archived transactions. */
  private before: GtidSet;
  /** The gap after `before`, until a segment has recorded it. */
  private lost: GtidSet;
  /** The last transaction before the next segment. */
  private previous: CommitStamp | undefined;
  /** Set until the first segment of a new timeline is stored. */
  private fork: Beginning["fork"];

  private constructor(
    private readonly options: SessionOptions,
    private readonly dump: Dump,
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
    options: SessionOptions,
    standing: ArchiveProgress,
    beginning: SessionStart & { readonly passed?: GtidSet },
  ): Promise<Session> {
    const { before, lost, passed = EMPTY } = beginning;
    const dump = await Dump.begin(options.where, [before, lost, passed].reduce(unionGtid));
    return new Session(options, dump, standing, beginning);
  }

  /**
   * Archives exactly these committed transactions from a member that has them.
   * @throws Error if the member does not send them
   */
  async take(committed: Committed): Promise<void> {
    while (!containsGtid(this.before, committed.gtids)) {
      await this.catchUp(committed.gtids);
      const piece = await this.store(pieceOf(this.options.spool.transactions, committed.gtids), committed);
      if (!piece)
        throw new Error(
          `the member at ${this.options.where.source.host} did not send the requested transactions from its binary logs`,
        );
    }
  }

  /**
   * Receives for `waitMs` or until a segment is full, then stores the segment. @throws Error if the session
   * cannot continue
   */
  async round(waitMs: number): Promise<void> {
    const { spool, where } = this.options;
    await this.gather(waitMs, () => spool.wholeBytes >= PIECE_BYTES);
    // A gap is stored in the first round, and even a segment without transactions needs the format
    // description.
    if (this.lost.size > 0) await this.gather(STUCK_MS, () => spool.description !== undefined);
    const committed = await readCommitted(where);
    if (committed.uuid !== this.dump.uuid) throw new Error("another server has become the primary");
    if (!containsGtid(committed.gtids, this.before))
      throw new Error("the primary no longer has all archived transactions");
    await this.catchUp(committed.gtids);
    const piece = await this.store(pieceOf(spool.transactions, committed.gtids), committed);
    if (this.lost.size === 0 && containsGtid(this.before, committed.gtids))
      await this.reach(committed.at, committed.gtids);
    else if (piece) await this.reach(piece.lastCommit, this.before);
    else await this.gather(UNCOMMITTED_MS, () => false);
  }

  close(): void {
    this.dump.close();
  }

  private async gather(ms: number, isEnough: () => boolean): Promise<void> {
    const { spool, signal } = this.options;
    const end = performance.now() + ms;
    for (let left = ms; left > 0 && !isEnough() && !signal.aborted; left = end - performance.now())
      await spool.append(await this.dump.read(Math.min(left, LOOK_MS)));
  }

  /** Receives until all committed transactions have arrived or a segment is full. */
  private async catchUp(committed: GtidSet): Promise<void> {
    const { spool } = this.options;
    const missing = subtractGtid(committed, unionGtid(this.before, this.lost));
    const all = countGtid(missing);
    let [came, looked] = [0, 0];
    let moved = { bytes: spool.bytes, at: performance.now() };
    for (;;) {
      for (; looked < spool.transactions.length; looked += 1)
        if (hasGtid(missing, spool.transactions[looked]?.gtid ?? "")) came += 1;
      if (came >= all || spool.wholeBytes >= PIECE_BYTES) return;
      await spool.append(await this.dump.read(LOOK_MS));
      const now = performance.now();
      if (spool.bytes !== moved.bytes) moved = { bytes: spool.bytes, at: now };
      if (now - moved.at > STUCK_MS)
        throw new Error(
          `timed out waiting for the primary to send ${formatCount(all - came, "committed transaction")} from its binary log`,
        );
    }
  }

  /** @returns undefined when there is nothing to store */
  private async store(
    transactions: readonly Transaction[],
    { at, uuid, version }: Committed,
  ): Promise<ArchivedPiece | undefined> {
    const { pieces, spool } = this.options;
    const description = transactions[0]?.description ?? spool.description;
    if (description === undefined || (transactions.length === 0 && this.lost.size === 0)) return undefined;
    const number = (this.standing.last?.number ?? 0) + 1;
    const [first, last] = [transactions[0], transactions.at(-1)];
    const firstCommit = first ? timeOf(first.committed) : at;
    const head = pieceHead(description, unionGtid(this.before, this.lost));
    const data = async function* (): AsyncGenerator<Buffer> {
      yield head;
      yield* spool.read(last?.end ?? 0);
    };
    const facts: PieceFacts = {
      ...this.lineage(),
      before: formatGtidSet(this.before),
      gtids: formatGtidSet(gtidsOf(transactions)),
      ...this.holes({ until: firstCommit, number }),
      firstCommit,
      lastCommit: last ? timeOf(last.committed) : at,
      serverUuid: uuid,
      version,
    };
    const piece = await pieces.add(number, { data: data(), facts });
    if (piece === undefined)
      throw new Error(`another archiver for this cluster has already stored binary log segment ${number}`);
    await spool.drop(transactions.length);
    this.before = knownAfter(piece);
    this.lost = EMPTY;
    this.fork = undefined;
    if (last) this.previous = { gtid: last.gtid, committedAt: piece.lastCommit };
    this.standing = withPiece(this.standing, piece);
    return piece;
  }

  private lineage(): Pick<PieceFacts, "timeline" | "previous"> {
    const { previous } = this;
    const timeline = this.fork?.timeline ?? this.standing.last?.timeline;
    return { ...(timeline && { timeline }), ...(previous && { previous }) };
  }

  private holes(behind: Pick<ArchiveGap, "until" | "number">): Pick<PieceFacts, "lost" | "gaps"> {
    const { gaps } = outlineOf(this.standing);
    const after = lastMoment(this.standing);
    const about = { ...(after !== undefined && { after }), ...behind };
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
    return last !== undefined && last.encrypted?.keyId !== (key && keyIdOf(key));
  }

  private async reach(at: string, gtids: GtidSet): Promise<void> {
    const number = this.standing.last?.number ?? 0;
    const reached = { format: 1, at, gtids: formatGtidSet(gtids), number } as const;
    await this.options.pieces.marks.write(reached);
    this.standing = { ...this.standing, reached };
  }
}
