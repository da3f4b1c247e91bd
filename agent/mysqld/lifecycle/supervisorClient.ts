/**
 * The agent's side of the supervisor's socket. Without this connection the agent can no longer fence mysqld.
 */
import { createConnection, type Socket } from "node:net";
import { STALL_TOLERANCE_MS } from "../../../api/wire/raft";
import {
  SUPERVISOR_COMMAND,
  createLineSplitter,
  type MysqldExit,
  type MessageFromSupervisor,
  type SupervisorRequest,
  type SupervisorState,
  type MessageToSupervisor,
} from "../../supervisor/protocol";

/** About 23 days, which is close to the longest delay of a Node.js timer. */
const UNLIMITED_LEASE_MS = 2e9;

export interface SupervisorListener {
  onExit(exit: MysqldExit): void;
  onShutdown(limitMs: number): void;
  onLost(error: Error): void;
}

interface PendingRequest {
  resolve(state: SupervisorState): void;
  reject(error: Error): void;
}

export class SupervisorClient {
  private readonly pendingRequests = new Map<number, PendingRequest>();
  private hasUnlimitedLease = false;
  private lastId = 0;
  private readonly socket: Socket;
  private readonly connected: Promise<void>;

  constructor(
    path: string,
    private readonly listener: SupervisorListener,
  ) {
    this.socket = createConnection(path);
    this.connected = new Promise((resolve, reject) => {
      this.socket.once("connect", resolve);
      this.socket.once("error", reject);
    });
    this.connected.catch(() => undefined); // Reported by onLost and by each request.
    const split = createLineSplitter();
    this.socket.setEncoding("utf8");
    this.socket.on("data", (chunk: string) => {
      // Only the pod's own supervisor writes here, so messages are trusted to follow the protocol.
      for (const line of split(chunk)) this.onMessage(JSON.parse(line) as MessageFromSupervisor);
    });
    this.socket.on("error", (error) => this.handleDisconnect(error));
    this.socket.on("close", () => this.handleDisconnect(new Error("the supervisor closed its socket")));
  }

  /** @throws Error with the supervisor's reason. */
  async request(request: SupervisorRequest): Promise<SupervisorState> {
    if (request.do === "arm" && !request.armed) this.hasUnlimitedLease = false;
    await this.connected;
    const id = (this.lastId += 1);
    return new Promise((resolve, reject) => {
      this.pendingRequests.set(id, { resolve, reject });
      this.write({ ...request, id });
    });
  }

  /** Renews the watchdog's lease. Infinity disables the watchdog until the next finite lease. */
  renewLease(forMs: number): void {
    const renewal = {
      do: SUPERVISOR_COMMAND.renewLease,
      forMs: Math.min(forMs, UNLIMITED_LEASE_MS),
      suspendMs: STALL_TOLERANCE_MS,
    } as const;
    // The supervisor shortens a lease only by disarming. A single write keeps the agent from exiting halfway.
    if (this.hasUnlimitedLease && forMs < Infinity)
      this.write({ do: "arm", armed: false, id: 0 }, renewal, { do: "arm", armed: true, id: 0 });
    else this.write(renewal);
    this.hasUnlimitedLease = forMs === Infinity;
  }

  /**
   * Suspends mysqld until the next lease. The agent sends the signal itself too, so that I7 does not depend on
   * the supervisor alone getting a CPU in time.
   */
  suspend(pid: number | undefined): void {
    try {
      if (pid !== undefined) process.kill(pid, "SIGSTOP");
    } catch {
      // mysqld has exited, which the supervisor reports.
    }
    this.write({ do: "suspend" });
  }

  close(): void {
    this.socket.removeAllListeners("close");
    this.socket.destroy();
  }

  private write(...messages: readonly MessageToSupervisor[]): void {
    this.socket.write(messages.map((message) => `${JSON.stringify(message)}\n`).join(""));
  }

  private onMessage(message: MessageFromSupervisor): void {
    if ("notice" in message) {
      if (message.notice === "exit") this.listener.onExit(message.exit);
      else this.listener.onShutdown(message.limitMs);
      return;
    }
    const pending = this.pendingRequests.get(message.id);
    this.pendingRequests.delete(message.id);
    if (message.ok) pending?.resolve(message.state);
    else pending?.reject(new Error(message.error));
  }

  private handleDisconnect(error: Error): void {
    for (const { reject } of this.pendingRequests.values()) reject(error);
    this.pendingRequests.clear();
    this.listener.onLost(error);
  }
}

/**
 * Kills any running mysqld and waits for its exit, for an agent that has not opened its volume yet. mysqld is
 * closed to clients at that point, so no commit is waiting. @throws Error with the supervisor's reason
 */
export async function killMysqldViaSupervisor(path: string): Promise<void> {
  const ignore = (): void => undefined;
  let ended = ignore;
  const exit = new Promise<void>((resolve) => (ended = resolve));
  const client = new SupervisorClient(path, { onExit: () => ended(), onShutdown: ignore, onLost: ignore });
  try {
    const { pid } = await client.request({ do: "state" });
    // The signal fails if mysqld has just exited, but the exit is still reported.
    if (pid !== undefined) {
      await client.request({ do: "signal", signal: "SIGKILL" }).catch(ignore);
      await exit;
    }
    await client.request({ do: SUPERVISOR_COMMAND.awaitExit });
  } finally {
    client.close();
  }
}
