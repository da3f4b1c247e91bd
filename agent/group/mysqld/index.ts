/** Implements GroupMysqldPort for a real mysqld. */
import { rm } from "node:fs/promises";
import { getErrorMessage } from "../../../utils/errorMessage";
import { filterGtidSet, formatGtidSet, parseGtidSet, type GtidText } from "../../../api/mysql/gtid";
import { findHarmlessGtids } from "../../binlog/harmless";
import { WriteProbe } from "../../member/health/writeProbe";
import {
  bootMysqld,
  bootMysqldForClone,
  openFenceSessions,
  removeDoublewriteFiles,
} from "../../mysqld/lifecycle/boot";
import { endClonesBlockingApplier } from "../../mysqld/storage/blockingClones";
import { readCloneSample, updateCloneProgress } from "../../mysqld/storage/cloneProgress";
import { closeMysqldToClients, filterClientSessions, isSessionNotKilled } from "../../mysqld/clients/gate";
import type { ManagedMysqldOptions } from "../../mysqld/options";
import { PERSISTENT_SESSIONS_BY_ROLE } from "../../mysqld/connections/ownConnections";
import { killMysqlConnection, type MysqlSession } from "../../mysqld/connections/session";
import type { MysqldSnapshot } from "../../mysqld/snapshot";
import {
  buildSetReadOnlySql,
  getReplicationAccount,
  buildSetGlobalSql,
  BEFORE_CONSISTENCY_SQL,
  EVENTUAL_CONSISTENCY_SQL,
} from "../../mysqld/sql";
import { isStartupUnfinished, resumeMysqldStartup } from "../../mysqld/lifecycle/startupSteps";
import { runUnloggedOnFencedServer } from "../../mysqld/connections/unlogged";
import { pollOnSharedTimer } from "../../runtime/pollTimer";
import { MysqldUsageSampler } from "../../member/usageSampler";
import { ManagedMysqld } from "../../member/managedMysqld";
import { updateReplicationLag, UNKNOWN_REPLICATION_LAG } from "../../member/lag";
import { LagCauseDetector } from "../../member/lagCause";
import { cloneFromGroupMember } from "../../raft/mysqld/actions/clone";
import { drainPrimary } from "../../raft/mysqld/actions/quiesce";
import { stopRemoteChannelForSwitchover } from "../../raft/mysqld/actions/remoteCluster";
import { loadSiteDemotion, readSiteWriterRows, isReadOnlyBySiteRole } from "../../replicaCluster/rows";
import { removeSiteChannel } from "../../replicaCluster/removeChannel";
import { buildEmptyTransactionsSql } from "../../replicaCluster/sql";
import { MIN_FREE_BYTES, readFreeDiskBytes } from "../../store/diskFull";
import { MYSQLD_RESTART_EXIT_CODE } from "../../supervisor/protocol";
import type { LeadershipEpoch, MemberId } from "../../topology/member";
import type { DiskFaultKind } from "../core/diskFault";
import {
  APPLIER_ERRORS_QUERY,
  applyGroupBacklog,
  deleteAppliedRelayLog,
  discardGroupBacklog,
  findApplierError,
} from "./applier";
import {
  parseGroupObservation,
  parseLeaderRow,
  type GroupObservation,
  type GroupLeaderRow,
} from "./observation";
import type { GroupMysqldListener, GroupMysqldPort, MultiPrimarySettings } from "./port";
import {
  buildGroupGrantSql,
  buildBootstrapFlagSql,
  IS_GROUP_SEALED_SQL,
  GROUP_STATUS_QUERIES,
  buildUpdateLeaderRowSql,
  buildAutoIncrementOptions,
  READ_LEADER_ROW_SQL,
  buildSealGroupSql,
  buildSetConsistencySql,
  buildSetPrimarySql,
  buildGroupSettingsSql,
  buildStartGroupSql,
  STOP_GROUP_SQL,
  buildSwitchGroupModeSql,
  ALLOW_AGENT_WRITES_SQL,
  type GroupConsistencyLevel,
  type GroupJoinSettings,
} from "./sql";
import { UnwritableTableScanner } from "./unwritableTables";

