/**
 * Test members with a real supervisor and mysqld. The agent's MySQL layer runs in the test process, and the
 * test starts actions as the Raft core would.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { createRaftMysqld, type RaftMysqld } from "../../../agent/raft/mysqld";
import type { MysqldLimits, ManagedMysqldOptions, AccountSecrets } from "../../../agent/mysqld/options";
import type { RaftEvent, RaftTerm, MysqldAction, MysqldActionEvent } from "../../../agent/raft/core/types";
import { openAgentStateStore, type AgentStateStore } from "../../../agent/store/store";
import type { TemporarySpace } from "../../../api/wire/paths";
import { createLoopbackCertificates } from "./certificates";
import { queryExecutedGtidText } from "../process/checksums";
import { waitUntil } from "../waits";
import { openConnection, queryOnNewConnection } from "../process/query";
import { SMALL_MYSQLD_OPTIONS } from "../process/options";
import { prepareMysqlPackage } from "../process/mysqlPackage";
import { copyDataDirectoryTemplate } from "../process/template";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";

/** Long fencing timeouts, so that a slow machine does not get mysqld killed. */
export const LONG_FENCE_TIMEOUTS = { fenceTimeoutMs: 20_000, readOnlyTimeoutMs: 20_000 };
/** Long enough for mysqld to start on a busy machine. */
export const MYSQLD_BOOT_TIMEOUT_MS = 120_000;
export const LAB_CLUSTER_ID = "c1c1c1c1-0000-4000-8000-000000000001";
export const LAB_SECRETS = {
  system: { username: "porpoise", password: "system'pw" },
  root: { username: "root", password: "root-pw" },
  app: { username: "app", password: "app-pw", database: "app" },
};

export interface LabMemberOptions {
  readonly limits?: Partial<MysqldLimits>;
  readonly graceMs?: number;
  /** The agent command for the supervisor. Defaults to `sleep`, because the test acts as the agent. */
  readonly agentCommand?: readonly string[];
  readonly userConfig?: string;
  readonly cpuCount?: number;
  /** Without it, an encrypted member is like a pod from before 0.8.0. */
  readonly temporary?: TemporarySpace;
  /** Replaces the options of a small server, which override `userConfig`. */
  readonly sizeOptions?: Readonly<Record<string, string>>;
  readonly fetchPeerStatus?: ManagedMysqldOptions["fetchPeerStatus"];
}

/** A set of members in a temporary directory. */
export class MysqldLab {
  private readonly members = new Map<string, LabMember>();
  /** Address overrides by member ID, which apply from the next `follow` action. */
  readonly addressOverrides = new Map<string, { readonly host: string; readonly port: number }>();
  /** The last observed address of each member, by ID. */
  readonly observedAddresses = new Map<string, string>();
  private readonly mysqlPackage = prepareMysqlPackage();
  private constructor(
    readonly directory: string,
    private readonly isEncrypted: boolean,
  ) {}

  /** With `encryptionKey`, all members encrypt their data. */
  static async open({ encryptionKey }: { readonly encryptionKey?: string } = {}): Promise<MysqldLab> {
    const lab = new MysqldLab(await mkdtemp(join(tmpdir(), "porpoise-")), encryptionKey !== undefined);
    await mkdir(join(lab.directory, "keyring"));
    if (encryptionKey !== undefined) await writeFile(join(lab.directory, "keyring/current"), encryptionKey);
    createLoopbackCertificates(
      join(lab.directory, "tls"),
      [11, 12, 13].map((last) => `127.0.9.${last}`),
    );
    return lab;
  }

  /** Creates member 1, 2 or 3 without starting its mysqld. */
  async member(number: number, options: LabMemberOptions = {}): Promise<LabMember> {
    const member = await LabMember.create(this, number, options);
    this.members.set(member.id, member);
    return member;
  }

  /** Like `member`, but with a freshly initialised data directory from the cache. */
  async memberWithData(number: number, options: LabMemberOptions = {}): Promise<LabMember> {
    const member = await this.member(number, options);
    await copyDataDirectoryTemplate(member.options.paths.datadir, member.secrets, this.mysqlPackage);
    return member;
  }

  address(id: string): { readonly host: string; readonly port: number } {
    const detour = this.addressOverrides.get(id);
    if (detour !== undefined) return detour;
    const member = this.members.get(id);
    // As for a deleted pod, the name does not resolve.
    if (member === undefined) return { host: `${id}.invalid`, port: 23306 };
    return { host: member.host, port: member.port };
  }

