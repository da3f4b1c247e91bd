/**
 * The agent's handle on its mysqld. It starts and kills the process through the supervisor, keeps one session
 * per purpose, and holds the state that the actions share.
 */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { MemberId } from "../topology/member";
import type { Exit, SupervisorState } from "../supervisor/protocol";
import { BorrowedLogins } from "./borrowed";
import { renderConfig, temporaryDirectory } from "./config";
import { filterUserConfig } from "./filterUserConfig";
import type { TablespaceEncryption } from "../../api/wire/memberStatus";
import { HeldLogins } from "./heldLogins";
import { IDLE_MS, KEPT_SESSIONS } from "./ownConnections";
import { KilledConnections } from "./kills";
import { KeyringKeeper } from "../../keyring/keeper";
import { encryptionOptions } from "../../keyring/options";
import { DEFAULT_LIMITS, type Limits, type MysqlOptions, type Sets } from "./options";
import type { ReservedName } from "./secretNames";
import type { Deposed, FollowedSite, SiteRow } from "../../api/wire/site";
import { readMembersPort } from "./entrance";
import { Session, type Row } from "./session";
import { processlistRow, type ProcesslistRow } from "./processlist";
import { replicationAccount } from "./sql";
import { SupervisorClient } from "./supervisorClient";

/** The session that kills other connections. */
const CONTROL = "control";

export interface ServerListener {
  /** Not called for exits that are part of an action (`withoutExitReports`). */
  onExit(exit: Exit): void;
  /** The pod is terminating and will be killed after `limitMs`. */
  onShutdown(limitMs: number): void;
}

export class Server {
  readonly limits: Limits;
  readonly supervisor: SupervisorClient;
  /** Defined only on an encrypted member. */
  readonly keyring: KeyringKeeper | undefined;
  readonly borrowed = new BorrowedLogins();
  readonly logins = new HeldLogins(() => this.session("open"));
  /**
   * The number of acknowledgements that commits wait for, or -1 if this agent has not armed the current
   * mysqld.
   */
  armedWith = -1;
  /**
   * Other members are joining this member's group. A commit waits for them, so they must be able to log in.
   */
  awaitsLogins = false;
  /** The barrier has started since the last arming, so the agent's other sessions may write too. */
  barrierBegun = false;
  /**
   * The write gate is closed and all commits have returned. No client can get an OK until the next arming.
   */
  quiesced = false;
  /**
   * The term in which this member applied everything from a quiesced primary, so no transaction is partly
   * received.
   */
  wholeIn: number | undefined;
  /** Members were repointed to this one for a switchover that the primary has not completed. */
  hasOpenTurn = false;
  /** The password with which the receiver logs in and reconnects. */
  receiverPassword: string | undefined;
  /** The replication password that was added on this mysqld only (accounts.ts). */
  admitted: string | undefined;
  /** The agent has logged in to the current mysqld. */
  hasServed = false;
  /** This agent has run every startup step on the current mysqld (startupSteps.ts). */
  isStartupComplete = false;
  /** Why a startup step failed. It stays set until a startup succeeds. */
  startupFailure: string | undefined;
  /** Set if the last attempt to start mysqld failed because the keyring could not be read. */
  startErrorReason: "KeyringUnavailable" | undefined;
  /** The last observation on an encrypted member (tablespaces.ts). */
  tablespaces: TablespaceEncryption | undefined;
  /** The first statement that MySQL rejected when the data were last encrypted, and its error. */
  encryptionError: string | undefined;
  /** For each option that mysqld had to be started without, the error that it caused. */
  refusedOptions: Readonly<Record<string, string>> = {};
  /** The reserved names found in the Secrets when this member was last primary. They are not provisioned. */
  reservedNames: readonly ReservedName[] = [];
  /** The last unexpected exit of mysqld. */
  lastEnd: SupervisorState["lastEnd"];
  /** When clients could last write here, in monotonic milliseconds. */
  ledUntil = -Infinity;
  /** `spec.readOnly`, which takes effect the next time that this member opens as primary. */
  isReadOnly = false;
  /** The value of `isReadOnly` when this member last opened as primary. */
  openedReadOnly = false;
  /** This cluster's id, followed by the ids that it had before recoveries (agent/site). */
  clusterIds: readonly string[] = [];
  /** The remote cluster that this one replicates from, if any. */
  followedSite: FollowedSite | undefined;
  /**
   * The latest notice that the remote cluster was promoted by force. The site rows decide whether it still
   * applies.
   */
  deposed: Deposed | undefined;
  /** Site rows older than this epoch do not make this cluster the writer. Infinity if its role is unknown. */
  minimumWriterEpoch = 0;
  /** The rows of the site table when this member last opened as primary. */
  siteRows: readonly SiteRow[] = [];
  /** The site table, which records which of two clusters accepts writes, exists. */
  hasSiteTable = false;
  /**
   * When this member began waiting for the primary to catch up with it on the remote cluster's transactions.
   */
  foreignSince: number | undefined;
  /** A switchover has started. Nothing may reopen this member until the next arming. */
  handsOver = false;
  /** Whether root may log in from the network. Undefined until the setting has been received. */
  remoteRoot: boolean | undefined;
  /** When this member was last primary, an unmanaged account had the name and host that remote root needs. */
  isRootTaken = false;
  /** This agent has tried to provision the accounts from the Secrets. */
  hasProvisioned = false;
  /** The user's own size limit for one commit, in bytes (commitLimit.ts). */
  askedCommitLimit: number | undefined;
  /** The port on which other members connect (replicationPort.ts). Undefined until it has been queried. */
  membersPort: number | undefined;
  /** Digests of the certificates that mysqld has loaded (certificate.ts). */
  certificates: Readonly<Partial<Record<"mysqld" | "entrance", string>>> = {};
  /** When the server certificate expires, in Unix milliseconds. Undefined until one has been loaded. */
  certificateEndsAt: number | undefined;
  /** The member that the receiver was last pointed to. */
  source: MemberId | undefined;
  /** The configured replication delay of a delayed read replica. */
  delayMs = 0;
  private readonly sessions = new Map<string, Session>();
  private kept: readonly string[] = KEPT_SESSIONS.replica;
  private readonly resting = setInterval(() => this.closeIdleSessions(), IDLE_MS / 2).unref();
  private readonly exitWaiters = new Set<(exit: Exit) => void>();
  private readonly kills = new KilledConnections({
    pid: () => this.pid,
    control: () => this.session(CONTROL),
  });
  private internal = 0;
  private pid: number | undefined;