const QUERY_TIMEOUT_MS = 2_000;
/** MySQL's own timeout is one minute, which does not include a clone. */
const START_TIMEOUT_MS = 90_000;
/** Leaving a group usually takes three seconds, but half a minute if it waits for failed members. */
const STOP_TIMEOUT_MS = 5_000;
/** The time that the agent's own transactions get to finish during a switchover. */
const SWITCHOVER_GRACE_SECONDS = 1;
const SWITCHOVER_TIMEOUT_MS = 15_000;
/** This timeout is short because the member must keep reporting to its peers. */
const LEADER_ROW_TIMEOUT_MS = 500;
/** Together with its confirmation (core/diskFault.ts), this equals the stall timeout of a Raft primary. */
const HUNG_DISK_MS = 3_000;
/** The account under which the Group Replication plugin runs its own statements. */
const PLUGIN_USERNAME = "mysql.session";

export function createGroupMysqld(options: ManagedMysqldOptions): GroupMysqldPort {
  return new GroupMysqld(options);
}

class GroupMysqld extends ManagedMysqld implements GroupMysqldPort {
  readonly lateWriters = this.server.lateWriters;
  private listener: GroupMysqldListener | undefined;
  private epoch: LeadershipEpoch | undefined;
  private joinPassword: { readonly password: string; replacedAt?: number } | undefined;
  /** The user's dynamic MySQL options, which are applied together with the AUTO_INCREMENT offset. */
  private onlineConfig: Readonly<Record<string, string>> = {};
  private autoIncrementOffset: number | undefined;
  /** `server.isReadOnly` is set while either of these is. */
  private readonly readOnlyCauses = { isRequested: false, lacksMajority: false };
  private lag = UNKNOWN_REPLICATION_LAG;
  /** At any other consistency level, the queries could wait for the backlog that they are to explain. */
  private readonly lagCause = new LagCauseDetector(this.server, [EVENTUAL_CONSISTENCY_SQL]);
  private leaderRow: GroupLeaderRow | undefined;
  private lastSnapshot: MysqldSnapshot = {};
  private readonly usageSampler = new MysqldUsageSampler(this.server);
  private readonly tableScanner = new UnwritableTableScanner({
    session: this.server.session("tableScan"),
    log: this.options.log,
    now: () => performance.now(),
  });
  private readonly writeProbe = new WriteProbe(this.server);
  private freeBytes = Infinity;
  private freeSpaceRequest: Promise<void> | undefined;
  private backgroundQueue: Promise<void> = Promise.resolve();

  constructor(options: ManagedMysqldOptions) {
    super(options, {
      onExit: () => {
        this.resetObservedState();
        this.listener?.onExit();
      },
      onShutdown: () => this.listener?.onShutdown(),
    });
    pollOnSharedTimer(() => {
      if (this.takesWrites && !this.writeProbe.isPending) void this.writeProbe.run();
    }, this.server.limits.probeIntervalMs);
  }

  /** The primary of a standby group is read-only even for the agent. */
  private get takesWrites(): boolean {
    return this.epoch !== undefined && !this.server.isSwitchingOver && !this.site.blocksWrites;
  }

  override snapshot(): MysqldSnapshot {
    return { ...super.snapshot(), writeProbe: this.takesWrites ? this.writeProbe.status : undefined };
  }

  listen(listener: GroupMysqldListener): void {
    this.listener = listener;
  }

  async inspect(): Promise<boolean> {
    const state = await this.server.readProcessState();
    if (state.kind === "initialise") await this.server.kill(); // Left by a crashed agent; it is redone.
    if (state.kind !== "serve") return false;
    await this.server.killPreviousAgentSessions();
    await openFenceSessions(this.server);
    return !isStartupUnfinished(this.server); // Otherwise, `start` completes it.
  }

