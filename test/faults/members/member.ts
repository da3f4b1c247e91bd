/** Emulates a pod's network, disk and processes without Kubernetes. The harness acts as the kubelet. */
import { spawn, type ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import {
  closeSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  statfsSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { rm } from "node:fs/promises";
import * as http from "node:http";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import type { HttpsClient } from "../../../agent/runtime/httpsClient";
import { AGENT_PORT, AGENT_HEALTH_PORT, MYSQL_PORT } from "../../../api/wire/agent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { MysqlPodProcess } from "../../../sandbox/faults";
import { freezeInCgroup } from "../../kit/faults/cgroupFreezer";
import { Ext4Volume } from "../../kit/faults/ext4Volume";
import { waitUntil } from "../../kit/faults/command";
import { type VethLink, buildPodNamespaceArgs } from "../../kit/faults/network";
import {
  listChildPids,
  listDescendantPids,
  trySendSignal,
  readProcessArguments,
} from "../../kit/faults/processes";
import { PreloadShimControl } from "./shim";
import { APPLICATION_LOGIN, getAgentLogin, requestMemberStatus } from "../../kit/process/podSetup";
import { openConnection } from "../../kit/process/query";
import { runHostCommand } from "../../../scripts/lib/run";

export type SqlResultRow = Record<string, unknown>;

/**
 * tmpfs, ext4 in a file on the host's disk or in memory, or a directory on the host's disk, as in the sandbox. Only ext4
 * in a file can lose unflushed writes.
 */
export type DataVolumeBacking = "memory" | "loop" | "memory-loop" | "host";

export interface FaultTestMemberOptions {
  readonly name: string;
  readonly witness: boolean;
  readonly veth: VethLink;
  /** Contains the member's data (a separate file system), run directory and log. */
  readonly directory: string;
  readonly shimLibrary: string;
  readonly dataMegabytes: number;
  readonly volumeBacking: DataVolumeBacking;
  /** The image's Node.js binary and the supervisor bundle. */
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly controllerClient: HttpsClient;
  /** Called when PID 1 exits without a request from the harness. */
  readonly onUnexpectedExit: (reason: string) => void;
}

const FILLER = ".fill";
const COMMAND_SUFFIXES: Readonly<Record<MysqlPodProcess, string>> = {
  mysqld: "bin/mysqld",
  agent: "/agent.js",
  supervisor: "/supervisor.js",
};

export class FaultTestMember {
  readonly name: string;
  readonly witness: boolean;
  readonly veth: VethLink;
  readonly dataDirectory: string;
  readonly runDirectory: string;
  readonly logFile: string;
  readonly shim: PreloadShimControl;
  /** The file that overrides the kernel's boot ID. Until it exists, the member sees the host's ID. */
  private readonly bootIdFile: string;
  private readonly imageDirectory: string;
  private volume: Ext4Volume | undefined;
  private wrapperProcess: ChildProcess | undefined;
  /** Ends each freeze that is in effect. */
  private readonly thawCallbacks: (() => void)[] = [];
  private isExitExpected = false;

  private constructor(private readonly options: FaultTestMemberOptions) {
    this.name = options.name;
    this.witness = options.witness;
    this.veth = options.veth;
    this.dataDirectory = join(options.directory, "data");
    this.runDirectory = join(options.directory, "run");
    this.logFile = join(options.directory, "log");
    this.imageDirectory = join(options.directory, options.volumeBacking === "memory-loop" ? "disk" : "");
    this.bootIdFile = join(options.directory, "boot_id");
    for (const directory of [this.dataDirectory, this.runDirectory])
      mkdirSync(directory, { recursive: true });
    this.shim = new PreloadShimControl(options.shimLibrary, join(options.directory, "shim"));
  }

  /** Creates the member with its own file system, which returns a real ENOSPC when full. */
  static async create(options: FaultTestMemberOptions): Promise<FaultTestMember> {
    const member = new FaultTestMember(options);
    const size = `${options.dataMegabytes}M`;
    if (options.volumeBacking === "memory")
      await runHostCommand("mount", ["-t", "tmpfs", "-o", `size=${size}`, "none", member.dataDirectory]);
    else if (options.volumeBacking === "host")
      await runHostCommand("mount", ["--bind", member.dataDirectory, member.dataDirectory]);
    else {
      if (options.volumeBacking === "memory-loop") {
        mkdirSync(member.imageDirectory);
        await runHostCommand("mount", ["-t", "tmpfs", "none", member.imageDirectory]);
      }
      const image = join(member.imageDirectory, "disk.img");
      member.volume = await Ext4Volume.create(image, member.dataDirectory, options.dataMegabytes);
    }
    return member;
  }

  get host(): string {
    return this.veth.ip;
  }

  /** Starts PID 1 in new namespaces. As in a container, the other processes exit with it. */
  start(): void {
    const { options } = this;
    const out = openSync(this.logFile, "a");
    const args = [...buildPodNamespaceArgs(this.veth), ...this.buildBootIdWrapper(), ...options.command];
    const child = spawn("nsenter", args, {
      env: { PATH: process.env["PATH"], ...options.env, ...this.shim.env },
      stdio: ["ignore", out, out],
    });
    closeSync(out);
    this.wrapperProcess = child;
    this.isExitExpected = false;
    child.once("exit", (code, signal) => {
      if (this.wrapperProcess !== child) return;
      this.wrapperProcess = undefined;
      this.thaw();
      if (!this.isExitExpected) options.onUnexpectedExit(signal ?? `code ${code}`);
    });
  }

  /** Discards the volume's unflushed writes and kills the pod. */
  async losePower(): Promise<void> {
    if (this.volume === undefined) throw new Error("a tmpfs volume cannot lose unflushed writes");
    await this.volume.cutPower();
    await this.kill();
  }

  /** Mounts what survived the power loss, and changes the boot ID. */
  async reboot(): Promise<void> {
    await this.volume?.remount();
    writeFileSync(this.bootIdFile, `${randomUUID()}\n`);
  }

  private buildBootIdWrapper(): string[] {
    const shown = 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"';
    return existsSync(this.bootIdFile) ? ["sh", "-c", shown, this.bootIdFile] : [];
  }

  get isRunning(): boolean {
    return this.wrapperProcess !== undefined;
  }

  /** Returns the pod's PIDs in the harness's namespace, PID 1 first, or none if the pod is not running. */
  pids(): number[] {
    const wrapper = this.wrapperProcess?.pid;
    return wrapper === undefined
      ? []
      : listChildPids(wrapper).flatMap((pid) => [pid, ...listDescendantPids(pid)]);
  }

  pid(kind: MysqlPodProcess): number | undefined {
    return this.pids().find((pid) =>
      readProcessArguments(pid).some((word) => word.endsWith(COMMAND_SUFFIXES[kind])),
    );
  }

  /** Returns false if the process does not exist. A caller that terminates PID 1 must restart the pod. */
  signal(kind: MysqlPodProcess, signal: NodeJS.Signals): boolean {
    const pid = this.pid(kind);
    if (kind === "supervisor" && (signal === "SIGKILL" || signal === "SIGTERM")) this.isExitExpected = true;
    return pid !== undefined && trySendSignal(pid, signal);
  }

  /** Freezes one process, or by default the entire pod. Returns a function that ends this freeze. */
  freeze(kind?: MysqlPodProcess): () => void {
    const thaw = freezeInCgroup(kind === undefined ? this.pids() : [this.pid(kind) ?? []].flat());
    this.thawCallbacks.push(thaw);
    return thaw;
  }

  private thaw(): void {
    for (const thaw of this.thawCallbacks.splice(0)) thaw();
  }

  /** Kills PID 1, and with it the pod's other processes. Resolves when the pod has exited. */
  async kill(): Promise<void> {
    // A pod that has just been started has no PID 1 yet.
    let isKilled = false;
    await this.waitForExit(() => (isKilled ||= this.signal("supervisor", "SIGKILL")));
  }

  /** Waits for the current pod, even if another fault restarts it between two checks. */
  async waitForExit(whileRunning?: () => void): Promise<void> {
    const pod = this.wrapperProcess;
    const hasExited = (): boolean => {
      if (pod === undefined || this.wrapperProcess !== pod) return true;
      whileRunning?.();
      return false;
    };
    await waitUntil(`${this.name} to exit`, hasExited, { limitMs: 60_000, intervalMs: 10 });
  }

  /** Returns the agent's status. Throws if the agent does not respond in time. */
  async status(timeoutMs = 700): Promise<MemberStatus> {
    return requestMemberStatus(this.options.controllerClient, this.host, timeoutMs);
  }

  /** Whether a proxy would send the primary's clients here. */
  async servesPrimary(timeoutMs = 500): Promise<boolean> {
    return (await get(this.host, "/primary", timeoutMs)).status === 200;
  }

  /** Runs a statement over the socket with the agent's account, which works in any server state. */
  async sql(statement: string, timeoutMs = 60_000): Promise<SqlResultRow[]> {
    const connection = await this.connectAsAgent();
    try {
      const [rows] = await connection.query({ sql: statement, timeout: timeoutMs });
      return Array.isArray(rows) ? (rows as SqlResultRow[]) : [];
    } finally {
      connection.destroy();
    }
  }

  connectAsAgent(): Promise<Connection> {
    return openConnection({ ...getAgentLogin(this.options.directory), connectTimeout: 10_000 });
  }

  /** Connects as the application over TCP, with TLS by default. */
  connect(connectTimeout = 500, tls = true): Promise<Connection> {
    const ssl = tls ? { rejectUnauthorized: false } : undefined;
    return openConnection({ ...APPLICATION_LOGIN, host: this.host, port: MYSQL_PORT, connectTimeout, ssl });
  }

  /**
   * Leaves only `leaveBytes` free, by shrinking a tmpfs volume or filling a disk. Larger writes get ENOSPC.
   */
  async fillVolume(leaveBytes: number): Promise<void> {
    if (this.volume !== undefined) return this.allocate(leaveBytes);
    for (let tries = 1; ; tries++) {
      const { blocks, bfree, bsize } = statfsSync(this.dataDirectory);
      const used = (Number(blocks) - Number(bfree)) * Number(bsize);
      try {
        return await this.resize(`${Math.ceil((used + leaveBytes * tries) / 1024)}k`);
      } catch (cause) {
        if (tries === 5) throw cause; // Otherwise retry, because more data was written in the meantime.
      }
    }
  }

  async restoreFreeSpace(): Promise<void> {
    if (this.volume !== undefined) await rm(join(this.dataDirectory, FILLER), { force: true });
    else await this.resize(`${this.options.dataMegabytes}M`);
  }

  private async allocate(leaveBytes: number): Promise<void> {
    const { bavail, bsize } = statfsSync(this.dataDirectory);
    const bytes = Number(bavail) * Number(bsize) - leaveBytes;
    if (bytes > 0) await runHostCommand("fallocate", ["-l", String(bytes), join(this.dataDirectory, FILLER)]);
  }

  private async resize(size: string): Promise<void> {
    await runHostCommand("mount", ["-o", `remount,size=${size}`, this.dataDirectory]);
  }

  /** Deletes all data, as if the volume had been replaced. */
  async wipe(): Promise<void> {
    for (const name of readdirSync(this.dataDirectory))
      await rm(join(this.dataDirectory, name), { recursive: true, force: true });
  }

  /** Keeps only the previous incident's log, to bound its size. */
  rotateLog(): void {
    if (!existsSync(this.logFile)) return;
    copyFileSync(this.logFile, `${this.logFile}.before`);
    truncateSync(this.logFile);
  }

  /** Releases the member's resources at the end of a run. */
  async destroy(): Promise<void> {
    this.thaw();
    await this.kill();
    await runHostCommand("umount", ["-l", this.dataDirectory]);
    if (this.options.volumeBacking === "memory-loop")
      await runHostCommand("umount", ["-l", this.imageDirectory]);
    this.shim.close();
  }
}

/** Each member has its own network namespace, so it uses the same ports as a real pod. */
export const MEMBER_POD_PORTS = { agent: AGENT_PORT, health: AGENT_HEALTH_PORT, mysql: MYSQL_PORT };

function get(host: string, path: string, timeout: number): Promise<{ status: number; body: string }> {
  return new Promise((resolve, reject) => {
    const request = http.get({ host, port: AGENT_HEALTH_PORT, path, agent: false }, (response) => {
      let body = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => (body += chunk));
      response.on("end", () => {
        clearTimeout(timer);
        resolve({ status: response.statusCode ?? 0, body });
      });
      response.on("error", reject);
    });
    const timer = setTimeout(() => request.destroy(new Error(`${host} did not respond`)), timeout);
    request.on("error", (error) => {
      clearTimeout(timer);
      reject(error);
    });
  });
}
