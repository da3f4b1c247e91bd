/**
 * mysqld as a process and as sessions, for the verbs: start and kill through the supervisor, one session a
 * purpose.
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

/** The session that kills others' connections. */
const CONTROL = "control";

export interface ServerListener {
  /** Not called for ends that are part of a verb (`withoutExitReports`). */
  onExit(exit: Exit): void;
  /** The pod ends, in so many ms at the latest. */
  onShutdown(limitMs: number): void;
}

export class Server {
  readonly limits: Limits;
  readonly supervisor: SupervisorClient;
  /** Of an encrypted member. */
  readonly keyring: KeyringKeeper | undefined;
  readonly borrowed = new BorrowedLogins();
  readonly logins = new HeldLogins(() => this.session("open"));
  /** k of the last arming; -1 = this agent has not armed mysqld since it started. */
  armedWith = -1;
  /** Other members are on their way into its group: a commit waits for them, and they have to log in here. */
  awaitsLogins = false;
  /** The barrier of this arming was begun: from then on other sessions of the agent may write, too. */
  barrierBegun = false;
  /** The gate was closed and all commits answered: no client can get an OK until the next arming. */
  quiesced = false;
  /** The term in which it had executed all of a primary that closed for it: no transaction is half received. */
  wholeIn: number | undefined;
  /** Members were told to turn to this one, and the leader has not handed over with them there. */
  hasOpenTurn = false;
  /** What the receiver logs in with, also when its connection breaks. */
  receiverPassword: string | undefined;
  /** The replicas' password that this mysqld alone was given (accounts.ts). */
  admitted: string | undefined;
  /** This mysqld has let the agent in. */
  hasServed = false;
  /** This agent has run every startup step on the current mysqld (startupSteps.ts). */
  isStartupComplete = false;
  /** Why a startup step failed. It stays set until a startup succeeds. */
  startupFailure: string | undefined;
  /** The last observation on an encrypted member (tablespaces.ts). */
  tablespaces: TablespaceEncryption | undefined;
  /** The first statement that MySQL rejected when the data were last encrypted, and its error. */
  encryptionError: string | undefined;
  /** Options that this mysqld was not started with, by name: why. */
  refusedOptions: Readonly<Record<string, string>> = {};
  /** Reserved names in people's Secrets, when this member last led: nothing is made of them. */
  reservedNames: readonly ReservedName[] = [];
  /** The last end of a mysqld here that nobody had asked for. */
  lastEnd: SupervisorState["lastEnd"];
  /** When clients could last write here, monotonic ms. */
  ledUntil = -Infinity;
  /** `spec.readOnly`: whether clients may not write where this member leads next. */
  isReadOnly = false;
  /** Whether it was so when this member opened last. */
  openedReadOnly = false;
  /** The own cluster's id, then those it had before a recovery (agent/site). */
  clusterIds: readonly string[] = [];
  /** Another cluster whose data this one follows; undefined = none. */
  followedSite: FollowedSite | undefined;
  /** The latest word that the other has taken the writes by force; the rows say whether it still counts. */
  deposed: Deposed | undefined;
  /** Site rows older than this epoch do not make this cluster the writer. Infinity if its role is unknown. */
  minimumWriterEpoch = 0;
  /** Its rows, when this member opened last. */
  siteRows: readonly SiteRow[] = [];
  /** There is a table that says which of two clusters takes writes. */
  hasSiteTable = false;
  /** Since when it waits for a leader that has not yet got what this member has of the other site. */
  foreignSince: number | undefined;
  /** It began to hand over: nothing may open it until the next arming. */
  handsOver = false;
  /** Whether root may log in from the network; undefined = nobody has said yet. */
  remoteRoot: boolean | undefined;
  /** When this member last led, another account had the place of the one that root needs for it. */
  isRootTaken = false;
  /** Somebody has tried to make the accounts of the Secrets since this agent started. */
  hasProvisioned = false;
  /** The user's own limit for one commit, bytes (commitLimit.ts). */
  askedCommitLimit: number | undefined;
  /** Where it lets other members in (entrance.ts); undefined = it was not asked yet. */
  membersPort: number | undefined;
  /** What it has loaded (certificate.ts). */
  certificates: Readonly<Partial<Record<"mysqld" | "entrance", string>>> = {};
  /** When the one that it shows to clients ends, ms since 1970; undefined = none was loaded yet. */
  certificateEndsAt: number | undefined;
  /** Whom the receiver was last pointed to. */
  source: MemberId | undefined;
  /** How far behind its source this member should apply: for a delayed learner. */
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
      onLost: (error) => options.log("the supervisor is gone", { error: error.message }),
    });
  }

  /** For how long yet clients that want to write may be led here, ms; 0 = no longer. */
  get lateMs(): number {
    return Math.max(0, this.ledUntil + this.limits.lateMs - performance.now());
  }

  get runningPid(): number | undefined {
    return this.pid;
  }

  /** What runs, from the parent itself. */
  async state(): Promise<SupervisorState> {
    const state = await this.supervisor.request({ do: "state" });
    this.pid = state.pid;
    this.lastEnd = state.lastEnd;
    return state;
  }

  /** Resolves when a dead mysqld can no longer write. @throws Error when it does not go. */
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
      // What this session runs may end late: it only kills and reads. If it had to kill its own statements,
      // there would be ever more to kill.
      kill: (id) => (purpose === CONTROL ? undefined : this.kills.end(id)),
    });
    this.sessions.set(purpose, session);
    return session;
  }

  /** Opens those of these sessions that are not. @throws what keeps one from it */
  async openSessions(purposes: readonly string[]): Promise<void> {
    await Promise.all(purposes.map((purpose) => this.session(purpose).open()));
  }

  /**
   * From now on the sessions of a replica (opened now if they are not) or of a primary stay open, and no
   * others.
   */
  keepSessions(of: keyof typeof KEPT_SESSIONS): void {
    this.kept = KEPT_SESSIONS[of];
    // Not waited for: a caller that needs a session which is not there opens it.
    if (of === "replica" && this.pid !== undefined) void this.openSessions(this.kept).catch(() => undefined);
  }

  private closeIdleSessions(): void {
    for (const [purpose, session] of this.sessions)
      if (!this.kept.includes(purpose)) session.closeIfIdle(IDLE_MS);
  }

  /**
   * Resolves when killed statements can no longer take effect: verbs begin only after this (I5, I8). @throws
   * Error when mysqld does not show that in time.
   */
  settled(): Promise<void> {
    return this.kills.settled();
  }

  /**
   * Ends what a previous agent has left running: a batch continues without it, and could start a receiver
   * after this agent has stopped it (I8). However long that takes, `settled` waits for it, too.
   */
  async endPreviousAgent(): Promise<void> {
    await this.kills.endPreviousAgent((await this.options.secrets()).system.username);
  }

  get configFile(): string {
    return join(this.options.paths.run, "my.cnf");
  }

  /** my.cnf text of the user as it is now; a running mysqld may have started with another. */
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

  /** @throws Error when one runs already or the program cannot be started; KeyringClosed */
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
   * An encrypted server has a program and options of its own. New data are made without: they hold accounts
   * alone.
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

  /** Runs `work`, during which ends of mysqld are not reported. */
  async withoutExitReports<T>(work: () => Promise<T>): Promise<T> {
    this.internal += 1;
    try {
      return await work();
    } finally {
      this.internal -= 1;
    }
  }

  /** The next end of mysqld. Ask before causing it. */
  nextExit(): { readonly exit: Promise<Exit>; forget(): void } {
    let waiter: (exit: Exit) => void = () => undefined;
    const exit = new Promise<Exit>((resolve) => (waiter = resolve));
    this.exitWaiters.add(waiter);
    return { exit, forget: () => void this.exitWaiters.delete(waiter) };
  }

  /** SIGKILL; resolves when mysqld is dead. Nothing running is fine. */
  async kill(): Promise<void> {
    const next = this.nextExit();
    const asked = await this.supervisor.request({ do: "signal", signal: "SIGKILL" }).catch(() => undefined);
    if (asked === undefined) next.forget();
    else await next.exit;
  }

  /** @throws the server's error; TimedOut after `limitMs`. */
  async processlist(purpose: string, limitMs?: number): Promise<ProcesslistRow[]> {
    const rows = await this.session(purpose).query("SHOW PROCESSLIST", limitMs);
    return rows.map(processlistRow);
  }

  /** Never rejects: tables of accounts that a dump has replaced must keep no member from starting. */
  async readMembersPort(purpose: string, limitMs?: number): Promise<void> {
    const account = replicationAccount(await this.options.secrets());
    const read = readMembersPort(this.session(purpose), account, limitMs);
    this.membersPort = await read.catch(() => this.membersPort);
  }

  async sets(session: Session): Promise<Sets> {
    return setsOf(await session.batch(READ_SETS));
  }

  /** Ends the agent's own sessions: a mysqld that stops waits 10 s for open sessions. */
  closeSessions(): void {
    for (const session of this.sessions.values()) session.drop(new Error("closed"));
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
    for (const session of this.sessions.values()) session.drop(new Error("mysqld ended"));
    const waiters = [...this.exitWaiters];
    this.exitWaiters.clear();
    for (const waiter of waiters) waiter(exit);
    if (this.internal === 0) this.listener.onExit(exit);
  }
}

