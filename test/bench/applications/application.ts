/** Runs a web application in its own root file system. */
import { spawn, type ChildProcess } from "node:child_process";
import { createWriteStream, mkdirSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { runHostCommand } from "../../../scripts/lib/run";
import { waitFor } from "../../kit/waits";
import type { ApplicationLogin, ApplicationTestCluster } from "../../kit/applications/target";

/** An application runs either with its installation defaults or with the settings of docs/drivers.md. */
export const DRIVER_SETTINGS_PROFILES = ["as installed", "by drivers.md"] as const;
export type DriverSettingsProfile = (typeof DRIVER_SETTINGS_PROFILES)[number];

export interface WebApplication {
  readonly name: string;
  /** Unpacks the application and creates its tables with its own installer. */
  install(target: ApplicationTestCluster): Promise<void>;
  /** Starts the application's web server. */
  start(target: ApplicationTestCluster, settings: DriverSettingsProfile): Promise<RunningWebsite>;
}

export interface RunningWebsite {
  /** Returns the error shown to the user, or undefined if the post was accepted. */
  post(user: number, text: string, signal: AbortSignal): Promise<string | undefined>;
  /** Returns all stored posts, including duplicates. */
  listPosts(users: number): Promise<string[]>;
  stop(): Promise<void>;
}

/** Runs commands in an application's unpacked root file system. */
export class ApplicationChroot {
  constructor(
    readonly dir: string,
    private readonly target: ApplicationTestCluster,
  ) {
    const { host, ip } = target.login;
    this.writeFile("etc/hosts", `127.0.0.1 localhost\n${ip} ${host}\n`);
  }

  writeFile(path: string, text: string): void {
    mkdirSync(join(this.dir, path, ".."), { recursive: true });
    writeFileSync(join(this.dir, path), text);
  }

  /** Runs a command in the chroot and waits for it to exit. */
  run(command: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<string> {
    const [program = "", ...args] = this.buildChrootCommand(command);
    return runHostCommand(program, args, { timeoutMs: 600_000, env: { ...ENV, ...env } });
  }

  /** Starts a server in the chroot and waits until it listens. Logs to out/applications-<name>.log. */
  async startServer(
    name: string,
    command: readonly string[],
    { port, env = {} }: { port: number; env?: Readonly<Record<string, string>> },
  ): Promise<() => Promise<void>> {
    const [program = "", ...args] = this.buildChrootCommand(command);
    mkdirSync("out", { recursive: true });
    const log = createWriteStream(join("out", `applications-${name}.log`), { flags: "a" });
    const unmount = await this.target.mountSecret(join(this.dir, ACCOUNT_SECRET_MOUNT_PATH));
    const child = spawn(program, args, { detached: true, env: { ...ENV, ...env } });
    child.stdout.pipe(log, { end: false });
    child.stderr.pipe(log, { end: false });
    await waitFor(`${name} to listen on port ${port}`, { deadlineMs: 120_000 }, () => {
      if (child.exitCode !== null) throw new Error(`${name} exited with code ${child.exitCode}`);
      return probePort(this.target.listenAddress, port);
    });
    return async () => {
      unmount();
      await killProcessGroup(child);
    };
  }

  private buildChrootCommand(command: readonly string[]): string[] {
    return this.target.wrapCommand(["chroot", this.dir, ...command]);
  }
}

/** The directory that holds the account's Secret, as if mounted in a pod. */
export const ACCOUNT_SECRET_MOUNT_PATH = "/etc/porpoise";
const ENV = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", HOME: "/tmp", LANG: "C.UTF-8" };

export const formatHostAndPort = ({ host, port }: ApplicationLogin): string => `${host}:${port}`;

const probePort = (host: string, port: number): Promise<{ value: undefined } | string> =>
  new Promise((done) => {
    const socket = connect({ host, port });
    socket.on("connect", () => {
      socket.destroy();
      done({ value: undefined });
    });
    socket.on("error", (error) => done(error.message));
  });

/** Kills the server together with its workers. */
async function killProcessGroup(child: ChildProcess): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null) return;
  const exited = new Promise((resolve) => child.once("exit", resolve));
  process.kill(-child.pid, "SIGKILL");
  await exited;
}
