/**
 * The topology-independent management of mysqld: accounts, options, certificates, shutdown and diagnostics.
 * Subclasses decide which member may write.
 */
import { dirname, join } from "node:path";
import { LINK_USERNAME } from "../../api/kinds/reservedNames";
import { getErrorMessage } from "../../utils/errorMessage";
import type { AccountsInspection, AccountsInspectionRequest } from "../../api/wire/accountsInspection";
import type { AccountsReport } from "../../api/wire/accountsReport";
import type { WriterRoleResponse, WriterRoleRequest } from "../../api/wire/site";
import { watchMysqldMemory, type MemoryWatcher } from "./health/memory";
import type { DesiredAccounts } from "../../api/wire/users";
import { MAX_LOCKED_ACCOUNTS } from "../../api/wire/lockedAccounts";
import type { WithdrawalsResponse } from "../../api/wire/withdrawals";
import { CORRUPTION_POLL_INTERVAL_MS } from "../mysqld/storage/corruption";
import { createDiskIo } from "./health/diskIo";
import { DISK_PROBE_INTERVAL_MS, DiskProbe } from "./health/diskProbe";
import { MemberLoadSampler } from "./health/load";
import { BinlogPurger } from "../mysqld/storage/binlogLimit";
import { observeExternalReaders } from "../mysqld/storage/externalReaders";
import { watchMysqldCertificates } from "../mysqld/credentials/certificate";
import { buildCloneStatus } from "../mysqld/storage/cloneProgress";
import { EventSchedulerManager } from "../mysqld/clients/eventScheduler";
import { explainAsApplicationUser, type ExplainResult } from "../mysqld/explain";
import { readAgentUsernames } from "../mysqld/clients/gate";
import { StaleReaderGate } from "../mysqld/clients/staleReaders";
import { findUpgradeIncompatibilities } from "../mysqld/lifecycle/upgradeCheck";
import { DynamicOptionManager } from "../mysqld/config/optionManager";
import type { ManagedMysqldOptions } from "../mysqld/options";
import { restartWhenLockedOut } from "../mysqld/credentials/lockout";
import { trackPreviousPasswords } from "../mysqld/credentials/passwordHistory";
import { MysqldServer, type MysqldLifecycleListener } from "../mysqld/server";
import type { MysqlSession } from "../mysqld/connections/session";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import { limitTemporaryFiles } from "../mysqld/storage/spill";
import { stopMysqld } from "../mysqld/lifecycle/stop";
import { watchTablespaceEncryption } from "../mysqld/storage/tablespaces";
import {
  BACKUP_LOCKS_QUERY,
  OPEN_TRANSACTIONS_QUERY,
  summariseLongTransactions,
  type LongTransactionSummary,
} from "../mysqld/clients/longTransactions";
import { pollOnSharedTimer } from "../runtime/pollTimer";
import { ReplicationLinkSession } from "../replicaCluster/linkClient";
import { fetchSourceWithdrawals } from "../replicaCluster/sourceWithdrawals";
import { SiteRoleManager } from "../replicaCluster/roleManager";
import type { PodLogSettings } from "../supervisor/logFormat";
import { watchBinlogReaders, type BinlogReaderWatcher } from "../accounts/binlog/watcher";
import { watchRemoteRootSessions } from "../accounts/system/rootAccess";
import { startSystemAccountSync } from "../accounts/system/systemAccounts";
import type { LeadershipEpoch } from "../topology/member";
import { watchLockedCopies } from "../accounts/users/lockedCopies";
import { DeclaredAccountsReconciler } from "../accounts/users/reconciler";
import { WITHDRAWAL_POLL_INTERVAL_MS, type FetchWithdrawals } from "../mysqld/withdrawal/guard";
import { AuthCacheWarmer } from "../accounts/users/logins/authCacheWarmer";
import type { MemberMysqld, SiteIntent, SqlBatchRunner } from "./control";
import {
  ANNOUNCEMENT_POLL_INTERVAL_MS,
  readReplicaClusterAnnouncements,
} from "../replicaCluster/announcements";
import { SUPERVISOR_COMMAND } from "../supervisor/protocol";

