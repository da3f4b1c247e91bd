/**
 * The agent's handle on its mysqld. It starts and kills the process through the supervisor, keeps one session
 * per purpose, and holds the state that the actions share.
 */
import type { DesiredAccounts } from "../../api/wire/users";
import { parseCopyLine } from "../../api/plan/copiedAccounts";
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CORRUPTION_QUERY_TIMEOUT_MS, CorruptionMonitor } from "./storage/corruption";
import { LateWriterGate } from "./clients/lateWriters";
import type { CurrentHost } from "../store/record";
import type { MemberId } from "../topology/member";
import { SUPERVISOR_COMMAND, type MysqldExit, type SupervisorState } from "../supervisor/protocol";
import { AuditExcludedLogins } from "./clients/auditExclusions";
import type { CloneProgress } from "./storage/cloneProgress";
import { DonorArchitectureTracker } from "./storage/donorArchitecture";
import { renderMyCnf, getMysqldTmpdir } from "./config/config";
import { filterUserMyCnf } from "./config/filterUserConfig";
import { readStartupUserConfig } from "./config/lastGoodOptions";
import type { MemberStatus, TablespaceEncryption } from "../../api/wire/memberStatus";
import { WithdrawalGuard } from "./withdrawal/guard";
import { SwitchoverLoginHold } from "./clients/heldLogins";
import { SESSION_IDLE_TIMEOUT_MS, PERSISTENT_SESSIONS_BY_ROLE } from "./connections/ownConnections";
import { OomKillDetector } from "./lifecycle/oomKills";
import { AdminSocketRelay } from "./connections/adminSocket";
import { liftConnectionLimit, liftThroughAdminInterface } from "./connections/connectionLimitLift";
import { createSerialQueue } from "../runtime/serialQueue";
import { FlushProxy } from "./connections/flushProxy";
import { MysqlConnectionKiller } from "./connections/kills";
import { installFileRules } from "../../lib/keyring/fileRules";
import { KeyringManager } from "../../lib/keyring/manager";
import { buildEncryptionOptions } from "../../lib/keyring/options";
import {
  DEFAULT_MYSQLD_LIMITS,
  type MysqldLimits,
  type ManagedMysqldOptions,
  type ReplicaGtidSets,
} from "./options";
import type { ReservedNameInSecret } from "./credentials/secretNames";
import type { DemotionNotice, SourceClusterIntent, WriterHistoryRow } from "../../api/wire/site";
import { queryReplicationPort } from "./connections/replicationPort";
import { MysqlSession, type SqlRow } from "./connections/session";
import { parseProcesslistRow, type ProcesslistRow } from "./clients/processlist";
import { getReplicationAccount, listAgentUsernames } from "./sql";
import { SupervisorClient } from "./lifecycle/supervisorClient";

/** The session that kills other connections. */
const CONTROL = "control";
/** The session that lets the others log in to a full mysqld. */
const LIFT = "lift";
const REJECTED_LOGINS_QUERY = "SHOW GLOBAL STATUS LIKE 'Aborted_connects'";

export interface MysqldLifecycleListener {
  /** Not called for exits that are part of an action (`withoutExitReports`). */
  onExit(exit: MysqldExit): void;
  /** The pod is terminating and will be killed after `limitMs`. */
  onShutdown(limitMs: number): void;
}

/** A primary's executed set before any reset of its GTID history. The times are monotonic milliseconds. */
export interface PrimaryGtidPoll {
  readonly term: number;
  readonly gtids: string;
  /** When the query was sent. */
  readonly at: number;
  /** When a reset was noticed. */
  readonly resetAt?: number;
  /** The last transactions from a source cluster at that time. */
  readonly lastApplied?: string;
}

