/**
 * Runs on the leader of a source or replica cluster. It replicates from the other cluster or accepts writes,
 * according to the rows of `porpoise.site`, and executes the controller's commands during a promotion.
 *
 * Every statement that could make mysqld writable runs in one session, which fencing and switchovers kill
 * before they make mysqld read-only (I5).
 */
import { errorText } from "../../api/kinds/errorText";
import { countGtid, parseGtidSet, subtractGtid } from "../../api/mysql/gtid";
import type { Deposed, SiteAnswer, SiteRequest, SiteStatus } from "../../api/wire/site";
import type { Epoch } from "../topology/member";
import { closeGate } from "../mysqld/gate";
import { clean, type Server } from "../mysqld/server";
import { errorNumber, type Session } from "../mysqld/session";
import { awaitExecuted } from "./awaitExecuted";
import { FarSite } from "./far";
import { refuseWrites } from "../mysqld/sql";
import { oneAtATime } from "../oneAtATime";
import { Follower } from "./follower";
import { noteEmpty } from "./note";
import { askOutside, CutOver } from "./outside";
import { isOver, isReplica, onRows, phaseOf, whyNot, type Phase } from "./phase";
import { Return } from "./return";
import { isOneOfTwo, isToBegin, readDeposed, readSiteRows } from "./rows";
import { noteWriter, READ_GTIDS, SITE_SESSION, SITE_TABLE } from "./sql";
import { statusOf } from "./status";
import {
  deposedBy,
  highestEpoch,
  lastBy,
  lastOf,
  newerOf,
  rowThatGives,
  rowThatTakes,
  type SiteRow,
} from "./writer";

const LOOK_MS = 1_000;
const LIMIT_MS = 10_000;
/** The timeout for one step of a command. It is short because clients are waiting to write. */
const STEP_MS = 2_000;
const ASKING_MS = 50;
const DUPLICATE = 1062;

export interface SiteEvents {
  /** Returns the term in which this member is the active leader, if it is. */
  openTerm(): Epoch | undefined;
  /** Called when clients gain or lose the ability to write. */
  changed(writes: boolean): void;
  /** Lets the topology prepare before the cluster starts or stops accepting writes. */
  prepare(session: Session, writes: boolean): Promise<void>;
}

export class Refused extends Error {}

export class SiteKeeper {
  /** Undefined if this member is not the leader, or its cluster is neither a source nor a replica cluster. */
  phase: Phase | undefined;
  private rows: readonly SiteRow[] = [];
  private follower: Follower;
  private term: Epoch | undefined;
  private problem: string | undefined;
  /** The row that makes the other cluster the writer. */
  private given: SiteRow | undefined;
  /** Set once this leader has blocked writes for a failback. */
  private returning: Return | undefined;
  private cutOver: CutOver | undefined;
  private far: FarSite;
  /** Serialises work, so that each task sees the phase that the previous one left. */
  private readonly inTurn = oneAtATime();
  private looking = false;

  constructor(
    private readonly server: Server,
    private readonly events: SiteEvents,
  ) {
    this.follower = new Follower(server);
    this.far = new FarSite(server);
    setInterval(() => this.tick(), LOOK_MS).unref();
  }

  /** True if the cluster's role prevents clients from writing. */
  get isClosed(): boolean {
    return this.phase !== undefined && this.phase.is !== "writes";
  }

  get status(): SiteStatus | undefined {
    const { phase, rows, server } = this;
    const { channel, heard, archive } = this.follower;
    if (phase === undefined || this.events.openTerm() !== this.term) return undefined;
    const problem = this.returning?.obstacle ?? this.problem;
    const far = server.followedSite?.isFar === true ? this.far.seen : undefined;
    const clock = { now: performance.now(), wall: Date.now() };
    return statusOf({ phase, rows, channel, heard, problem, archive, far }, server, clock);
  }

  /** Records that the other cluster was promoted by force, and blocks writes immediately. */
  hear(word: Deposed | undefined): void {
    const { deposed } = this.server;
    this.server.deposed = newerOf(deposed, word);
    if (this.server.deposed !== deposed) this.tick();
  }

  private byRows(): Phase {
    return phaseOf(this.rows, this.server.clusterIds, this.server);
  }