const DIAGNOSTIC_TIMEOUT_MS = 2_000;
/** Used if the supervisor has not announced a shutdown deadline. */
const DEFAULT_STOP_TIMEOUT_MS = 40_000;

export abstract class ManagedMysqld implements MemberMysqld {
  protected readonly server: MysqldServer;
  protected readonly optionManager: DynamicOptionManager;
  protected readonly scheduler: EventSchedulerManager;
  protected readonly site: SiteRoleManager;
  private readonly memory: MemoryWatcher;
  private readonly binlogPurger: BinlogPurger;
  private readonly provisionAccounts: () => Promise<void>;
  private readonly disconnectRemoteRoot: () => Promise<void>;
  private readonly accounts: DeclaredAccountsReconciler;
  private readonly binlogReaders: BinlogReaderWatcher;
  private readonly listLockedCopies: ReturnType<typeof watchLockedCopies>;
  protected readonly diskProbe: DiskProbe;
  private readonly load = new MemberLoadSampler(
    (sql) => this.server.session("observe").query(sql, DIAGNOSTIC_TIMEOUT_MS),
    () => this.diskProbe.measureFsyncMs(),
  );
  readonly addPasswords: AuthCacheWarmer["addPasswords"];
  readonly verificationSession: SqlBatchRunner = this.createBatchRunner("verify");
  readonly diagnosticsSession: SqlBatchRunner = this.createBatchRunner("about");
  readonly persistentSession: SqlBatchRunner = this.createBatchRunner("observe");
  readonly staleReaders = new StaleReaderGate({
    session: () => this.server.session("staleReaders"),
    listOwnUsers: () => this.listOwnUsers(),
    changeInitConnect: (change) => this.server.loginHold.withHoldSuspended(change),
    log: (text, fields) => this.options.log(text, fields),
  });
  private replicaClusters: MysqldSnapshot["replicaClusters"];
  private externalReaders: MysqldSnapshot["externalReaders"];
  private stopped = false;
  /** When the pod will be killed, in monotonic milliseconds. Undefined unless it is terminating. */
  private shutdownDeadline: number | undefined;

  /** Returns the term in which clients may write here, if there is one. */
  protected abstract openTerm(): LeadershipEpoch | undefined;
  protected abstract getLastObservation(): MysqldSnapshot;
  /** Runs work that must not interleave with the topology's own statements. Errors are logged. */
  protected abstract runSerialised(failure: string, work: (session: MysqlSession) => Promise<void>): void;
  /** Resolves when nothing is running that could relax mysqld's durability again. */
  protected abstract beforeStop(): Promise<void>;