export class MysqldServer {
  readonly limits: MysqldLimits;
  readonly supervisor: SupervisorClient;
  /** Defined only on an encrypted member. */
  readonly keyring: KeyringManager | undefined;
  /** Decides when this member may admit readers while it is not the primary. */
  readonly lateWriters: LateWriterGate;
  readonly oomKills = new OomKillDetector();
  readonly corruption: CorruptionMonitor;
  readonly auditExclusions = new AuditExcludedLogins();
  readonly loginHold = new SwitchoverLoginHold(() => this.session("open"));
  readonly withdrawals = new WithdrawalGuard({
    session: () => this.session("withdrawals"),
    stateFile: () => join(this.options.paths.runDirectory, "withdrawals.json"),
    readCopyId: async () => parseCopyLine(await this.userConfig()),
    changeInitConnect: (change) => this.loginHold.withHoldSuspended(change),
    log: (text, fields) => this.options.log(text, fields),
  });
  readonly flushProxy = new FlushProxy((text, fields) => this.options.log(text, fields));
  /** -1 if this agent has not armed the current mysqld. */
  requiredAcks = -1;
  /**
   * Other members are joining this member's group. A commit waits for them, so they must be able to log in.
   */
  awaitsLogins = false;
  /** The barrier has started since the last arming, so the agent's other sessions may write too. */
  hasBarrierStarted = false;
  /**
   * The write gate is closed and all commits have returned. No client can get an OK until the next arming.
   */
  quiesced = false;
  /**
   * The term in which this member applied everything from a quiesced primary, so no transaction is partly
   * received.
   */
  fullyAppliedTerm: number | undefined;
  /** Members were repointed to this one for a switchover that the primary has not completed. */
  hasPendingRepoint = false;
  /** The password with which the receiver logs in and reconnects. */
  receiverPassword: string | undefined;
  /** The replication password that was added on this mysqld only (systemAccounts.ts). */
  localReplicationPassword: string | undefined;
  hasAgentLoggedIn = false;
  /** Called when mysqld rejects all of the agent's passwords. */
  onLoginDenied: (() => void) | undefined;
  /** This agent has run every startup step on the current mysqld (startupSteps.ts). */
  isStartupComplete = false;
  /** Why a startup step failed. It stays set until a startup succeeds. */
  startupFailure: string | undefined;
  /** Why the last attempt to start mysqld failed, if the cause has its own remedy. */
  startErrorReason: "KeyringUnavailable" | "OutOfMemory" | "CloneFailed" | undefined;
  /** The last observation on an encrypted member (tablespaces.ts). */
  tablespaces: TablespaceEncryption | undefined;
  /** The first statement that MySQL rejected when the data were last encrypted, and its error. */
  encryptionError: string | undefined;
  /** For each option that mysqld had to be started without, the error that it caused. */
  rejectedOptions: Readonly<Record<string, string>> = {};
  /** The reserved names found in the Secrets when this member was last primary. They are not provisioned. */
  reservedNames: readonly ReservedNameInSecret[] = [];
  lastCrash: MemberStatus["lastEnd"];
  primaryGtids: PrimaryGtidPoll | undefined;
  /** When clients could last write here, in monotonic milliseconds. */
  writableUntil = -Infinity;
  /** `spec.readOnly`, which takes effect the next time that this member opens as primary. */
  isReadOnly = false;
  /** The value of `isReadOnly` when this member last opened as primary. */
  openedReadOnly = false;
  /** This cluster's id, followed by the ids that it had before recoveries (agent/replicaCluster). */
  clusterIds: readonly string[] = [];
  sourceCluster: SourceClusterIntent | undefined;
  /** The latest notice of a forced remote promotion. The site rows decide whether it still applies. */
  demotionNotice: DemotionNotice | undefined;
  /** Site rows older than this epoch do not make this cluster the writer. Infinity if its role is unknown. */
  minimumWriterEpoch = 0;
  /** The rows of the site table when this member last opened as primary. */
  siteRows: readonly WriterHistoryRow[] = [];
  /** The site table, which records which of two clusters accepts writes, exists. */
  hasSiteTable = false;
  /**
   * When this member began waiting for the primary to catch up with it on the remote cluster's transactions.
   */
  remoteCatchUpSince: number | undefined;
  /** A switchover has started. Nothing may reopen this member until the next arming. */
  isSwitchingOver = false;
  /** Whether root may log in from the network. Undefined until the setting has been received. */
  allowsRemoteRoot: boolean | undefined;
  /** When this member was last primary, an unmanaged account had the name and host that remote root needs. */
  hasRootConflict = false;
  /** This agent has tried to provision the accounts from the Secrets. */
  hasProvisioned = false;
  /** Keeps a compromise from falling between the check of a mounted password and the statement that sets it. */
  readonly serialisePasswordChange = createSerialQueue();
  /** Returns what the controller has declared in the current term. */
  getDeclaredAccounts: () => DesiredAccounts | undefined = () => undefined;
  /** The user's own size limit for one commit, in bytes (commitLimit.ts). */
  userCommitLimitBytes: number | undefined;
  /** The options that the intent sets, which the mounted my.cnf may not show yet. */
  onlineOptionNames: readonly string[] = [];
  /** Sets those options. Never rejects. */
  setOnlineOptions: () => Promise<void> = () => Promise.resolve();
  /** The port on which other members connect (replicationPort.ts). Undefined until it has been queried. */
  membersPort: number | undefined;
  /** The source that this member replicates from on the administrative port, because it was full. */
  fullSource: string | undefined;
  /** Digests of the certificates that mysqld has loaded (certificate.ts). */
  certificates: Readonly<Partial<Record<"mysqld" | "entrance", string>>> = {};
  /** When the server certificate expires, in Unix milliseconds. Undefined until one has been loaded. */
  certificateExpiresAt: number | undefined;
  source: MemberId | undefined;
  delayMs = 0;
  /** The transactions that the member replays instead of being cloned, after a power loss or on a new volume. */
  replayedGtids = "";
  cloneProgress: CloneProgress | undefined;
  readonly donorArchitecture = new DonorArchitectureTracker();
  /** The number of clones that were aborted for lack of progress since one last succeeded. */
  stalledClones = 0;
  private readonly sessions = new Map<string, MysqlSession>();
  private persistentSessions: readonly string[] = PERSISTENT_SESSIONS_BY_ROLE.replica;
  private readonly idleTimer = setInterval(
    () => this.closeIdleSessions(),
    SESSION_IDLE_TIMEOUT_MS / 2,
  ).unref();
  private readonly exitWaiters = new Set<(exit: MysqldExit) => void>();
  private readonly connectionKiller = new MysqlConnectionKiller({
    pid: () => this.pid,
    controlSession: () => this.session(CONTROL),
    onDeadlocked: () => {
      this.options.log("killing mysqld, because it has stopped responding to the agent");
      void this.kill();
    },
  });
  private readonly adminSocket: AdminSocketRelay;
  private exitSuppressionDepth = 0;
  private pid: number | undefined;