  /**
   * Called when this member has become the active leader. verbs/open.ts has already decided whether clients
   * may write.
   */
  opened(): void {
    const { siteRows: rows } = this.server;
    this.forget();
    this.term = this.events.openTerm();
    if (!isOneOfTwo(this.server)) return;
    this.rows = rows;
    this.phase = isToBegin(this.server, rows) ? { is: "follows" } : this.byRows();
    this.tick();
  }

  /** Called when this member is no longer the leader. The caller must have killed the site session. */
  forget(): void {
    this.cutOver?.want(0);
    this.phase = this.term = this.problem = this.returning = this.cutOver = undefined;
    this.follower = new Follower(this.server);
    this.far = new FarSite(this.server);
    this.rows = [];
  }

  /** @throws SiteCommandRejectedError, or another error if mysqld does not respond. */
  async obey(request: SiteRequest): Promise<SiteAnswer> {
    if (this.events.openTerm() === undefined) throw new Refused("this member is not the primary");
    if (request.do === "await") return this.awaitAll(request);
    if (request.do === "return") return this.comeBack(request);
    if (request.do === "ask") return this.ofOutside(request.check);
    if (request.do === "cutOver") return this.wantCutOver(request.forMs);
    if (request.do === "far") return this.far.await(request.gtids, request.forMs);
    return this.inTurn(async () => {
      this.phase ??= this.byRows();
      if (request.do === "want") return this.want(request.forMs);
      if (request.do === "take") return this.answer(await this.take(request.epoch));
      if (request.do === "reopen" && request.confirmedEpoch !== undefined)
        return this.confirm(request.confirmedEpoch);
      if (request.do === "note") return this.answer(await this.note(request.gtids, request.forMs));
      const reason = whyNot(this.phase, request.do);
      if (reason !== undefined) throw new Refused(reason);
      if (request.do === "close") await this.close(request.forMs);
      else if (request.do === "reopen") await this.open();
      else await this.give(request);
      return this.answer();
    });
  }

  private async answer(missing = 0): Promise<SiteAnswer> {
    const { status } = this;
    if (status === undefined)
      throw new Refused("this member is not the primary of a source or replica cluster");
    // Avoid the site session, which a failback may occupy for minutes.
    const { executed, purged } = await this.server.session("siteWait").row(READ_GTIDS, STEP_MS);
    const { gtids: base } = lastBy("taken", this.rows, this.server.clusterIds) ?? {};
    const clusterUuids = this.server.options.clusterUuids?.();
    return { status, gtids: clean(executed), purged: clean(purged), base, missing, clusterUuids };
  }

  private get session(): Session {
    return this.server.session(SITE_SESSION);
  }

  private tick(): void {
    const term = this.events.openTerm();
    if (term === undefined || term !== this.term) return;
    // A source has a phase as soon as the controller has read its GTIDs, but no table to poll.
    if ((!this.isClosed && !isOneOfTwo(this.server)) || this.looking) return;
    this.looking = true;
    void this.inTurn(() => this.look())
      .then(
        () => (this.problem = undefined),
        (error: unknown) => {
          if (this.term === term) this.problem = errorText(error);
        },
      )
      .finally(() => {
        this.looking = false;
        // Poll quickly: nothing signals the arrival of the row that promotes this cluster, and clients are
        // waiting to write.
        if (this.phase?.is === "follows" && performance.now() < this.far.asksUntil)
          setTimeout(() => this.tick(), ASKING_MS).unref();
      });
  }

  /** Reads `porpoise.site` and acts on the role that it assigns to this cluster. */
  private async look(): Promise<void> {
    const { server, events } = this;
    if (this.phase && isReplica(this.phase)) await readDeposed(server);
    if (events.openTerm() === undefined) return;
    this.rows = await readSiteRows(this.session, LIMIT_MS);
    // A leader without a phase opened as a cluster on its own, so clients can write.
    const before = this.phase ?? { is: "writes" };
    // A new replica cluster has no row yet that records its role.
    const phase = isToBegin(server, this.rows)
      ? before
      : onRows(before, this.rows, server.clusterIds, server);
    if (phase.is !== "returns") this.returning = undefined;
    const isNamed = isReplica(before) && phase.is === "writes";
    if (isNamed || isOver(phase, performance.now())) return this.open();
    // The phase changes afterwards, so that a failure to close is retried.
    if (phase.is === "follows" && ["writes", "closed"].includes(before.is)) await this.shut();
    this.phase = phase;
    await this.actAs(phase);
    if (server.followedSite?.isFar === true) await this.far.letRead(this.session);
  }