  constructor(
    readonly options: MysqlOptions,
    private readonly listener: ServerListener,
  ) {
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    const { encryption, command, log } = options;
    const { datadir } = options.paths;
    this.keyring = encryption && new KeyringKeeper({ encryption, command, datadir, log });
    this.supervisor = new SupervisorClient(options.paths.supervisorSocket, {
      onExit: (exit) => this.onExit(exit),
      onShutdown: (limitMs) => listener.onShutdown(limitMs),
      onLost: (error) => options.log("lost the connection to the supervisor", { error: error.message }),
    });
  }

  /** How much longer writers may still be routed to this former primary. Zero once that time has passed. */
  get lateMs(): number {
    return Math.max(0, this.ledUntil + this.limits.lateMs - performance.now());
  }

  get runningPid(): number | undefined {
    return this.pid;
  }

  /** Fetches the process state from the supervisor, which is mysqld's parent. */
  async state(): Promise<SupervisorState> {
    const state = await this.supervisor.request({ do: "state" });
    this.pid = state.pid;
    this.lastEnd = state.lastEnd;
    return state;
  }

  /** Resolves when a dying mysqld can no longer write. @throws Error if the process does not exit */
  async gone(): Promise<void> {
    await this.supervisor.request({ do: "gone" });
  }

  session(purpose: string): Session {
    const found = this.sessions.get(purpose);
    if (found !== undefined) return found;
    const session = new Session({
      socketPath: this.options.paths.socket,
      account: async () => (await this.options.secrets()).system,
      opened: (id) => {
        this.hasServed = true;
        this.kills.onOpened(id);
      },
      // The control session only kills and reads, so its statements may safely finish late. Killing them
      // would create ever more statements to kill.
      kill: (id) => (purpose === CONTROL ? undefined : this.kills.end(id)),
    });
    this.sessions.set(purpose, session);
    return session;
  }