  async start({ mayStartEmpty }: { readonly mayStartEmpty: boolean }): ReturnType<GroupMysqldPort["start"]> {
    if ((await this.server.readProcessState()).kind === "serve") {
      await this.server.withoutExitReports(() => resumeMysqldStartup(this.server, () => this.stopGroup()));
      this.optionManager.set();
      return { wasCloned: false };
    }
    await this.server.waitUntilExited();
    const wasCloned = (await this.server.readProcessState()).lastExit?.code === MYSQLD_RESTART_EXIT_CODE;
    await this.server.withoutExitReports(async () => {
      if (wasCloned) await removeDoublewriteFiles(this.options.paths.datadir);
      if (wasCloned && mayStartEmpty) await this.server.corruption.adoptDonorMark();
      await (mayStartEmpty ? bootMysqldForClone(this.server) : bootMysqld(this.server));
    });
    this.optionManager.set();
    return { wasCloned };
  }

  private async stopGroup(): Promise<void> {
    await this.stopRemoteChannel();
    await this.server.session("group").query(STOP_GROUP_SQL, START_TIMEOUT_MS);
  }

  async deleteData(): Promise<void> {
    // Hide the exit so that mysqld is not restarted before the last file has been deleted.
    await this.server.withoutExitReports(() => this.server.kill());
    this.resetObservedState();
    await rm(this.options.paths.datadir, { recursive: true, force: true }).finally(() =>
      this.listener?.onExit(),
    );
  }

  async observeGroup(): Promise<GroupObservation> {
    const polled = parseGroupObservation(
      await this.server.session("observe").batch(GROUP_STATUS_QUERIES, QUERY_TIMEOUT_MS),
    );
    this.recordObservation(polled);
    const observation = { ...polled, waitsForLock: this.lagCause.waitsForLock };
    await this.watchClones(observation).catch(() => undefined);
    await this.usageSampler.sampleIfDue().catch(() => undefined); // The next poll tries again.
    if (observation.memberState !== "in") return { ...observation, ...(await this.observeOutsider(polled)) };
    if (!observation.isMultiPrimary) return observation;
    this.leaderRow = await this.readLeaderRow("named", LEADER_ROW_TIMEOUT_MS).catch(() => this.leaderRow);
    return { ...observation, leaderRow: this.leaderRow };
  }

  private async observeOutsider({
    memberState,
    executed,
    uuid,
  }: GroupObservation): Promise<Pick<GroupObservation, "applierError" | "harmless">> {
    const errors = await this.server
      .session("observe")
      .query(APPLIER_ERRORS_QUERY, QUERY_TIMEOUT_MS)
      .catch(() => []);
    const local = formatGtidSet(filterGtidSet(parseGtidSet(executed), (source) => source === uuid));
    const harmless = memberState === "out" ? await findHarmlessGtids(this.server, local) : "";
    return { applierError: findApplierError(errors, executed), harmless: harmless || undefined };
  }

  applyBacklog(): Promise<number | undefined> {
    return applyGroupBacklog(this.server);
  }

  async discardBacklog(): Promise<void> {
    await discardGroupBacklog(this.server, await this.observeGroup());
  }

  async commitEmptyTransactions(gtids: readonly GtidText[]): Promise<void> {
    const session = this.server.session("emptyTransactions");
    // After a failure, the connection would still own a GTID.
    await session
      .batch([EVENTUAL_CONSISTENCY_SQL, ...buildEmptyTransactionsSql(gtids)], QUERY_TIMEOUT_MS)
      .finally(() => session.drop(new Error("the agent closed the session")));
  }

  /** Measures the clone that a joining member receives, and ends one that delays an elected member. */
  private async watchClones({ memberState, primary, uuid }: GroupObservation): Promise<void> {
    const { server } = this;
    const session = server.session("observe");
    const sample = memberState === "joins" ? await readCloneSample(session, server.runningPid) : undefined;
    server.cloneProgress =
      sample?.stage === undefined ? undefined : updateCloneProgress(server.cloneProgress, sample);
    if (primary?.uuid === uuid && this.epoch === undefined)
      await endClonesBlockingApplier((sql) => session.query(sql, QUERY_TIMEOUT_MS), server.options);
  }