  private async actAs({ is: phase }: Phase): Promise<void> {
    const { server, rows } = this;
    if (phase === "gives") return this.giveAgain();
    if (phase === "returns") return this.goBack();
    if (phase === "writes" && server.followedSite?.isFar === true)
      this.far.watch(lastOf(rows, server.clusterIds)?.epoch ?? 0, (word) => this.hear(word));
    if (phase !== "follows") return;
    if (isToBegin(server, rows)) await this.begin();
    const last = lastOf(this.rows, server.clusterIds);
    if (last !== undefined) await this.follower.keep(last.how === undefined ? last.gtids : undefined);
  }

  private async confirm(epoch: number): Promise<SiteAnswer> {
    await this.look();
    const { status } = this;
    if (status?.phase === "unconfirmed" && status.epoch === epoch) await this.open();
    return this.answer();
  }

  private async want(forMs: number): Promise<SiteAnswer> {
    if (this.phase?.is === "follows") await this.far.ask(this.session, highestEpoch(this.rows), forMs);
    return this.answer();
  }

  /** Replication resumes only after every transaction that exists only here has been rolled back. */
  private async goBack(): Promise<void> {
    const { server, session, term } = this;
    const word = deposedBy(this.rows, server.clusterIds, server.deposed);
    if (word === undefined) return;
    if (this.returning?.word.epoch !== word.epoch) {
      await this.shut();
      await this.follower.leave();
      if (this.term !== term) return;
      this.returning = new Return(server, word);
      server.options.log("the other cluster was promoted by force; this cluster is now read-only", {
        ...word,
      });
    }
    const isClean = await this.returning.goOn(session, this.rows);
    if (isClean && this.events.openTerm() === term) await this.follower.keep();
  }

  private async comeBack(request: Extract<SiteRequest, { do: "return" }>): Promise<SiteAnswer> {
    const { returning } = this;
    returning?.tell(request);
    this.tick();
    const needsCopy = returning?.obstacle !== undefined;
    return { ...(await this.answer()), toNote: returning?.toNote, needsCopy };
  }

  /** Returns the number of received transactions that must be applied first, or 0 once promoted. */
  private async take(epoch: number): Promise<number> {
    const { server, session } = this;
    const { clusterIds: ids, deposed: told } = server;
    await this.look();
    const phase = this.phase?.is;
    if (phase === "closed" || phase === "gives")
      throw new Refused("the cluster is switching over to the other cluster");
    const row = rowThatTakes(this.rows, ids, { epoch, told });
    if (typeof row === "string") throw new Refused(row);
    if (lastBy("taken", this.rows, ids)?.epoch === epoch) return 0;
    const { backlog = 0 } = this.follower.channel ?? {};
    if (backlog > 0) return backlog;
    await this.follower.leave();
    // Only on a replica cluster are the GTIDs that the other cluster is missing known to change no data.
    const gtids = phase === "follows" ? clean((await session.row(READ_GTIDS, STEP_MS))["executed"]) : "";
    await session.batch([SITE_TABLE, noteWriter({ ...row, gtids })], LIMIT_MS);
    server.hasSiteTable = true;
    await this.look();
    return 0;
  }

  private async ofOutside(check: boolean): Promise<SiteAnswer> {
    const outside = await askOutside(this.server, { check });
    return { ...(await this.answer(await this.lacks(outside.gtids))), outside };
  }

  private async lacks(gtids: string): Promise<number> {
    return countGtid(subtractGtid(parseGtidSet(gtids), parseGtidSet((await this.answer()).gtids)));
  }

