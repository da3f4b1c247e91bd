/**
 * Runs on the leader of a source or replica cluster. It replicates from the other cluster or accepts writes,
 * according to the rows of `porpoise.site`, and executes the controller's commands during a promotion.
 *
 * Every statement that could make mysqld writable runs in one session, which fencing and switchovers kill
 * before they make mysqld read-only (I5).
 */
import { getErrorMessage } from "../../utils/errorMessage";
import { countGtids, parseGtidSet, subtractGtidSet } from "../../api/mysql/gtid";
import { EXTERNAL_SERVER_ID } from "../../api/wire/externalServer";
import {
  WRITER_CHANGE,
  SITE_PHASE,
  WRITER_ACTION,
  type DemotionNotice,
  type TransactionSkipRequest,
  type WriterRoleResponse,
  type WriterRoleRequest,
  type SiteReplicationStatus,
} from "../../api/wire/site";
import type { LeadershipEpoch } from "../topology/member";
import { closeMysqldToClients } from "../mysqld/clients/gate";
import { stripGtidWhitespace, type MysqldServer } from "../mysqld/server";
import { getMysqlErrorNumber, type MysqlSession } from "../mysqld/connections/session";
import { waitForExecutedGtids } from "./awaitExecuted";
import { BlockingSessionMonitor } from "./blockingSessions";
import { RemoteClusterMonitor } from "./remoteCluster";
import { buildSetReadOnlySql } from "../mysqld/sql";
import { createSerialQueue } from "../runtime/serialQueue";
import { SiteChannelManager } from "./channelManager";
import { injectEmptyTransactions } from "./skipTransactions";
import { queryExternalSource, MigrationCutover } from "./cutover";
import {
  isWritingOrPaused,
  hasWritePauseExpired,
  isReplicaClusterPhase,
  advanceSitePhase,
  deriveSitePhase,
  findSiteCommandBlocker,
  type SiteRolePhase,
} from "./phase";
import { grantNewDatabasesToOwner } from "./ownerGrants";
import { FailedTransactionSkipper } from "./failedTransaction";
import { SiteFailback } from "./failback";
import { isSourceOrReplicaCluster, isNewReplicaCluster, loadSiteDemotion, readSiteWriterRows } from "./rows";
import { buildInsertSiteRowSql, SELECT_GTID_SETS_SQL, SITE_SESSION_NAME, CREATE_SITE_TABLE_SQL } from "./sql";
import { buildSiteStatus } from "./status";
import {
  findPendingSiteDemotion,
  getHighestSiteEpoch,
  findLatestSiteRowByKind,
  pickLatestDemotion,
  buildSiteSwitchoverRow,
  buildForcedPromotionRow,
  type WriterHistoryRow,
} from "./writer";
import { findLatestSiteRow } from "../mysqld/siteRows";

const POLL_INTERVAL_MS = 1_000;
const QUERY_TIMEOUT_MS = 10_000;
/** The timeout for one step of a command. It is short because clients are waiting to write. */
const STEP_TIMEOUT_MS = 2_000;
const PROMOTION_POLL_INTERVAL_MS = 50;
const ER_DUP_ENTRY = 1062;

export interface SiteRoleHooks {
  /** Returns the term in which this member is the active leader, if it is. */
  openTerm(): LeadershipEpoch | undefined;
  onWritableChange(writes: boolean): void;
  /** Lets the topology prepare before the cluster starts or stops accepting writes. */
  beforeWritableChange(session: MysqlSession, writes: boolean): Promise<void>;
}

export class SiteCommandRejectedError extends Error {}

export class SiteRoleManager {
  /** Undefined if this member is not the leader, or its cluster is neither a source nor a replica cluster. */
  phase: SiteRolePhase | undefined;
  private rows: readonly WriterHistoryRow[] = [];
  private channelManager: SiteChannelManager;
  private term: LeadershipEpoch | undefined;
  private problem: string | undefined;
  /** The row that makes the other cluster the writer. */
  private switchoverRow: WriterHistoryRow | undefined;
  /** Set once this leader has blocked writes for a failback. */
  private failback: SiteFailback | undefined;
  private cutover: MigrationCutover | undefined;
  /** The consent of the latest cutover request. */
  private acceptSourceWrites = false;
  private skipper: FailedTransactionSkipper | undefined;
  private remoteCluster: RemoteClusterMonitor;
  private blockingSessions: BlockingSessionMonitor;
  /** Serialises work, so that each task sees the phase that the previous one left. */
  private readonly enqueue = createSerialQueue();
  private isPolling = false;

