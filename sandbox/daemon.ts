/** Starts processes in the sandbox's network namespaces. */
import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, mkdirSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { paths } from "./config";
import { processStart } from "./processes";

/** Builds a command line that runs `command` in a network namespace without changing its PID. */
export function inNetns(netns: string, command: readonly string[]): string[] {
  // `ip netns exec` would also create a mount namespace, but the nodes must share their mounts.
  return ["nsenter", `--net=/run/netns/${netns}`, "--", ...command];
}

export interface Daemon {
  readonly name: string;
  readonly netns: string;
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Starts a long-lived process in a namespace, with its log and pid file in the state directory. */
export function startDaemon(daemon: Daemon): ChildProcess {
  const { logs, pids } = paths();
  mkdirSync(logs, { recursive: true });
  mkdirSync(pids, { recursive: true });
  const log = openSync(join(logs, `${daemon.name}.log`), "a");
  const [command = "", ...args] = inNetns(daemon.netns, daemon.command);
  const child = spawn(command, args, {
    cwd: "/",
    detached: true,
    stdio: ["ignore", log, log],
    env: { ...process.env, ...daemon.env },
  });
  closeSync(log);
  child.on("error", () => undefined); // The caller's readiness check reports the failure.
  child.unref();
  if (child.pid !== undefined) {
    const record = { pid: child.pid, start: processStart(child.pid) };
    writeFileSync(join(pids, `${daemon.name}.json`), JSON.stringify(record));
  }
  return child;
}