  private async readLeaderRow(purpose: string, limitMs: number): Promise<GroupLeaderRow> {
    const statements = [EVENTUAL_CONSISTENCY_SQL, READ_LEADER_ROW_SQL];
    return parseLeaderRow((await this.server.session(purpose).batch(statements, limitMs))[1]);
  }

  async bootstrapGroup(joinSettings: GroupJoinSettings): Promise<void> {
    await this.prepare(joinSettings);
    const session = this.server.session("group");
    await session.query(buildBootstrapFlagSql(true));
    // Always clear the flag. Otherwise the next START, perhaps days later, would bootstrap a second group.
    await this.startGroupReplication().finally(() =>
      session.query(buildBootstrapFlagSql(false), QUERY_TIMEOUT_MS),
    );
  }

  async join(joinSettings: GroupJoinSettings): Promise<void> {
    // MySQL chooses the donor only if no member is marked.
    if (joinSettings.forceClone) await this.prepareForAnyDonor();
    await this.prepare(joinSettings);
    // A former primary of a replica cluster, or its clone, would report the channel as stopped forever.
    await removeSiteChannel(this.server.session("group"), QUERY_TIMEOUT_MS, START_TIMEOUT_MS);
    await this.startGroupReplication();
  }

  /** MySQL tries every member of the group as a donor, none of which is corrupt. */
  private async prepareForAnyDonor(): Promise<void> {
    await this.server.corruption.saveDonorMark(undefined);
    const others = (await this.options.fetchOtherMemberStatuses?.().catch(() => [])) ?? [];
    this.server.donorArchitecture.recordAttempt(
      others.flatMap((one) => (one.ready ? [one.architecture] : [])),
    );
  }

  cloneFrom(donor: MemberId): Promise<void> {
    return cloneFromGroupMember(this.server, donor);
  }

  async kill(cause: string): Promise<void> {
    this.options.log(`killing mysqld because ${cause}`);
    await this.server.kill();
  }

  checkDisk(): DiskFaultKind | undefined {
    this.freeSpaceRequest ??= readFreeDiskBytes(this.options.paths.datadir)
      .catch(() => Infinity)
      .then((bytes) => {
        this.freeBytes = bytes;
        this.freeSpaceRequest = undefined;
      });
    if (this.freeBytes < MIN_FREE_BYTES) return "full";
    return this.diskProbe.pendingMs >= HUNG_DISK_MS ? "hung" : undefined;
  }

  private async prepare(settings: GroupJoinSettings): Promise<void> {
    this.leaderRow = undefined;
    const account = getReplicationAccount(await this.options.secrets());
    await runUnloggedOnFencedServer(this.server, [buildGroupGrantSql(account)]);
    const statements = [...buildGroupSettingsSql(settings), buildSetConsistencySql(settings.consistency)];
    await this.server.session("group").batch(statements, QUERY_TIMEOUT_MS);
    await deleteAppliedRelayLog(this.server);
  }

  /** The AUTO_INCREMENT options must be among the requested options, because all others are reset. */
  override applyOnlineConfig(config: Readonly<Record<string, string>>): void {
    this.onlineConfig = config;
    super.applyOnlineConfig({ ...config, ...buildAutoIncrementOptions(this.autoIncrementOffset) });
  }

  setAutoIncrementOffset(slot: number | undefined): void {
    if (slot === this.autoIncrementOffset) return;
    this.autoIncrementOffset = slot;
    this.applyOnlineConfig(this.onlineConfig);
  }

  override setReadOnly(isRequested: boolean): void {
    this.readOnlyCauses.isRequested = isRequested;
    super.setReadOnly(isRequested || this.readOnlyCauses.lacksMajority);
  }

  setLacksMajority(isLacking: boolean): void {
    this.readOnlyCauses.lacksMajority = isLacking;
    this.setReadOnly(this.readOnlyCauses.isRequested);
  }