  constructor(
    readonly options: ManagedMysqldOptions,
    private readonly listener: MysqldLifecycleListener,
  ) {
    this.limits = { ...DEFAULT_MYSQLD_LIMITS, ...options.limits };
    const { encryption, command, log } = options;
    const { datadir } = options.paths;
    this.keyring = encryption && new KeyringManager({ encryption, command, datadir, log });
    this.corruption = new CorruptionMonitor({
      datadir,
      query: (sql) => this.session("corruption").query(sql, CORRUPTION_QUERY_TIMEOUT_MS),
      queryShared: (sql) => this.session("observe").query(sql, CORRUPTION_QUERY_TIMEOUT_MS),
      lastCrash: () => this.lastCrash,
      suspectPages: () => options.getSuspectPages?.(),
      log,
    });
    this.lateWriters = new LateWriterGate({
      isCorrupt: () => this.corruption.status !== undefined,
      service: options.primaryService,
      writableUntil: () => this.writableUntil,
      countRejectedLogins: () => this.countRejectedLogins(),
      now: () => performance.now(),
    });
    this.adminSocket = new AdminSocketRelay({
      mysqlSocket: options.paths.socket,
      liftLimit: () => this.liftConnectionLimit(),
      log,
    });
    this.adminSocket.listen();
    this.supervisor = new SupervisorClient(options.paths.supervisorSocket, {
      onExit: (exit) => this.onExit(exit),
      onShutdown: (limitMs) => listener.onShutdown(limitMs),
      onLost: (error) => options.log("lost the connection to the supervisor", { error: error.message }),
    });
  }