  constructor(
    private readonly server: MysqldServer,
    private readonly hooks: SiteRoleHooks,
  ) {
    this.channelManager = new SiteChannelManager(server);
    this.remoteCluster = new RemoteClusterMonitor(server);
    this.blockingSessions = this.createBlockingSessionMonitor();
    setInterval(() => this.tick(), POLL_INTERVAL_MS).unref();
  }

  private createBlockingSessionMonitor(): BlockingSessionMonitor {
    const monitor: BlockingSessionMonitor = new BlockingSessionMonitor(
      this.server,
      () =>
        this.blockingSessions === monitor &&
        this.hooks.openTerm() === this.term &&
        this.phase !== undefined &&
        isReplicaClusterPhase(this.phase),
    );
    return monitor;
  }

  get blocksWrites(): boolean {
    return this.phase !== undefined && this.phase.kind !== SITE_PHASE.writer;
  }

  get status(): SiteReplicationStatus | undefined {
    const { phase, rows, server } = this;
    const { channel, commitTimes, archive, sourceVersion } = this.channelManager;
    if (phase === undefined || this.hooks.openTerm() !== this.term) return undefined;
    const problem = this.failback?.blocker ?? this.problem;
    const remoteStatus = server.sourceCluster?.isFar === true ? this.remoteCluster.remoteStatus : undefined;
    const clock = { now: performance.now(), wallClockMs: Date.now() };
    const { blocker, hasClosedMysqld: rejectsClients } = this.blockingSessions;
    const input = {
      phase,
      rows,
      channel,
      commitTimes,
      problem,
      archive,
      sourceVersion,
      remoteStatus,
      blocker,
      rejectsClients,
    };
    return buildSiteStatus(input, server, clock);
  }

  /** Records that the other cluster was promoted by force, and blocks writes immediately. */
  recordDemotion(demotion: DemotionNotice | undefined): void {
    const { demotionNotice } = this.server;
    this.server.demotionNotice = pickLatestDemotion(demotionNotice, demotion);
    if (this.server.demotionNotice !== demotionNotice) this.tick();
  }

  private derivePhase(): SiteRolePhase {
    return deriveSitePhase(this.rows, this.server.clusterIds, this.server);
  }

  /** actions/open.ts has already decided whether clients may write. */
  onBecamePrimary(): void {
    const { siteRows: rows } = this.server;
    this.reset();
    this.term = this.hooks.openTerm();
    if (!isSourceOrReplicaCluster(this.server)) return;
    this.rows = rows;
    this.phase = isNewReplicaCluster(this.server, rows) ? { kind: SITE_PHASE.replica } : this.derivePhase();
    this.tick();
  }

  /** Called when this member is no longer the leader. The caller must have killed the site session. */
  reset(): void {
    this.cutover?.requestFor(0);
    this.phase = this.term = this.problem = this.failback = this.cutover = this.skipper = undefined;
    this.channelManager = new SiteChannelManager(this.server);
    this.remoteCluster = new RemoteClusterMonitor(this.server);
    this.blockingSessions = this.createBlockingSessionMonitor();
    this.rows = [];
  }

  /** @throws SiteCommandRejectedError, or another error if mysqld does not respond. */
  async handleCommand(request: WriterRoleRequest): Promise<WriterRoleResponse> {
    if (this.hooks.openTerm() === undefined)
      throw new SiteCommandRejectedError("this member is not the primary");
    if (request.do === WRITER_ACTION.awaitGtids) return this.waitForGtids(request);
    if (request.do === WRITER_ACTION.rejoin) return this.handleFailbackCommand(request);
    if (request.do === WRITER_ACTION.queryExternal)
      return this.reportExternalSource({ check: request.check });
    if (request.do === WRITER_ACTION.cutOver) return this.requestCutover(request);
    if (request.do === "skip") return this.skipFailedTransaction(request);
    if (request.do === WRITER_ACTION.awaitRemote)
      return this.remoteCluster.waitForGtids(request.gtids, request.forMs);
    if (request.do === WRITER_ACTION.forcePromotion) this.blockingSessions.startDisconnecting();
    return this.enqueue(async () => {
      this.phase ??= this.derivePhase();
      if (request.do === WRITER_ACTION.requestWriterRole) return this.requestPromotion(request.forMs);
      if (request.do === WRITER_ACTION.forcePromotion)
        return this.buildResponse(await this.forcePromotion(request.epoch));
      if (request.do === WRITER_ACTION.resumeWrites && request.confirmedEpoch !== undefined)
        return this.confirm(request.confirmedEpoch);
      if (request.do === WRITER_ACTION.markExecuted)
        return this.buildResponse(await this.skipGtids(request.gtids, request.forMs));
      const reason = findSiteCommandBlocker(this.phase, request.do);
      if (reason !== undefined) throw new SiteCommandRejectedError(reason);
      if (request.do === WRITER_ACTION.pauseWrites) await this.pauseWrites(request.forMs);
      else if (request.do === WRITER_ACTION.resumeWrites) await this.allowWrites();
      else await this.transferWriterRole(request);
      return this.buildResponse();
    });
  }