  async resumeWrites(): Promise<void> {
    const follows = await this.loadSiteRole();
    this.server.openedReadOnly = this.readOnlyCauses.isRequested;
    if (follows || this.site.blocksWrites || this.server.isReadOnly) return;
    await this.server.session("open").query(buildSetReadOnlySql(false), QUERY_TIMEOUT_MS);
  }

  async rejectClients(): Promise<void> {
    await closeMysqldToClients(this.server, "fence", this.server.limits.readOnlyTimeoutMs);
  }

  setConsistency(level: GroupConsistencyLevel | undefined): void {
    if (this.lastSnapshot.version === undefined) return;
    this.runSerialised("failed to set group_replication_consistency", async (session) => {
      await session.query(buildSetConsistencySql(level), QUERY_TIMEOUT_MS);
    });
  }

  private async startGroupReplication(): Promise<void> {
    const account = getReplicationAccount(await this.options.secrets());
    this.joinPassword = { password: account.password };
    await this.server.session("group").query(buildStartGroupSql(account), START_TIMEOUT_MS);
  }

  /** A new password counts only after a delay, because the other members may not have the new Secret yet. */
  async isPasswordOutdated(): Promise<boolean> {
    const { password } = getReplicationAccount(await this.options.secrets());
    // If a previous agent joined the group, it most likely used the current password.
    const joined = (this.joinPassword ??= { password });
    if (joined.password === password) return false;
    joined.replacedAt ??= performance.now();
    return performance.now() - joined.replacedAt > this.server.limits.secretPropagationMs;
  }

  async leave(): Promise<void> {
    await this.openSessionsBeforeClosing(["group"]);
    await this.close();
    try {
      await this.server.session("group").query(STOP_GROUP_SQL, STOP_TIMEOUT_MS);
    } catch (error) {
      // Killing is safe because no client with a waiting commit has received OK.
      this.options.log("killing mysqld because it failed to leave the group", {
        error: getErrorMessage(error),
      });
      await this.server.kill();
    }
  }

  async claimLeadership(
    self: MemberId,
    above: LeadershipEpoch,
    expectedRow?: GroupLeaderRow,
  ): Promise<LeadershipEpoch> {
    const session = this.server.session("open");
    // Clients are accepted only after this member has applied all earlier commits.
    const [, rows] = await session.batch([BEFORE_CONSISTENCY_SQL, READ_LEADER_ROW_SQL], START_TIMEOUT_MS);
    const now = parseLeaderRow(rows);
    const from = expectedRow ?? now;
    const epoch = Math.max(above, from.epoch) + 1;
    await this.updateLeaderRow(from, { epoch, holder: self });
    return epoch;
  }

  async updateLeaderRow(from: GroupLeaderRow, to: GroupLeaderRow): Promise<void> {
    const [answer] = await this.server
      .session("open")
      .query(buildUpdateLeaderRowSql(from, to), START_TIMEOUT_MS);
    if (Number(answer?.["affectedRows"]) !== 1)
      throw new Error("another member became the primary in the meantime");
    this.leaderRow = to;
  }

  async open(epoch: LeadershipEpoch, writerSettings?: MultiPrimarySettings): Promise<void> {
    const { isRequested } = this.readOnlyCauses;
    const follows = await this.loadSiteRole();
    // Readers may be connected already.
    if (follows) await this.server.session("open").query(buildSetReadOnlySql(true), QUERY_TIMEOUT_MS);
    await this.prepareSite(this.server.session("open"), !follows);
    await this.admitClients(writerSettings, [this.buildReadOnlySql(isRequested || follows)]);
    this.server.openedReadOnly = isRequested;
    this.startLeadership(epoch);
  }

  /** @returns whether another cluster is the active one. */
  private async loadSiteRole(): Promise<boolean> {
    const { server } = this;
    await loadSiteDemotion(server);
    server.siteRows = await readSiteWriterRows(server.session("open"), START_TIMEOUT_MS);
    server.hasSiteTable = server.siteRows.length > 0;
    return isReadOnlyBySiteRole(server, server.siteRows);
  }