  constructor(
    protected readonly options: ManagedMysqldOptions,
    listener: MysqldLifecycleListener,
  ) {
    this.server = new MysqldServer(
      { ...options, secrets: trackPreviousPasswords(options.secrets, options.paths.runDirectory) },
      {
        onExit: (exit) => {
          options.log("mysqld exited", { ...exit });
          listener.onExit(exit);
        },
        onShutdown: (limitMs) => {
          this.shutdownDeadline = performance.now() + limitMs;
          this.updateDirtyPageFlushing();
          listener.onShutdown(limitMs);
        },
      },
    );
    this.site = new SiteRoleManager(this.server, {
      openTerm: () => (this.server.isSwitchingOver ? undefined : this.openTerm()),
      onWritableChange: (writes) => (writes ? this.beginWrites() : void this.scheduler.stop()),
      beforeWritableChange: (session, writes) => this.prepareSite(session, writes),
    });
    const writesTerm = (): LeadershipEpoch | undefined => this.writesTerm();
    this.provisionAccounts = startSystemAccountSync(this.server, writesTerm);
    this.disconnectRemoteRoot = watchRemoteRootSessions(this.server);
    const readExecutedGtids = (): string | undefined => this.getLastObservation().executedGtids;
    this.binlogReaders = watchBinlogReaders(this.server, writesTerm, readExecutedGtids);
    this.listLockedCopies = watchLockedCopies(this.server, writesTerm, readExecutedGtids);
    this.accounts = new DeclaredAccountsReconciler(this.server, writesTerm, () =>
      this.binlogReaders.refresh(),
    );
    const isResponsive = (): boolean => this.getLastObservation().version !== undefined;
    const warmer = new AuthCacheWarmer(this.server, isResponsive);
    this.addPasswords = (passwords) => warmer.addPasswords(passwords);
    watchMysqldCertificates(this.server, isResponsive);
    this.scheduler = new EventSchedulerManager(this.server);
    this.optionManager = new DynamicOptionManager(this.server, (failure, work) =>
      this.runSerialised(failure, work),
    );
    this.server.setOnlineOptions = () => this.optionManager.setAndWait();
    restartWhenLockedOut(this.server, () => this.openTerm() !== undefined);
    limitTemporaryFiles(this.server);
    this.memory = watchMysqldMemory(this.server);
    this.binlogPurger = new BinlogPurger(this.server, isResponsive, () => ({
      isPrimary: this.openTerm() !== undefined,
      readers: this.externalReaders,
    }));
    const diskIo = createDiskIo(join(dirname(options.paths.datadir), "disk-probe"));
    this.diskProbe = new DiskProbe(diskIo, () => performance.now(), options.log);
    pollOnSharedTimer(
      () => (this.server.runningPid === undefined ? this.diskProbe.reset() : void this.diskProbe.tick()),
      DISK_PROBE_INTERVAL_MS,
    );
    pollOnSharedTimer(() => isResponsive() && void this.load.sample(), DISK_PROBE_INTERVAL_MS);
    pollOnSharedTimer(
      () => isResponsive() && void this.server.corruption.poll(),
      CORRUPTION_POLL_INTERVAL_MS,
    );
    pollOnSharedTimer(() => this.pollWithdrawals(), WITHDRAWAL_POLL_INTERVAL_MS);
    pollOnSharedTimer(() => void this.pollReplicaClusters(), ANNOUNCEMENT_POLL_INTERVAL_MS);
    pollOnSharedTimer(() => void this.pollExternalReaders(), ANNOUNCEMENT_POLL_INTERVAL_MS);
    const { keyring, limits } = this.server;
    if (keyring) setInterval(() => void keyring.resealIfKeyChanged(), limits.secretPollMs).unref();
    if (keyring) watchTablespaceEncryption(this.server, isResponsive);
  }

  /** Like `openTerm`, but undefined while a remote cluster is the writer. */
  private writesTerm(): LeadershipEpoch | undefined {
    return this.site.blocksWrites ? undefined : this.openTerm();
  }

  private createBatchRunner(purpose: string): SqlBatchRunner {
    return { runBatch: (statements, limitMs) => this.server.session(purpose).batch(statements, limitMs) };
  }

  async setWatchdogArmed(armed: boolean): Promise<void> {
    await this.server.supervisor.request({ do: "arm", armed });
  }

  async stop(options: { clean: boolean; limitMs?: number }): Promise<void> {
    const { clean, limitMs = this.getShutdownRemainingMs() } = options;
    await stopMysqld(this.server, {
      clean,
      limitMs,
      waitForFollowAction: () => this.beforeStop(),
      stopApplying: () => this.stopApplying(),
    });
  }

  /** The last step before mysqld is asked to stop. */
  protected stopApplying(): Promise<void> {
    return Promise.resolve();
  }

  countRejectedLogins(): Promise<number> {
    return this.server.countRejectedLogins();
  }

  getShutdownRemainingMs(): number {
    return this.shutdownDeadline === undefined
      ? DEFAULT_STOP_TIMEOUT_MS
      : Math.max(0, this.shutdownDeadline - performance.now());
  }

  checkUpgrade(series: string): ReturnType<typeof findUpgradeIncompatibilities> {
    return findUpgradeIncompatibilities(this.server.session("look"), series);
  }

  async findLongTransactions(): Promise<LongTransactionSummary | undefined> {
    const statements = [OPEN_TRANSACTIONS_QUERY, BACKUP_LOCKS_QUERY, "SHOW PROCESSLIST"];
    const results = await this.server.session("look").batch(statements, DIAGNOSTIC_TIMEOUT_MS);
    const [transactions = [], locks = [], processlist = []] = results;
    return summariseLongTransactions(
      { transactions, locks, processlist },
      await readAgentUsernames(this.server),
    );
  }

  testDisk(): void {
    void this.diskProbe.runTest();
  }