/** Retrieved first, then executed: what moves from one to the other in between is in both. */
export const READ_SETS = ["SHOW REPLICA STATUS", "SELECT @@global.gtid_executed executed"] as const;

/** Of the answers to READ_SETS. */
export function setsOf([status = [], set]: readonly (readonly Row[])[]): Sets {
  const retrieved = clean(ofMembers(status)?.["Retrieved_Gtid_Set"]);
  return { retrieved, executed: clean(set?.[0]?.["executed"]) };
}

/** Members replicate by the default channel. A leader may have another beside it (agent/site). */
export const ofMembers = (status: readonly Row[]): Row | undefined =>
  status.find((row) => (row["Channel_Name"] ?? "") === "");

/** Of a channel's status: receiver and applier do. */
export const runs = (status: Row | undefined): boolean =>
  status?.["Replica_IO_Running"] === "Yes" && status["Replica_SQL_Running"] === "Yes";

/** The default channel's status; undefined when it was never configured. */
export async function replicaStatus(session: Session, limitMs?: number): Promise<Row | undefined> {
  return ofMembers(await session.query("SHOW REPLICA STATUS", limitMs));
}

/** A set as the server prints it, without its line breaks. */
export function clean(set: unknown): string {
  return typeof set === "string" ? set.replace(/\s/g, "") : "";
}

/**
 * MySQL's error of a replication thread, for everybody who reaches the pod: without the statement at its end,
 * which may have the hash of a password, and without values of rows. Of a row that cannot be applied the
 * number and the table.
 */
export function withoutValues(error: unknown): string {
  const text = String(error).split(/\s*Query: /)[0] ?? "";
  const [table, code] = [/ on table (\S+?);/.exec(text)?.[1], /Error_code: (?:MY-0*)?(\d+)/.exec(text)?.[1]];
  if (table !== undefined && code !== undefined) return `error ${code} on table ${table}`;
  return text.replace(/(entry|value:?) '.*'(?= for (key|column))/gs, "$1").replace(/(value:?) '.*'/gs, "$1");
}

/** The receiver ended because the source no longer has the binary logs it needs: only a CLONE helps. */
export function isPurged(status: Row | undefined): boolean {
  return (
    status?.["Replica_IO_Running"] === "No" &&
    /purged required binary logs/i.test(String(status["Last_IO_Error"]))
  );
}