  private async buildResponse(missing = 0): Promise<WriterRoleResponse> {
    const { status } = this;
    if (status === undefined)
      throw new SiteCommandRejectedError("this member is not the primary of a source or replica cluster");
    // Avoid the site session, which a failback may occupy for minutes.
    const { executed, purged } = await this.server
      .session("siteWait")
      .row(SELECT_GTID_SETS_SQL, STEP_TIMEOUT_MS);
    const { gtids: base } =
      findLatestSiteRowByKind(WRITER_CHANGE.forcedPromotion, this.rows, this.server.clusterIds) ?? {};
    const clusterUuids = this.server.options.clusterUuids?.();
    return {
      status,
      gtids: stripGtidWhitespace(executed),
      purged: stripGtidWhitespace(purged),
      base,
      missing,
      clusterUuids,
    };
  }

  private get session(): MysqlSession {
    return this.server.session(SITE_SESSION_NAME);
  }

  private tick(): void {
    const term = this.hooks.openTerm();
    if (term === undefined || term !== this.term) return;
    this.blockingSessions.poll();
    // A source has a phase as soon as the controller has read its GTIDs, but no table to poll.
    if ((!this.blocksWrites && !isSourceOrReplicaCluster(this.server)) || this.isPolling) return;
    this.isPolling = true;
    void this.enqueue(() => this.reconcile())
      .then(
        () => (this.problem = undefined),
        (error: unknown) => {
          if (this.term === term) this.problem = getErrorMessage(error);
        },
      )
      .finally(() => {
        this.isPolling = false;
        // Poll quickly: nothing signals the arrival of the row that promotes this cluster, and clients are
        // waiting to write.
        const isRequested = performance.now() < this.remoteCluster.promotionRequestedUntil;
        if (this.phase?.kind === SITE_PHASE.replica && isRequested)
          setTimeout(() => this.tick(), PROMOTION_POLL_INTERVAL_MS).unref();
      });
  }

  /** Reads `porpoise.site` and acts on the role that it assigns to this cluster. */
  private async reconcile(): Promise<void> {
    const { server, hooks } = this;
    if (this.phase && isReplicaClusterPhase(this.phase)) await loadSiteDemotion(server);
    if (hooks.openTerm() === undefined) return;
    await this.readmitReaders();
    this.rows = await readSiteWriterRows(this.session, QUERY_TIMEOUT_MS);
    // A leader without a phase opened as a cluster on its own, so clients can write.
    const before = this.phase ?? { kind: SITE_PHASE.writer };
    // A new replica cluster has no row yet that records its role.
    const phase = isNewReplicaCluster(server, this.rows)
      ? before
      : advanceSitePhase(before, this.rows, server.clusterIds, server);
    if (phase.kind !== SITE_PHASE.rejoining) this.failback = undefined;
    const isNamed = isReplicaClusterPhase(before) && phase.kind === SITE_PHASE.writer;
    if (isNamed) return this.acceptWriterRole();
    if (hasWritePauseExpired(phase, performance.now())) return this.allowWrites();
    // The phase changes afterwards, so that a failure to close is retried.
    if (phase.kind === SITE_PHASE.replica && isWritingOrPaused(before)) await this.blockWrites();
    this.phase = phase;
    await this.runPhase(phase);
    await this.admitRemoteLink(phase);
  }

  private async acceptWriterRole(): Promise<void> {
    const latest = findLatestSiteRow(this.rows, this.server.clusterIds);
    // A switchover's row follows every transaction of the source, and may arrive between two polls of the channel.
    if (latest && latest.how === undefined) await this.channelManager.markAccountsAsCurrent();
    await this.allowWrites();
  }