  private async liftConnectionLimit(): Promise<void> {
    const session = this.session(LIFT);
    const secrets = await this.options.secrets();
    if (session.isOpen) return liftConnectionLimit(session, listAgentUsernames(secrets));
    // This login waits for the lift, like the one that caused it.
    void session.open().catch(() => undefined);
    return liftThroughAdminInterface(this.options, getReplicationAccount(secrets));
  }

  /** Reuses an open session, because writers are waiting for the new primary. */
  async countRejectedLogins(): Promise<number> {
    const row = await this.session("observe").row(REJECTED_LOGINS_QUERY, this.limits.readOnlyTimeoutMs);
    return Number(row["Value"]);
  }

  get runningPid(): number | undefined {
    return this.pid;
  }

  /** Fetches the process state from the supervisor, which is mysqld's parent. */
  async readProcessState(): Promise<SupervisorState> {
    const state = await this.supervisor.request({ do: "state" });
    this.pid = state.pid;
    this.lastCrash = this.oomKills.explainLastEnd(state);
    return state;
  }

  /** Resolves when a dying mysqld can no longer write. @throws Error if the process does not exit */
  async waitUntilExited(): Promise<void> {
    await this.supervisor.request({ do: SUPERVISOR_COMMAND.awaitExit });
  }

  session(purpose: string): MysqlSession {
    const found = this.sessions.get(purpose);
    if (found !== undefined) return found;
    const session = new MysqlSession({
      socketPath: this.options.paths.socket,
      account: async () => {
        // If a full mysqld has only its one extra connection left, no other session must take it.
        if (purpose !== LIFT && !this.hasAgentLoggedIn) await this.session(LIFT).open();
        return (await this.options.secrets()).system;
      },
      onOpened: (id) => {
        this.hasAgentLoggedIn = true;
        this.connectionKiller.onOpened(id);
      },
      onDenied: () => this.onLoginDenied?.(),
      // The control session only kills and reads, so its statements may safely finish late. Killing them
      // would create ever more statements to kill.
      kill: (id) => (purpose === CONTROL ? undefined : this.connectionKiller.kill(id)),
    });
    this.sessions.set(purpose, session);
    return session;
  }

  /** Opens the sessions that are not open yet. @throws the first connection error */
  async openSessions(purposes: readonly string[]): Promise<void> {
    await Promise.all(purposes.map((purpose) => this.session(purpose).open()));
  }

  /** Keeps only the given role's sessions open while idle. A replica's sessions are opened immediately. */
  keepSessions(role: keyof typeof PERSISTENT_SESSIONS_BY_ROLE): void {
    this.persistentSessions = PERSISTENT_SESSIONS_BY_ROLE[role];
    // There is no need to wait, because a caller opens any session that is still closed.
    if (role === "replica" && this.pid !== undefined)
      void this.openSessions(this.persistentSessions).catch(() => undefined);
  }

  private closeIdleSessions(): void {
    for (const [purpose, session] of this.sessions)
      if (!this.persistentSessions.includes(purpose)) session.closeIfIdle(SESSION_IDLE_TIMEOUT_MS);
  }

  /**
   * Resolves when killed statements can no longer take effect. Actions start only after this (I5, I8).
   * @throws Error if mysqld does not confirm it in time
   */
  waitForKilledStatements(): Promise<void> {
    return this.connectionKiller.waitUntilSettled();
  }

  /**
   * Kills the statements that a previous agent left running. A batch outlives its agent and could start a
   * receiver that this agent has stopped (I8). `waitForKilledStatements` also waits for this, however long it
   * takes.
   */
  async killPreviousAgentSessions(): Promise<void> {
    await this.connectionKiller.killPreviousAgentSessions((await this.options.secrets()).system.username);
  }

  get configFile(): string {
    return join(this.options.paths.runDirectory, "my.cnf");
  }

