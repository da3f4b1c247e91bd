/**
 * The protocol between the agent and the supervisor: one JSON object per line over a Unix socket.
 *
 * The agent sends requests with an id and gets one response to each; heartbeats get none. The supervisor can
 * send notices at any time. A new connection replaces the previous one, so only one agent is connected.
 * Durations are relative to their receipt, so the two processes need no common clock.
 */
import type { MysqldCrashReport } from "./crashReason";
import type { PodLogSettings } from "./logFormat";

/**
 * The values of `do` that do not explain themselves. No key or value of this protocol may change, because a
 * supervisor keeps running while its agent is upgraded.
 */
export const SUPERVISOR_COMMAND = {
  awaitExit: "gone",
  renewLease: "beat",
  tryBundle: "bundle",
  setLogSettings: "output",
} as const;

export interface StartMysqldRequest {
  readonly do: "start";
  readonly kind: MysqldRunKind;
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /**
   * Files to remove first. A stale `SOCKET.lock` that names a live pid prevents mysqld from starting
   * (mysql.md, Killed servers).
   */
  readonly remove: readonly string[];
}
export type MysqldRunKind = "serve" | "initialise";
/** Fails with `ok: false` if mysqld is not running. */
export interface SignalMysqldRequest {
  readonly do: "signal";
  readonly signal: "SIGTERM" | "SIGKILL";
}
/** While the watchdog is armed, mysqld may be writable, and is stopped if its lease expires (I7). */
export interface ArmWatchdogRequest {
  readonly do: "arm";
  readonly armed: boolean;
}
export interface SupervisorStateRequest {
  readonly do: "state";
}
/**
 * The response is sent once a mysqld that was reported dead has been reaped, so that it can no longer write
 * and its files are unlocked.
 */
export interface AwaitMysqldExitRequest {
  readonly do: typeof SUPERVISOR_COMMAND.awaitExit;
}
/** A new bundle is stored next to the stable one until it is promoted or rejected. */
export const getCanaryBundlePath = (stablePath: string): string =>
  stablePath.replace(/[^/]*$/, "agent.next.js");

/** Starts the next agent from this bundle, as a canary. Fails if the agent does not run from a bundle. */
export interface TryAgentBundleRequest {
  readonly do: typeof SUPERVISOR_COMMAND.tryBundle;
  readonly path: string;
}
export interface SetPodLogSettingsRequest {
  readonly do: typeof SUPERVISOR_COMMAND.setLogSettings;
  readonly settings: PodLogSettings;
}
export type SupervisorRequest =
  | StartMysqldRequest
  | SignalMysqldRequest
  | ArmWatchdogRequest
  | SupervisorStateRequest
  | AwaitMysqldExitRequest
  | TryAgentBundleRequest
  | SetPodLogSettingsRequest;

export type MessageToSupervisor =
  | (SupervisorRequest & { readonly id: number })
  /**
   * The lease lasts for `forMs`. After that, mysqld may stay suspended for `suspendMs` before it is killed.
   */
  | { readonly do: typeof SUPERVISOR_COMMAND.renewLease; readonly forMs: number; readonly suspendMs: number }
  /** Ends the lease now. It gets no response. */
  | { readonly do: "suspend" };

/** mysqld exits with this code when it needs to be restarted, as it does after a clone. */
export const MYSQLD_RESTART_EXIT_CODE = 16;

export interface MysqldExit {
  readonly pid: number;
  readonly kind: MysqldRunKind;
  readonly code: number | null;
  /**
   * The value "dying" means that all threads are exiting but the cause is not known yet
   * (earlyExitDetection.ts).
   */
  readonly signal: string | null;
  /** The exit was requested with a signal. */
  readonly wanted: boolean;
  /** The watchdog killed the process. */
  readonly watchdog: boolean;
}

export interface SupervisorState {
  readonly pid?: number;
  readonly kind?: MysqldRunKind;
  readonly armed: boolean;
  readonly lastExit?: MysqldExit;
  /** The errors that the last mysqld logged. */
  readonly complaints?: readonly string[];
  readonly shuttingDown: boolean;
  readonly rssBytes: number;
  /** Why the last bundle that was sent is not in use. */
  readonly refusedBundle?: string;
  /** The last unexpected exit of mysqld, including one in a previous container. */
  readonly lastEnd?: MysqldCrashReport;
}

export type SupervisorResponse =
  | { readonly id: number; readonly ok: true; readonly state: SupervisorState }
  | { readonly id: number; readonly ok: false; readonly error: string };
export type SupervisorNotice =
  | { readonly notice: "exit"; readonly exit: MysqldExit }
  /** The pod is terminating. The agent should switch over, stop mysqld and exit. */
  | { readonly notice: "shutdown"; readonly limitMs: number };
export type MessageFromSupervisor = SupervisorResponse | SupervisorNotice;

/** Returns a function that takes a chunk and returns the lines that it completes. An overlong line throws. */
export function createLineSplitter(maxLength = 1_000_000): (chunk: string) => string[] {
  let rest = "";
  return (chunk) => {
    const lines = chunk.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    if (rest.length > maxLength) throw new Error(`received a line longer than ${maxLength} characters`);
    return lines.filter((line) => line !== "");
  };
}