  /** Opens the sessions that are not open yet. @throws the first connection error */
  async openSessions(purposes: readonly string[]): Promise<void> {
    await Promise.all(purposes.map((purpose) => this.session(purpose).open()));
  }

  /** Keeps only the given role's sessions open while idle. A replica's sessions are opened immediately. */
  keepSessions(of: keyof typeof KEPT_SESSIONS): void {
    this.kept = KEPT_SESSIONS[of];
    // There is no need to wait, because a caller opens any session that is still closed.
    if (of === "replica" && this.pid !== undefined) void this.openSessions(this.kept).catch(() => undefined);
  }

  private closeIdleSessions(): void {
    for (const [purpose, session] of this.sessions)
      if (!this.kept.includes(purpose)) session.closeIfIdle(IDLE_MS);
  }

  /**
   * Resolves when killed statements can no longer take effect. Actions start only after this (I5, I8).
   * @throws Error if mysqld does not confirm it in time
   */
  settled(): Promise<void> {
    return this.kills.settled();
  }

  /**
   * Kills the statements that a previous agent left running. A batch outlives its agent and could start a
   * receiver that this agent has stopped (I8). `waitForKilledStatements` also waits for this, however long it
   * takes.
   */
  async endPreviousAgent(): Promise<void> {
    await this.kills.endPreviousAgent((await this.options.secrets()).system.username);
  }

  get configFile(): string {
    return join(this.options.paths.run, "my.cnf");
  }

  /** Reads the user's current my.cnf text. A running mysqld may have started with an older version. */
  userConfig(): Promise<string> {
    return readFile(this.options.paths.userConfig, "utf8").catch(() => "");
  }

  async writeConfig(userConfig: string): Promise<void> {
    await mkdir(this.options.paths.run, { recursive: true });
    await mkdir(temporaryDirectory(this.options.paths), { recursive: true });
    const { droppedLines } = filterUserConfig(userConfig, this.options);
    if (droppedLines.length > 0)
      this.options.log("ignoring reserved options and directives in my.cnf of the ConfigMap", {
        droppedLines,
      });
    await writeFile(this.configFile, renderConfig(userConfig, this.options), { mode: 0o600 });
  }

  /**
   * @throws Error if mysqld is already running or cannot be executed, or if the keyring cannot be decrypted
   */
  async launch(kind: "serve" | "initialise", given: readonly string[]): Promise<void> {
    const { command: words, args } = await this.frame(kind, given);
    const [command = "", ...leading] = words;
    const { socket } = this.options.paths;
    this.armedWith = -1;
    this.quiesced = this.hasServed = this.isStartupComplete = false;
    this.certificates = {};
    this.certificateEndsAt = undefined;
    const remove = [socket, `${socket}.lock`];
    const state = await this.supervisor.request({
      do: "start",
      kind,
      command,
      args: [...leading, ...args],
      env: this.options.environment ?? {},
      remove,
    });
    this.pid = state.pid;
  }

  /**
   * An encrypted server has its own executable path and options. Initialisation runs without them, because a
   * new data directory holds only accounts.
   */
  private async frame(
    kind: "serve" | "initialise",
    args: readonly string[],
  ): Promise<{ readonly command: readonly string[]; readonly args: readonly string[] }> {
    const { encryption, command } = this.options;
    if (kind === "initialise" || encryption === undefined || this.keyring === undefined)
      return { command, args };
    const program = await this.keyring.prepare();
    const more = Object.entries({ ...program.options, ...encryptionOptions(encryption.binlog) });
    return {
      command: program.command,
      args: [...args, ...more.map(([name, value]) => `--${name.replaceAll("_", "-")}=${value}`)],
    };
  }

  /** Runs `work` without reporting mysqld's exits to the listener. */
  async withoutExitReports<T>(work: () => Promise<T>): Promise<T> {
    this.internal += 1;
    try {
      return await work();
    } finally {
      this.internal -= 1;
    }
  }

  /** Returns a promise for mysqld's next exit. Call this before causing the exit. */
  nextExit(): { readonly exit: Promise<Exit>; forget(): void } {
    let waiter: (exit: Exit) => void = () => undefined;
    const exit = new Promise<Exit>((resolve) => (waiter = resolve));
    this.exitWaiters.add(waiter);
    return { exit, forget: () => void this.exitWaiters.delete(waiter) };
  }