  /** Agents of every release write `configFile` only to start mysqld, and it is deleted with the pod. */
  get currentHost(): CurrentHost {
    return { bootId: this.options.bootId, isNewPod: !existsSync(this.configFile) };
  }

  /** Reads the user's current my.cnf text. A running mysqld may have started with an older version. */
  userConfig(): Promise<string> {
    return readFile(this.options.paths.userConfig, "utf8").catch(() => "");
  }

  async writeConfig(userConfig: string): Promise<void> {
    await mkdir(this.options.paths.runDirectory, { recursive: true });
    await mkdir(getMysqldTmpdir(this.options.paths), { recursive: true });
    const { droppedLines } = filterUserMyCnf(userConfig, this.options);
    if (droppedLines.length > 0)
      this.options.log("ignoring reserved options and directives in my.cnf of the ConfigMap", {
        droppedLines,
      });
    await writeFile(this.configFile, renderMyCnf(userConfig, this.options), { mode: 0o600 });
  }

  /**
   * @throws Error if mysqld is already running or cannot be executed, or if the keyring cannot be decrypted
   */
  async launch(kind: "serve" | "initialise", requestedArgs: readonly string[]): Promise<void> {
    const { command: commandLine, args } = await this.buildCommandLine(kind, requestedArgs);
    const [command = "", ...leading] = commandLine;
    const { socket, runDirectory } = this.options.paths;
    const { encryption } = this.options;
    const hasFileRules = kind === "serve" && encryption?.temporary !== undefined && encryption.binlog;
    this.requiredAcks = -1;
    this.quiesced = this.hasAgentLoggedIn = this.isStartupComplete = false;
    this.certificates = {};
    this.certificateExpiresAt = undefined;
    this.oomKills.recordStart();
    const remove = [socket, `${socket}.lock`];
    const state = await this.supervisor.request({
      do: "start",
      kind,
      command,
      args: [...leading, ...args],
      env: { ...this.options.environment, ...(hasFileRules && installFileRules(runDirectory)) },
      remove,
    });
    this.pid = state.pid;
  }

  /**
   * An encrypted server has its own executable path and options. Initialisation runs without them, because a
   * new data directory holds only accounts.
   */
  private async buildCommandLine(
    kind: "serve" | "initialise",
    args: readonly string[],
  ): Promise<{ readonly command: readonly string[]; readonly args: readonly string[] }> {
    const { encryption, command } = this.options;
    if (kind === "initialise" || encryption === undefined || this.keyring === undefined)
      return { command, args };
    const program = await this.keyring.prepare();
    const more = Object.entries({ ...program.options, ...buildEncryptionOptions(encryption.binlog) });
    return {
      command: program.command,
      args: [...args, ...more.map(([name, value]) => `--${name.replaceAll("_", "-")}=${value}`)],
    };
  }

  async withoutExitReports<T>(work: () => Promise<T>): Promise<T> {
    this.exitSuppressionDepth += 1;
    try {
      return await work();
    } finally {
      this.exitSuppressionDepth -= 1;
    }
  }

  /** Returns a promise for mysqld's next exit. Call this before causing the exit. */
  nextExit(): { readonly exit: Promise<MysqldExit>; forget(): void } {
    let waiter: (exit: MysqldExit) => void = () => undefined;
    const exit = new Promise<MysqldExit>((resolve) => (waiter = resolve));
    this.exitWaiters.add(waiter);
    return { exit, forget: () => void this.exitWaiters.delete(waiter) };
  }

  /** Sends SIGKILL and resolves when mysqld is dead. Does nothing if mysqld is not running. */
  async kill(): Promise<void> {
    const next = this.nextExit();
    const response = await this.supervisor
      .request({ do: "signal", signal: "SIGKILL" })
      .catch(() => undefined);
    if (response === undefined) next.forget();
    else await next.exit;
  }

  /** @throws the server's error; QueryTimeoutError after `limitMs` */
  async processlist(purpose: string, limitMs?: number): Promise<ProcesslistRow[]> {
    const rows = await this.session(purpose).query("SHOW PROCESSLIST", limitMs);
    return rows.map(parseProcesslistRow);
  }