  optionsFor(member: LabMember, store: AgentStateStore, options: LabMemberOptions): ManagedMysqldOptions {
    const { directory, id, host, port, number } = member;
    const keyring = { secretName: "keyring", key: "key", secret: join(this.directory, "keyring") };
    return {
      ...(this.isEncrypted && {
        encryption: {
          ...keyring,
          folder: join(directory, "memory"),
          binlog: true,
          temporary: options.temporary,
        },
      }),
      memberId: id,
      paths: {
        datadir: join(directory, "mysql"),
        runDirectory: directory,
        socket: join(directory, "s.sock"),
        supervisorSocket: join(directory, "sup.sock"),
        discardedDirectory: join(directory, "discarded"),
        userConfig: join(directory, "user.cnf"),
        serverTls: join(this.directory, "tls"),
        agentTls: join(this.directory, "tls"),
      },
      command: [this.mysqlPackage.command],
      serverId: 100 + number,
      port,
      bindAddress: host,
      reportHost: host,
      address: host,
      bootId: "this-boot",
      prefersRelaxedDurability: () => false,
      cpuCount: options.cpuCount,
      config: { ...(options.sizeOptions ?? SMALL_MYSQLD_OPTIONS), ...this.mysqlPackage.config },
      rootHosts: ["localhost"],
      resolveHostname: (memberId) => this.address(memberId),
      resolveAddress: (memberId) => this.address(memberId),
      getLastAddress: (memberId) => this.observedAddresses.get(memberId),
      isAddressReassigned: (memberId, address) =>
        [...this.observedAddresses].some(([id, at]) => at === address && id !== memberId),
      secrets: () => Promise.resolve(member.secrets),
      hostState: store,
      limits: options.limits,
      fetchPeerStatus: options.fetchPeerStatus,
      log: (text, fields) => member.logLines.push(`${text} ${JSON.stringify(fields ?? {})}`),
    };
  }

  async close(): Promise<void> {
    for (const member of this.members.values()) {
      await member.stop();
      await member.store.close();
    }
    await rm(this.directory, { recursive: true, force: true });
  }
}

type ActionResult = MysqldActionEvent | Extract<RaftEvent, { type: "mysqldExited" | "receiverLost" }>;

export class LabMember {
  readonly id: string;
  readonly host: string;
  readonly port = 23306;
  readonly directory: string;
  readonly events: RaftEvent[] = [];
  readonly logLines: string[] = [];
  secrets: AccountSecrets = LAB_SECRETS;
  /** Set to false to simulate peers that run an earlier release. */
  mysql!: RaftMysqld;
  store!: AgentStateStore;
  supervisor!: ChildProcess;
  options!: ManagedMysqldOptions;

  private constructor(
    lab: MysqldLab,
    readonly number: number,
  ) {
    this.id = `m-${number}.00000000`;
    this.host = `127.0.9.${10 + number}`;
    this.directory = join(lab.directory, `m${number}`);
  }

  static async create(lab: MysqldLab, number: number, options: LabMemberOptions): Promise<LabMember> {
    const member = new LabMember(lab, number);
    await mkdir(member.directory, { recursive: true });
    member.store = await openAgentStateStore(join(member.directory, "agent"), `m-${number}`);
    await writeFile(join(member.directory, "user.cnf"), options.userConfig ?? "");
    member.options = lab.optionsFor(member, member.store, options);
    await member.startSupervisor(options);
    await member.attach();
    return member;
  }

  /** Simulates a change to the pod's mounted Secrets. */
  setSecrets(secrets: AccountSecrets): this {
    this.secrets = secrets;
    return this;
  }

  /** Creates a new MySQL layer, as a restarted agent does. */
  async attach(): Promise<void> {
    this.mysql = createRaftMysqld(this.options);
    this.mysql.listen((event) => void this.events.push(event));
    await this.mysql.inspect();
  }

  private async startSupervisor({
    graceMs = 2_000,
    agentCommand = ["sleep", "3600"],
  }: LabMemberOptions): Promise<void> {
    const socket = this.options.paths.supervisorSocket;
    const env = {
      ...process.env,
      PORPOISE_SUPERVISOR_SOCKET: socket,
      PORPOISE_AGENT_COMMAND: JSON.stringify(agentCommand),
      PORPOISE_WATCHDOG_GRACE_MS: String(graceMs),
      PORPOISE_SHUTDOWN_LIMIT_MS: "500",
      PORPOISE_HOLDER: "off",
    };
    const main = join(CHECKOUT_ROOT, "agent/supervisor/main.ts");
    const child = spawn(process.execPath, ["--import", "tsx", main], {
      env,
      cwd: CHECKOUT_ROOT,
      stdio: ["ignore", "pipe", "pipe"],
    });
    for (const stream of [child.stdout, child.stderr])
      stream
        .setEncoding("utf8")
        .on("data", (text: string) => this.logLines.push(...text.trimEnd().split("\n")));
    this.supervisor = child;
    await waitUntil("the supervisor", () => this.logLines.some((line) => line.includes("agent started")));
  }