  protected override async prepareSite(session: MysqlSession, writes: boolean): Promise<void> {
    const isSealed = (await session.query(IS_GROUP_SEALED_SQL, START_TIMEOUT_MS)).length > 0;
    if (isSealed === writes) await session.query(buildSealGroupSql(!writes), START_TIMEOUT_MS);
  }

  async allowAgentWrites(): Promise<void> {
    const session = this.server.session("open");
    const [, sealed = []] = await session.batch(
      [EVENTUAL_CONSISTENCY_SQL, IS_GROUP_SEALED_SQL],
      QUERY_TIMEOUT_MS,
    );
    if (sealed.length > 0)
      await session.batch(
        [BEFORE_CONSISTENCY_SQL, READ_LEADER_ROW_SQL, EVENTUAL_CONSISTENCY_SQL, ...ALLOW_AGENT_WRITES_SQL],
        START_TIMEOUT_MS,
      );
  }

  async reopen(writerSettings?: MultiPrimarySettings): Promise<void> {
    await this.openSessionsBeforeClosing(["open"]);
    await this.rejectClients();
    const statements = this.site.blocksWrites ? [] : [this.buildReadOnlySql(this.server.openedReadOnly)];
    await this.admitClients(writerSettings, statements);
  }

  private buildReadOnlySql(isReadOnly: boolean): string {
    return buildSetReadOnlySql(isReadOnly || this.readOnlyCauses.lacksMajority);
  }

  private async admitClients(
    writerSettings: MultiPrimarySettings | undefined,
    before: readonly string[],
  ): Promise<void> {
    const statements = [
      ...buildSetGlobalSql(buildAutoIncrementOptions(writerSettings?.autoIncrementOffset)),
      ...before,
      "SET GLOBAL offline_mode=OFF",
    ];
    await this.server.session("open").batch(statements, QUERY_TIMEOUT_MS);
  }

  async resumeLeadership(own: GroupLeaderRow): Promise<boolean> {
    const { epoch, holder } = await this.readLeaderRow("open", QUERY_TIMEOUT_MS);
    if (epoch !== own.epoch || holder !== own.holder) return false;
    await this.loadSiteRole();
    this.startLeadership(epoch);
    return true;
  }

  private startLeadership(epoch: LeadershipEpoch): void {
    this.epoch = epoch;
    this.server.isSwitchingOver = false;
    this.server.keepSessions("primary");
    this.onPrimaryOpened();
  }

  async acceptClients(writerSettings?: MultiPrimarySettings): Promise<void> {
    await this.endLeadership();
    const statements = writerSettings ? [this.buildReadOnlySql(writerSettings.readOnly)] : [];
    await this.admitClients(writerSettings, statements);
  }

  async close({ tookWrites = false } = {}): Promise<void> {
    await this.endLeadership();
    if (tookWrites) this.server.writableUntil = performance.now();
    await this.rejectClients();
    this.updateDirtyPageFlushing();
  }

  private async endLeadership(): Promise<void> {
    if (this.epoch === undefined) return;
    this.epoch = undefined;
    this.writeProbe.stop();
    this.server.writableUntil = performance.now();
    this.server.keepSessions("replica");
    void this.scheduler.stop();
    await this.stopRemoteChannel();
  }

  /** MySQL cannot change the primary while the primary has its own replication channel. */
  private stopRemoteChannel(): Promise<void> {
    return stopRemoteChannelForSwitchover({ server: this.server, throwIfSuperseded: () => undefined }).catch(
      () => undefined,
    );
  }

  /**
   * This does not use offline mode, because a change of primary may be in progress, and closing mysqld during
   * a change of the group's configuration can remove the member from the group.
   */
  async disconnectClients(): Promise<void> {
    const { server } = this;
    const run = (sql: string): Promise<unknown> => server.session("drain").query(sql, QUERY_TIMEOUT_MS);
    await run(EVENTUAL_CONSISTENCY_SQL); // Otherwise KILL itself would wait for the backlog.
    const sessions = await filterClientSessions(server, await server.processlist("drain", QUERY_TIMEOUT_MS));
    const clients = sessions.filter((one) => isSessionNotKilled(one) && one.user !== PLUGIN_USERNAME);
    if (clients.length === 0) return;
    this.options.log("disconnecting clients so that their locks cannot delay this member's promotion", {
      sessions: clients.length,
    });
    for (const { id } of clients) if (this.epoch === undefined) await killMysqlConnection(run, id);
  }