  snapshot(): MysqldSnapshot {
    const { runningPid: pid, membersPort, certificates, certificateExpiresAt } = this.server;
    const lastCrash = this.memory.explainLastEnd();
    const { keyring, tablespaces, encryptionError, startupFailure } = this.server;
    const openTerm = this.openTerm();
    const names = this.server.reservedNames.map(({ secret, key }) => `${secret}/${key}`);
    return {
      ...this.getLastObservation(),
      pid,
      membersPort,
      certificates,
      certificateExpiresAt,
      diskProbe: this.diskProbe.status,
      load: this.load.status,
      binlogsKeptFor: this.binlogPurger.keptFor,
      options: this.optionManager.status,
      ...(lastCrash && { lastCrash }),
      refusesWrites: openTerm === undefined ? undefined : this.server.openedReadOnly,
      needsAccountProvisioning: (this.writesTerm() !== undefined && !this.server.hasProvisioned) || undefined,
      hasCopiedAccounts: this.server.withdrawals.hasCopiedAccounts || undefined,
      hasRootConflict: (openTerm !== undefined && this.server.hasRootConflict) || undefined,
      keyring: keyring && {
        ...keyring.state,
        tablespaces: tablespaces && { ...tablespaces, error: encryptionError },
      },
      startupFailure,
      corruption: this.server.corruption.status,
      startErrorReason: this.server.startErrorReason,
      clone: this.server.cloneProgress && buildCloneStatus(this.server.cloneProgress),
      donorArchitecture: this.server.donorArchitecture.getNeededArchitecture(),
      site: this.site.status,
      reservedNames: openTerm === undefined || names.length === 0 ? undefined : names,
      heldEvents: this.scheduler.holds,
      binlogAccounts: this.binlogReaders.accounts,
      lockedAccounts: this.listLockedCopies(),
      accountsRefusedBehindProxy: this.listExposedAccounts(),
      unusedBinlogUsers: this.binlogReaders.unusedUsers,
      replicaClusters: this.replicaClusters,
      externalReaders: this.externalReaders,
    };
  }

  applyOnlineConfig(config: Readonly<Record<string, string>>): void {
    const { event_scheduler: events, max_binlog_cache_size: commits, ...online } = config;
    this.server.userCommitLimitBytes = commits === undefined ? undefined : Number(commits);
    this.server.onlineOptionNames = Object.keys(config);
    this.scheduler.requestedValue = events;
    this.optionManager.setDesired(online);
  }

  setDesiredAccounts(desired: DesiredAccounts): string | undefined {
    return this.accounts.setDesiredState(desired);
  }

  getAccountsReport(): AccountsReport {
    return this.accounts.current();
  }

  inspectAccounts(request: AccountsInspectionRequest): Promise<AccountsInspection> {
    return this.accounts.inspect(request);
  }

  async listWithdrawals(after: number): Promise<WithdrawalsResponse> {
    const isPrimary = this.openTerm() !== undefined;
    return { isPrimary, withdrawals: isPrimary ? await this.server.withdrawals.list(after) : [] };
  }

  followWithdrawals(fetchFromPrimary: FetchWithdrawals): void {
    this.server.withdrawals.fetchFromPrimary = async (after) =>
      (await fetchFromPrimary(after)) ?? fetchSourceWithdrawals(this.server, this.site.status, after);
  }

  recordProxy(address: string): Promise<void> {
    return this.server.withdrawals.recordProxy(address);
  }

  listRefusedProxies(): readonly string[] {
    return [...new Set(this.server.withdrawals.exposed.flatMap(({ proxies }) => proxies))];
  }

  private listExposedAccounts(): string[] | undefined {
    const accounts = this.server.withdrawals.exposed.slice(0, MAX_LOCKED_ACCOUNTS);
    return accounts.length === 0 ? undefined : accounts.map(({ user, host }) => `${user}@${host}`);
  }

  protected pollWithdrawals(): void {
    const { executedGtids } = this.getLastObservation();
    if (executedGtids !== undefined) void this.server.withdrawals.poll(executedGtids);
  }