  private async admitRemoteLink({ kind }: SiteRolePhase): Promise<void> {
    if (this.server.sourceCluster?.isFar !== true) return;
    await this.remoteCluster.grantReadAccess(this.session);
    if (kind === SITE_PHASE.replica) await this.remoteCluster.ensureLinkAccount();
  }

  /** Reopens mysqld after a promotion that disconnected the readers and was then abandoned. */
  private async readmitReaders(): Promise<void> {
    const { blockingSessions } = this;
    if (!blockingSessions.hasClosedMysqld || blockingSessions.isDisconnecting) return;
    await this.admitClients([]);
  }

  private async admitClients(firstStatements: readonly string[]): Promise<void> {
    await this.blockingSessions.reopenWith(async () => {
      this.assertLeader();
      await this.session.batch([...firstStatements, "SET GLOBAL offline_mode=OFF"], QUERY_TIMEOUT_MS);
    });
  }

  private async runPhase({ kind: phase }: SiteRolePhase): Promise<void> {
    const { server, rows } = this;
    if (phase === SITE_PHASE.transferring) return this.retryTransfer();
    if (phase === SITE_PHASE.rejoining) return this.advanceFailback();
    if (phase === SITE_PHASE.writer && server.sourceCluster?.isFar === true)
      this.remoteCluster.watch(findLatestSiteRow(rows, server.clusterIds)?.epoch ?? 0, (demotion) =>
        this.recordDemotion(demotion),
      );
    if (phase !== SITE_PHASE.replica) return;
    if (isNewReplicaCluster(server, rows)) await this.recordInitialRole();
    const last = findLatestSiteRow(this.rows, server.clusterIds);
    if (last !== undefined)
      await this.channelManager.reconcile(last.how === undefined ? last.gtids : undefined);
  }

  private async confirm(epoch: number): Promise<WriterRoleResponse> {
    await this.reconcile();
    const { status } = this;
    if (status?.phase === SITE_PHASE.unconfirmed && status.epoch === epoch) await this.allowWrites();
    return this.buildResponse();
  }

  private async requestPromotion(forMs: number): Promise<WriterRoleResponse> {
    if (this.phase?.kind === SITE_PHASE.replica)
      await this.remoteCluster.requestPromotion(this.session, getHighestSiteEpoch(this.rows), forMs);
    return this.buildResponse();
  }

  /** Replication resumes only after every transaction that exists only here has been rolled back. */
  private async advanceFailback(): Promise<void> {
    const { server, session, term } = this;
    const demotion = findPendingSiteDemotion(this.rows, server.clusterIds, server.demotionNotice);
    if (demotion === undefined) return;
    if (this.failback?.demotionNotice.epoch !== demotion.epoch) {
      await this.blockWrites();
      await this.channelManager.removeChannel();
      if (this.term !== term) return;
      this.failback = new SiteFailback(server, demotion);
      server.options.log("the other cluster was promoted by force; this cluster is now read-only", {
        ...demotion,
      });
    }
    const isClean = await this.failback.advance(session, this.rows);
    if (isClean && this.hooks.openTerm() === term) await this.channelManager.reconcile();
  }

  private async handleFailbackCommand(
    request: Extract<WriterRoleRequest, { do: typeof WRITER_ACTION.rejoin }>,
  ): Promise<WriterRoleResponse> {
    const { failback } = this;
    failback?.setWriterState(request);
    this.tick();
    const needsCopy = failback?.blocker !== undefined;
    return { ...(await this.buildResponse()), toNote: failback?.gtidsToSkip, needsCopy };
  }