  /** Runs an action to completion. Throws with the recent log if it fails or times out. */
  async run(term: RaftTerm, action: MysqldAction, limitMs = 60_000): Promise<ActionResult> {
    const end = await this.tryRun(term, action, limitMs);
    if (end.type === "failed")
      throw new Error(`${this.id} ${action.name}: ${end.reason}\n${this.logLines.slice(-15).join("\n")}`);
    return end;
  }

  startMysqld(term: RaftTerm): Promise<ActionResult> {
    return this.run(term, { name: "startMysqld" }, MYSQLD_BOOT_TIMEOUT_MS);
  }

  /** Like `run`, but returns a failure instead of throwing. */
  async tryRun(term: RaftTerm, action: MysqldAction, limitMs = 60_000): Promise<ActionResult> {
    const ends = RESULT_EVENT_TYPES[action.name];
    const matches = (event: RaftEvent): event is ActionResult =>
      (event.type === "failed" && event.actionName === action.name && event.term === term) ||
      ends.includes(event.type);
    const from = this.events.length;
    this.mysql.start(term, action);
    return this.waitForEvent(action.name, matches, { from, limitMs });
  }

  /** Waits for the first matching event from index `from`, which defaults to the next event. */
  async waitForEvent<T extends RaftEvent>(
    name: string,
    matches: (event: RaftEvent) => event is T,
    { from = this.events.length, limitMs = 60_000 } = {},
  ): Promise<T> {
    const find = (): T | undefined => this.events.slice(from).find(matches);
    try {
      await waitUntil(`${this.id}: ${name}`, () => find() !== undefined, limitMs);
    } catch (error) {
      throw new Error(`${String(error)}\n${this.logLines.slice(-15).join("\n")}`);
    }
    return find() as T;
  }

  waitForExit(from = this.events.length): Promise<RaftEvent> {
    const matches = (event: RaftEvent): event is Extract<RaftEvent, { type: "mysqldExited" }> =>
      event.type === "mysqldExited";
    return this.waitForEvent("mysqldExited", matches, { from });
  }

  async connect(account: { username: string; password: string }, viaSocket = false): Promise<Connection> {
    const where = viaSocket
      ? { socketPath: this.options.paths.socket }
      : { host: this.host, port: this.port, ssl: { rejectUnauthorized: false } };
    return openConnection({
      ...where,
      user: account.username,
      password: account.password,
    });
  }

  async canLogIn(account: { username: string; password: string }, viaSocket = false): Promise<boolean> {
    const connection = await this.connect(account, viaSocket).catch(() => undefined);
    connection?.destroy();
    return connection !== undefined;
  }

  /** Runs one statement as the system account. */
  sql(statement: string): Promise<Record<string, unknown>[]> {
    const { username: user, password } = LAB_SECRETS.system;
    return queryOnNewConnection({ socketPath: this.options.paths.socket, user, password }, statement);
  }

  async pid(): Promise<number> {
    const row = (await this.sql("SELECT @@pid_file file"))[0];
    return Number(await readFile(String(row?.["file"]), "utf8"));
  }

  executedGtids(): Promise<string> {
    return queryExecutedGtidText(this);
  }

  async uuid(): Promise<string> {
    return String((await this.sql("SELECT @@global.server_uuid u"))[0]?.["u"]);
  }

  async stop(): Promise<void> {
    if (this.supervisor.exitCode !== null || this.supervisor.signalCode !== null) return;
    await this.mysql.stop({ clean: false, limitMs: 1_000 }).catch(() => undefined);
    const exited = new Promise((resolve) => this.supervisor.once("exit", resolve));
    this.supervisor.kill("SIGTERM");
    const hard = setTimeout(() => this.supervisor.kill("SIGKILL"), 12_000);
    await exited;
    clearTimeout(hard);
  }
}

const RESULT_EVENT_TYPES: Record<MysqldAction["name"], readonly string[]> = {
  startMysqld: ["mysqldReady"],
  stopReceiver: ["receiverStopped"],
  readReceived: ["receivedRead"],
  classify: ["classified"],
  commitEmpty: ["emptyCommitted"],
  fence: ["fenced"],
  drain: ["drained"],
  arm: ["armed"],
  barrier: ["barrierAcked"],
  open: ["opened"],
  quiesce: ["quiesced"],
  follow: ["followed", "diverged", "receiverLost"],
  rewind: ["rewound"],
  clone: ["cloned", "cloneAborted"],
  mark: ["marked"],
  setAcks: ["acksSet"],
  exclude: ["excluded"],
  admit: ["admitted"],
  closeAhead: ["closedAhead"],
  recoverData: ["dataRecovered", "dataUnrecoverable"],
};