  /** The controller remembers earlier reports, so a failed poll reports nothing. */
  private async pollReplicaClusters(): Promise<void> {
    const read = async () =>
      readReplicaClusterAnnouncements(this.server.session("binlogReaders"), await this.listOwnUsers());
    const found = this.openTerm() === undefined ? [] : await read().catch(() => []);
    this.replicaClusters = found.length === 0 ? undefined : found;
  }

  /** After a failed poll, every member keeps the last position as it does for a reader that has disconnected. */
  private async pollExternalReaders(): Promise<void> {
    const observe = async () =>
      observeExternalReaders(this.server.session("binlogReaders"), {
        datadir: this.options.paths.datadir,
        ownUsers: await this.listOwnUsers(),
      });
    this.externalReaders = this.openTerm() === undefined ? undefined : await observe().catch(() => undefined);
  }

  setRootAccess({ remote }: { readonly remote: boolean }): void {
    if (this.server.allowsRemoteRoot === remote) return;
    this.server.allowsRemoteRoot = remote;
    void this.provisionAccounts().then(() => this.disconnectRemoteRoot());
  }

  releaseEvents(holds: readonly string[]): void {
    this.scheduler.releasedHolds = holds;
  }

  setReadOnly(readOnly: boolean): void {
    this.server.isReadOnly = readOnly;
  }

  setSite({ clusterIds, sourceCluster }: SiteIntent): void {
    this.server.clusterIds = clusterIds;
    this.server.sourceCluster = sourceCluster;
    this.site.recordDemotion(sourceCluster?.deposed);
  }

  handleSiteRequest(request: WriterRoleRequest): Promise<WriterRoleResponse> {
    return this.site.handleCommand(request);
  }

  openLink(): Promise<ReplicationLinkSession> {
    return ReplicationLinkSession.open(this.server);
  }

  /** Called before this cluster gives the writer role to a remote cluster, and before it takes that role. */
  protected prepareSite(_session: MysqlSession, _writes: boolean): Promise<void> {
    return Promise.resolve();
  }

  /** `afterMs` delays background work so that clients go first. */
  protected onPrimaryOpened(afterMs = 0): void {
    this.site.onBecamePrimary();
    if (this.site.blocksWrites) return;
    if (afterMs === 0) return this.beginWrites();
    const term = this.writesTerm();
    setTimeout(() => {
      if (term !== undefined && this.writesTerm() === term) this.beginWrites();
    }, afterMs).unref();
  }

  /** Starts the work that only the writer does: provisioning accounts and running scheduled events. */
  private beginWrites(): void {
    void this.provisionAccounts();
    this.scheduler.start();
  }

  setStopped(stopped: boolean): void {
    this.stopped = stopped;
    this.updateDirtyPageFlushing();
  }

  /**
   * A mysqld that is about to stop flushes its dirty pages as soon as no client can write, because a shutdown
   * with gigabytes of them takes minutes. If the stop is cancelled, its options are restored.
   */
  protected updateDirtyPageFlushing(): void {
    const willStop = this.stopped || this.shutdownDeadline !== undefined;
    this.optionManager.setFlushing(willStop && this.openTerm() === undefined);
  }

  async tryBundle(path: string): Promise<void> {
    await this.server.supervisor.request({ do: SUPERVISOR_COMMAND.tryBundle, path });
  }

  explain(statement: string, database: string | undefined): Promise<ExplainResult> {
    return explainAsApplicationUser(this.options, statement, database);
  }

  async listOwnUsers(): Promise<readonly string[]> {
    return [...(await readAgentUsernames(this.server)), LINK_USERNAME];
  }

  listStreamingUsers(): readonly string[] {
    return this.binlogReaders.streamingUsers;
  }

  isExcludedLogin(id: number, user: string): boolean {
    return this.server.auditExclusions.has(id, user);
  }

  async setLogFormat(settings: PodLogSettings): Promise<void> {
    const { supervisor } = this.server;
    await supervisor
      .request({ do: SUPERVISOR_COMMAND.setLogSettings, settings })
      .catch((error: unknown) =>
        this.options.log("failed to change the format of the pod's log", { error: getErrorMessage(error) }),
      );
  }

  async readBundleRejection(): Promise<string | undefined> {
    return (await this.server.readProcessState()).refusedBundle;
  }
}