  /**
   * Waits for queued work, so that the response to a cancellation (0) shows conclusively whether the cutover
   * happened.
   */
  private async wantCutOver(forMs: number): Promise<SiteAnswer> {
    const take = async (isWanted: () => boolean): Promise<void> => {
      if (isWanted() && this.phase?.is === "follows") await this.take((this.status?.epoch ?? 0) + 1);
      if (this.phase?.is !== "follows") this.cutOver?.want(0);
    };
    this.cutOver ??= new CutOver(this.server, {
      lacks: (gtids) => this.lacks(gtids),
      take: (isWanted) => this.inTurn(() => take(isWanted)),
      failed: (error) =>
        this.server.options.log("cutover attempt failed; retrying", { error: errorText(error) }),
    });
    this.cutOver.want(forMs);
    await this.inTurn(() => this.look());
    return forMs > 0 && this.phase?.is === "follows" ? this.ofOutside(false) : this.answer();
  }

  private async note(gtids: string, forMs: number): Promise<number> {
    if (this.phase?.is !== "writes")
      throw new Refused("the cluster cannot skip transactions because it is not writable");
    return noteEmpty(this.session, parseGtidSet(gtids), forMs);
  }

  /**
   * Records that a new cluster is a replica. From then on, only a row that names it as the writer makes it
   * writable.
   */
  private async begin(): Promise<void> {
    const [former = ""] = this.server.clusterIds;
    const { clusterId: writer } = this.server.followedSite ?? {};
    if (writer === undefined) return;
    await this.session.batch([SITE_TABLE, noteWriter({ epoch: 0, writer, former })], LIMIT_MS);
    this.rows = await readSiteRows(this.session, LIMIT_MS);
  }

  private async close(forMs: number): Promise<void> {
    const { server, session } = this;
    // Create the table before clients have to wait, since the switchover row will need it.
    await session.query(SITE_TABLE, STEP_MS);
    server.hasSiteTable = true;
    this.phase = { is: "closed", until: performance.now() + forMs };
    await this.shut();
    setTimeout(() => this.tick(), forMs + 1).unref();
  }

  /** Disconnects all clients, as a local switchover does, so that no transaction can delay read_only. */
  private async shut(): Promise<void> {
    this.events.changed(false);
    await this.events.prepare(this.session, false);
    await closeGate(this.server, SITE_SESSION, STEP_MS);
    this.assertLeads();
    await this.session.batch(
      ["SET SESSION lock_wait_timeout=1", "SET GLOBAL read_only=ON", "SET GLOBAL offline_mode=OFF"],
      STEP_MS,
    );
  }

  /** Call this before any statement that admits clients or writes (I5). */
  private assertLeads(): void {
    const term = this.events.openTerm();
    if (term === undefined || term !== this.term) throw new Error("this member is no longer the primary");
  }

  private async open(): Promise<void> {
    const { server, session, events } = this;
    await this.follower.leave();
    await events.prepare(session, true);
    this.assertLeads();
    // A `blockWrites` that failed partway has left offline_mode on.
    await session.batch([refuseWrites(server.isReadOnly), "SET GLOBAL offline_mode=OFF"], LIMIT_MS);
    this.phase = { is: "writes" };
    server.options.log("this cluster is now the writable cluster", {});
    events.changed(true);
  }

  private async give({ to, own: gtids }: Extract<SiteRequest, { do: "give" }>): Promise<void> {
    const { server, session } = this;
    const [own = ""] = server.clusterIds;
    const closed = this.phase;
    this.rows = await readSiteRows(session, LIMIT_MS);
    this.given = { ...rowThatGives(this.rows, own, to), ...(gtids !== undefined && { gtids }) };
    this.phase = { is: "gives" };
    try {
      await session.query(noteWriter(this.given), STEP_MS);
    } catch (error) {
      // Only an error from mysqld proves that the row was rejected. Otherwise it may still commit.
      if (errorNumber(error) !== undefined) this.phase = closed;
      throw error;
    }
    await this.look();
  }

  /**
   * An earlier attempt may have timed out or be awaiting an acknowledgement. The primary key prevents a
   * duplicate.
   */
  private async giveAgain(): Promise<void> {
    if (this.given === undefined) return;
    try {
      await this.session.query(noteWriter(this.given), LIMIT_MS);
    } catch (error) {
      if (errorNumber(error) !== DUPLICATE) throw error;
    }
  }

  private async awaitAll(request: Extract<SiteRequest, { do: "await" }>): Promise<SiteAnswer> {
    const missing = await awaitExecuted(this.server.session("siteWait"), request);
    if (missing === 0) await this.inTurn(() => this.look());
    return this.answer(missing);
  }
}