  /**
   * A login just after clients were disconnected can be reset or hang (mysql.md, Offline mode). A session that
   * fails to open here is opened on first use.
   */
  private async openSessionsBeforeClosing(purposes: readonly string[]): Promise<void> {
    await this.server.openSessions(purposes).catch(() => undefined);
  }

  async pauseClients(): Promise<void> {
    await this.openSessionsBeforeClosing([...PERSISTENT_SESSIONS_BY_ROLE.replica, "group"]);
    await drainPrimary({ server: this.server, throwIfSuperseded: () => undefined });
  }

  async switchPrimary(uuid: string): Promise<void> {
    this.tableScanner.postpone();
    await this.stopRemoteChannel();
    try {
      // MySQL would wait for every open transaction, and meanwhile fail all other statements with error 4094.
      await this.rejectClients();
      await this.server
        .session("group")
        .query(buildSetPrimarySql(uuid, SWITCHOVER_GRACE_SECONDS), SWITCHOVER_TIMEOUT_MS);
    } catch (error) {
      this.server.isSwitchingOver = false;
      throw error;
    }
  }

  async switchMode(isMulti: boolean): Promise<void> {
    await this.server.session("group").query(buildSwitchGroupModeSql(isMulti), START_TIMEOUT_MS);
  }

  protected openTerm(): LeadershipEpoch | undefined {
    return this.epoch;
  }

  protected getLastObservation(): MysqldSnapshot {
    return this.lastSnapshot;
  }

  protected runSerialised(failureMessage: string, work: (session: MysqlSession) => Promise<void>): void {
    const log = (error: unknown): void => this.options.log(failureMessage, { error: getErrorMessage(error) });
    this.backgroundQueue = this.backgroundQueue.then(() => work(this.server.session("aside"))).catch(log);
  }

  protected beforeStop(): Promise<void> {
    return Promise.resolve();
  }

  private resetObservedState(): void {
    this.epoch = undefined;
    this.leaderRow = undefined;
    this.lastSnapshot = {};
    this.lag = UNKNOWN_REPLICATION_LAG;
    this.usageSampler.reset();
    this.server.cloneProgress = undefined;
  }

  private recordObservation(observation: GroupObservation): void {
    const { executed: executedGtids, received: receivedGtids, readOnly, memberState, uuid } = observation;
    // Until it opens as the leader, even a writable member has lag like a replica.
    const writable = !readOnly && this.epoch !== undefined;
    this.lag = updateReplicationLag(this.lag, {
      at: performance.now(),
      connected: memberState === "in",
      writable,
      received: parseGtidSet(receivedGtids),
      executed: parseGtidSet(executedGtids),
      behindSeconds: 0,
    });
    this.server.awaitsLogins = observation.members.some(({ state }) => state !== "ONLINE");
    const { lagMs: ms, caughtUp } = this.lag;
    const lagMs = writable ? undefined : ms;
    const { version, purged: purgedGtids, offline } = observation;
    this.lastSnapshot = {
      version,
      executedGtids,
      receivedGtids,
      purgedGtids,
      readOnly,
      offline,
      caughtUp,
      serverUuid: uuid,
      lagMs,
      writerLagMs: writable && observation.isMultiPrimary ? ms : undefined,
      lagCause: this.lagCause.getCause(memberState === "in" ? lagMs : undefined, 0),
      lagBlockerId: this.lagCause.blockerId,
      unwritableTables: this.tableScanner.getTables(this.epoch, observation.isMultiPrimary),
      ...this.usageSampler.lastSample,
    };
  }
}