  /** Returns the number of received transactions that must be applied first, or 0 once promoted. */
  private async forcePromotion(epoch: number, { ignoresBacklog = false } = {}): Promise<number> {
    const { server, session } = this;
    const { clusterIds: ids, demotionNotice } = server;
    await this.reconcile();
    const phase = this.phase?.kind;
    if (phase === SITE_PHASE.paused || phase === SITE_PHASE.transferring)
      throw new SiteCommandRejectedError("the cluster is switching over to the other cluster");
    const row = buildForcedPromotionRow(this.rows, ids, { epoch, demotionNotice });
    if (typeof row === "string") throw new SiteCommandRejectedError(row);
    if (findLatestSiteRowByKind(WRITER_CHANGE.forcedPromotion, this.rows, ids)?.epoch === epoch) return 0;
    const { backlog = 0 } = this.channelManager.channel ?? {};
    if (backlog > 0 && !ignoresBacklog) return backlog;
    await this.channelManager.removeChannel();
    await this.grantNewDatabases(row);
    // Only on a replica cluster are the GTIDs that the other cluster is missing known to change no data.
    const gtids =
      phase === SITE_PHASE.replica
        ? stripGtidWhitespace((await session.row(SELECT_GTID_SETS_SQL, STEP_TIMEOUT_MS))["executed"])
        : "";
    await session.batch([CREATE_SITE_TABLE_SQL, buildInsertSiteRowSql({ ...row, gtids })], QUERY_TIMEOUT_MS);
    server.hasSiteTable = true;
    await this.reconcile();
    return 0;
  }

  /** Completes a migration. A rejected grant must not prolong the downtime. */
  private async grantNewDatabases({ former }: WriterHistoryRow): Promise<void> {
    if (former !== EXTERNAL_SERVER_ID) return;
    const { secrets, log } = this.server.options;
    const { app } = await secrets();
    if (!app) return;
    await grantNewDatabasesToOwner(this.session, app.username).catch((error: unknown) => {
      if (getMysqlErrorNumber(error) === undefined) throw error;
      log("failed to grant the new databases to the application's account", {
        error: getErrorMessage(error),
      });
    });
  }

  private async reportExternalSource(
    options: Parameters<typeof queryExternalSource>[1],
  ): Promise<WriterRoleResponse> {
    const outside = await queryExternalSource(this.server, options);
    return { ...(await this.buildResponse(await this.countMissing(outside.gtids))), outside };
  }

  private async countMissing(gtids: string): Promise<number> {
    return countGtids(subtractGtidSet(parseGtidSet(gtids), parseGtidSet((await this.buildResponse()).gtids)));
  }

  /**
   * Waits for queued work, so that the response to a cancellation (0) shows conclusively whether the cutover
   * happened.
   */
  private async requestCutover({
    forMs,
    acceptSourceWrites = false,
  }: Extract<WriterRoleRequest, { do: typeof WRITER_ACTION.cutOver }>): Promise<WriterRoleResponse> {
    this.acceptSourceWrites = acceptSourceWrites;
    const promote = async (isRequested: () => boolean, ignoresBacklog: boolean): Promise<void> => {
      if (isRequested() && this.phase?.kind === SITE_PHASE.replica)
        await this.forcePromotion((this.status?.epoch ?? 0) + 1, { ignoresBacklog });
      if (this.phase?.kind !== SITE_PHASE.replica) this.cutover?.requestFor(0);
    };
    this.cutover ??= new MigrationCutover({
      readSource: () => queryExternalSource(this.server, { acceptSourceWrites: this.acceptSourceWrites }),
      countMissing: (gtids) => this.countMissing(gtids),
      endBlockingSessions: () => this.blockingSessions.startDisconnecting(),
      promote: (isRequested, ignoresBacklog) => this.enqueue(() => promote(isRequested, ignoresBacklog)),
      onError: (error) =>
        this.server.options.log("cutover attempt failed; retrying", { error: getErrorMessage(error) }),
    });
    this.cutover.requestFor(forMs);
    await this.enqueue(() => this.reconcile());
    return forMs > 0 && this.phase?.kind === SITE_PHASE.replica
      ? this.reportExternalSource({ acceptSourceWrites })
      : this.buildResponse();
  }

  private async skipFailedTransaction(request: TransactionSkipRequest): Promise<WriterRoleResponse> {
    const { channelManager } = this;
    this.skipper ??= new FailedTransactionSkipper({
      enqueue: this.enqueue,
      session: () => this.session,
      removeChannel: () => channelManager.removeChannel(),
      readChannel: async () => {
        const isExternal = this.server.sourceCluster?.clusterId === EXTERNAL_SERVER_ID;
        if (this.phase?.kind !== SITE_PHASE.replica || !isExternal)
          throw new SiteCommandRejectedError("the cluster does not replicate from an external server");
        const channel = await channelManager.refresh();
        this.assertLeader();
        return channel;
      },
    });
    const skip = await this.skipper.handle(request);
    return { ...(await this.buildResponse()), skip };
  }