  /** Sends SIGKILL and resolves when mysqld is dead. Does nothing if mysqld is not running. */
  async kill(): Promise<void> {
    const next = this.nextExit();
    const asked = await this.supervisor.request({ do: "signal", signal: "SIGKILL" }).catch(() => undefined);
    if (asked === undefined) next.forget();
    else await next.exit;
  }

  /** @throws the server's error; QueryTimeoutError after `limitMs` */
  async processlist(purpose: string, limitMs?: number): Promise<ProcesslistRow[]> {
    const rows = await this.session(purpose).query("SHOW PROCESSLIST", limitMs);
    return rows.map(processlistRow);
  }

  /** Never rejects, because grant tables that a dump has replaced must not prevent a member from starting. */
  async readMembersPort(purpose: string, limitMs?: number): Promise<void> {
    const account = replicationAccount(await this.options.secrets());
    const read = readMembersPort(this.session(purpose), account, limitMs);
    this.membersPort = await read.catch(() => this.membersPort);
  }

  async sets(session: Session): Promise<Sets> {
    return setsOf(await session.batch(READ_SETS));
  }

  /** Closes the agent's sessions. At shutdown, mysqld would wait 10 s for them. */
  closeSessions(): void {
    for (const session of this.sessions.values()) session.drop(new Error("the agent closed the session"));
  }

  close(): void {
    clearInterval(this.resting);
    this.closeSessions();
    this.supervisor.close();
  }

  private onExit(exit: Exit): void {
    this.pid = undefined;
    this.armedWith = -1;
    this.borrowed.forget();
    for (const session of this.sessions.values()) session.drop(new Error("mysqld exited"));
    const waiters = [...this.exitWaiters];
    this.exitWaiters.clear();
    for (const waiter of waiters) waiter(exit);
    if (this.internal === 0) this.listener.onExit(exit);
  }
}

/** The retrieved set is read before the executed set, so a transaction applied in between appears in both. */
export const READ_SETS = ["SHOW REPLICA STATUS", "SELECT @@global.gtid_executed executed"] as const;

/** Parses the results of GTID_SETS_QUERIES. */
export function setsOf([status = [], set]: readonly (readonly Row[])[]): Sets {
  const retrieved = clean(ofMembers(status)?.["Retrieved_Gtid_Set"]);
  return { retrieved, executed: clean(set?.[0]?.["executed"]) };
}

/** Members replicate over the default channel. A primary may have a second channel (agent/site). */
export const ofMembers = (status: readonly Row[]): Row | undefined =>
  status.find((row) => (row["Channel_Name"] ?? "") === "");

/** Whether both the receiver and the applier are running. */
export const runs = (status: Row | undefined): boolean =>
  status?.["Replica_IO_Running"] === "Yes" && status["Replica_SQL_Running"] === "Yes";

/** The default channel's status; undefined when it was never configured. */
export async function replicaStatus(session: Session, limitMs?: number): Promise<Row | undefined> {
  return ofMembers(await session.query("SHOW REPLICA STATUS", limitMs));
}

/** The server prints GTID sets with line breaks. */
export function clean(set: unknown): string {
  return typeof set === "string" ? set.replace(/\s/g, "") : "";
}

/**
 * Makes a MySQL error safe to show to anyone who can reach the pod. Removes row values and the trailing
 * statement, which may contain a password hash. For a row that cannot be applied, only the error number and
 * table remain.
 */
export function withoutValues(error: unknown): string {
  const text = String(error).split(/\s*Query: /)[0] ?? "";
  const [table, code] = [/ on table (\S+?);/.exec(text)?.[1], /Error_code: (?:MY-0*)?(\d+)/.exec(text)?.[1]];
  if (table !== undefined && code !== undefined) return `error ${code} on table ${table}`;
  return text.replace(/(entry|value:?) '.*'(?= for (key|column))/gs, "$1").replace(/(value:?) '.*'/gs, "$1");
}

/**
 * Whether the receiver stopped because the source has purged binary logs that it needs. Only a clone helps.
 */
export function isPurged(status: Row | undefined): boolean {
  return (
    status?.["Replica_IO_Running"] === "No" &&
    /purged required binary logs/i.test(String(status["Last_IO_Error"]))
  );
}
