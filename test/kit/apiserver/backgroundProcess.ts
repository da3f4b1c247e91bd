/** Background processes for tests. They are killed when their parent exits. */
import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { request } from "node:https";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { sleep } from "../waits";

export interface BackgroundProcess {
  readonly name: string;
  readonly pid: number;
  readonly logFile: string;
  /** Returns the exit code, signal or spawn error, or undefined while the process is running. */
  readonly getExitStatus: () => string | undefined;
  /** Sends the signal, followed by SIGKILL after 5 s, and waits for the process to exit. */
  readonly stop: (signal?: NodeJS.Signals) => Promise<void>;
}

export interface BackgroundProcessOptions {
  readonly name: string;
  /** The working directory, which also receives the log file. */
  readonly directory: string;
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

const STOP_TIMEOUT_MS = 5_000;
const running = new Set<ChildProcess>();

process.on("exit", () => running.forEach((child) => child.kill("SIGKILL")));

/** Starts a process that the kernel kills when this process dies, even by SIGKILL. */
export function startBackgroundProcess({
  name,
  directory,
  command,
  env,
}: BackgroundProcessOptions): BackgroundProcess {
  const logFile = join(directory, `${name}.log`);
  const file = openSync(logFile, "a");
  const child = spawn("setpriv", ["--pdeathsig", "KILL", "--", ...command], {
    cwd: directory,
    stdio: ["ignore", file, file],
    env: { ...process.env, ...env },
  });
  closeSync(file);
  running.add(child);
  let ended: string | undefined;
  const exited = new Promise<void>((resolve) => {
    const end = (exitStatus: string): void => {
      ended = exitStatus;
      running.delete(child);
      resolve();
    };
    child.on("exit", (code, signal) => end(String(signal ?? code)));
    child.on("error", (error) => end(error.message));
  });
  return {
    name,
    pid: child.pid ?? 0,
    logFile,
    getExitStatus: () => ended,
    stop: async (signal = "SIGTERM") => {
      child.kill(signal);
      const limit = setTimeout(() => child.kill("SIGKILL"), STOP_TIMEOUT_MS);
      await exited;
      clearTimeout(limit);
    },
  };
}

/**
 * Polls until `isReady` is true. Throws with the end of the log if the process exits or the wait times out.
 */
export async function waitForProcessReady(
  child: BackgroundProcess,
  timeoutMs: number,
  isReady: () => Promise<boolean>,
): Promise<void> {
  const endMs = Date.now() + timeoutMs;
  for (;;) {
    if (await isReady().catch(() => false)) return;
    const ended = child.getExitStatus();
    if (ended !== undefined || Date.now() > endMs) {
      const what = ended === undefined ? `was not ready after ${timeoutMs} ms` : `exited with ${ended}`;
      throw new Error(`${child.name} ${what}:\n${readFileSync(child.logFile, "utf8").slice(-3_000)}`);
    }
    await sleep(50);
  }
}

/** Returns distinct free ports on 127.0.0.1. */
export async function findFreePorts(count: number): Promise<number[]> {
  const servers = await Promise.all(Array.from({ length: count }, listenOnFreePort));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((done) => server.close(done))));
  return ports;
}

function listenOnFreePort(): Promise<ReturnType<typeof createServer>> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.on("error", reject);
    server.listen(0, "127.0.0.1", () => resolve(server));
  });
}

type HttpsEndpoint = { readonly port: number; readonly path: string; readonly ca: string };

/** Returns whether an HTTPS server on 127.0.0.1 responds with 200. `ca` is in PEM format. */
export function isHttpsEndpointHealthy({ port, path, ca }: HttpsEndpoint): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = request({ host: "127.0.0.1", port, path, ca, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    });
    probe.setTimeout(2_000, () => probe.destroy());
    probe.on("error", () => resolve(false));
    probe.end();
  });
}