  /** Never rejects, because grant tables that a dump has replaced must not prevent a member from starting. */
  async readMembersPort(purpose: string, limitMs?: number): Promise<void> {
    const account = getReplicationAccount(await this.options.secrets());
    const read = readStartupUserConfig(this.configFile).then((config = "") =>
      queryReplicationPort(this.session(purpose), account, config, limitMs),
    );
    this.membersPort = await read.catch(() => this.membersPort);
  }

  async readGtidSets(session: MysqlSession): Promise<ReplicaGtidSets> {
    return parseReplicaGtidSets(await session.batch(GTID_SETS_QUERIES));
  }

  /** Closes the agent's sessions. At shutdown, mysqld would wait 10 s for them. */
  closeSessions(): void {
    for (const session of this.sessions.values()) session.drop(new Error("the agent closed the session"));
  }

  close(): void {
    clearInterval(this.idleTimer);
    this.closeSessions();
    this.adminSocket.close();
    this.flushProxy.release();
    this.supervisor.close();
  }

  private onExit(exit: MysqldExit): void {
    this.pid = undefined;
    this.requiredAcks = -1;
    this.auditExclusions.clear();
    for (const session of this.sessions.values()) session.drop(new Error("mysqld exited"));
    const waiters = [...this.exitWaiters];
    this.exitWaiters.clear();
    for (const waiter of waiters) waiter(exit);
    if (this.exitSuppressionDepth === 0) this.listener.onExit(exit);
  }
}

/** The retrieved set is read before the executed set, so a transaction applied in between appears in both. */
export const GTID_SETS_QUERIES = ["SHOW REPLICA STATUS", "SELECT @@global.gtid_executed executed"] as const;

export function parseReplicaGtidSets([status = [], set]: readonly (readonly SqlRow[])[]): ReplicaGtidSets {
  const retrieved = stripGtidWhitespace(findDefaultChannel(status)?.["Retrieved_Gtid_Set"]);
  return { retrieved, executed: stripGtidWhitespace(set?.[0]?.["executed"]) };
}

/** Members replicate over the default channel. A primary may have a second channel (agent/replicaCluster). */
export const findDefaultChannel = (status: readonly SqlRow[]): SqlRow | undefined =>
  status.find((row) => (row["Channel_Name"] ?? "") === "");

export const isChannelRunning = (status: SqlRow | undefined): boolean =>
  status?.["Replica_IO_Running"] === "Yes" && status["Replica_SQL_Running"] === "Yes";

/** The default channel's status; undefined when it was never configured. */
export async function readReplicaStatus(
  session: MysqlSession,
  limitMs?: number,
): Promise<SqlRow | undefined> {
  return findDefaultChannel(await session.query("SHOW REPLICA STATUS", limitMs));
}

/** The server prints GTID sets with line breaks. */
export function stripGtidWhitespace(set: unknown): string {
  return typeof set === "string" ? set.replace(/\s/g, "") : "";
}

/**
 * Makes a MySQL error safe to show to anyone who can reach the pod. Removes row values and the trailing
 * statement, which may contain a password hash. For a row that cannot be applied, only the error number and
 * table remain.
 */
export function redactMysqlError(error: unknown): string {
  const text = String(error).split(/\s*Query: /)[0] ?? "";
  const [table, code] = [/ on table (\S+?);/.exec(text)?.[1], /Error_code: (?:MY-0*)?(\d+)/.exec(text)?.[1]];
  if (table !== undefined && code !== undefined) return `error ${code} on table ${table}`;
  return text.replace(/(entry|value:?) '.*'(?= for (key|column))/gs, "$1").replace(/(value:?) '.*'/gs, "$1");
}

/** True if the receiver stopped because it needs those logs. Only a clone helps. */
export function hasSourcePurgedBinlogs(status: SqlRow | undefined): boolean {
  return (
    status?.["Replica_IO_Running"] === "No" &&
    /purged required binary logs/i.test(String(status["Last_IO_Error"]))
  );
}