  private async skipGtids(gtids: string, forMs: number): Promise<number> {
    if (this.phase?.kind !== SITE_PHASE.writer)
      throw new SiteCommandRejectedError("the cluster cannot skip transactions because it is not writable");
    return injectEmptyTransactions(this.session, parseGtidSet(gtids), forMs);
  }

  /** Once a new cluster is recorded as a replica, only a row naming it as the writer makes it writable. */
  private async recordInitialRole(): Promise<void> {
    const [former = ""] = this.server.clusterIds;
    const { clusterId: writer } = this.server.sourceCluster ?? {};
    if (writer === undefined) return;
    const insert = buildInsertSiteRowSql({ epoch: 0, writer, former });
    await this.session.batch([CREATE_SITE_TABLE_SQL, insert], QUERY_TIMEOUT_MS);
    this.rows = await readSiteWriterRows(this.session, QUERY_TIMEOUT_MS);
  }

  private async pauseWrites(forMs: number): Promise<void> {
    const { server, session } = this;
    // Create the table before clients have to wait, since the switchover row will need it.
    await session.query(CREATE_SITE_TABLE_SQL, STEP_TIMEOUT_MS);
    server.hasSiteTable = true;
    this.phase = { kind: SITE_PHASE.paused, resumesAt: performance.now() + forMs };
    await this.blockWrites();
    setTimeout(() => this.tick(), forMs + 1).unref();
  }

  /** Disconnects all clients, as a local switchover does, so that no transaction can delay read_only. */
  private async blockWrites(): Promise<void> {
    this.hooks.onWritableChange(false);
    await this.hooks.beforeWritableChange(this.session, false);
    await closeMysqldToClients(this.server, SITE_SESSION_NAME, STEP_TIMEOUT_MS);
    this.assertLeader();
    await this.session.batch(
      ["SET SESSION lock_wait_timeout=1", "SET GLOBAL read_only=ON", "SET GLOBAL offline_mode=OFF"],
      STEP_TIMEOUT_MS,
    );
  }

  /** Call this before any statement that admits clients or writes (I5). */
  private assertLeader(): void {
    const term = this.hooks.openTerm();
    if (term === undefined || term !== this.term) throw new Error("this member is no longer the primary");
  }

  private async allowWrites(): Promise<void> {
    const { server, session, hooks } = this;
    await this.channelManager.removeChannel();
    await hooks.beforeWritableChange(session, true);
    // A `blockWrites` that failed partway has also left offline_mode on.
    await this.admitClients([buildSetReadOnlySql(server.isReadOnly)]);
    this.phase = { kind: SITE_PHASE.writer };
    server.options.log("this cluster is now the writable cluster", {});
    hooks.onWritableChange(true);
  }

  private async transferWriterRole({
    to,
    own: gtids,
  }: Extract<WriterRoleRequest, { do: typeof WRITER_ACTION.transferWriterRole }>): Promise<void> {
    const { server, session } = this;
    const [own = ""] = server.clusterIds;
    const closed = this.phase;
    this.rows = await readSiteWriterRows(session, QUERY_TIMEOUT_MS);
    this.switchoverRow = {
      ...buildSiteSwitchoverRow(this.rows, own, to),
      ...(gtids !== undefined && { gtids }),
    };
    this.phase = { kind: SITE_PHASE.transferring };
    try {
      await session.query(buildInsertSiteRowSql(this.switchoverRow), STEP_TIMEOUT_MS);
    } catch (error) {
      // Only an error from mysqld proves that the row was rejected. Otherwise it may still commit.
      if (getMysqlErrorNumber(error) !== undefined) this.phase = closed;
      throw error;
    }
    await this.reconcile();
  }

  /**
   * An earlier attempt may have timed out or be awaiting an acknowledgement. The primary key prevents a
   * duplicate.
   */
  private async retryTransfer(): Promise<void> {
    if (this.switchoverRow === undefined) return;
    try {
      await this.session.query(buildInsertSiteRowSql(this.switchoverRow), QUERY_TIMEOUT_MS);
    } catch (error) {
      if (getMysqlErrorNumber(error) !== ER_DUP_ENTRY) throw error;
    }
  }

  private async waitForGtids(
    request: Extract<WriterRoleRequest, { do: typeof WRITER_ACTION.awaitGtids }>,
  ): Promise<WriterRoleResponse> {
    const missing = await waitForExecutedGtids(this.server, request);
    if (missing === 0) await this.enqueue(() => this.reconcile());
    return this.buildResponse(missing);
  }
}
