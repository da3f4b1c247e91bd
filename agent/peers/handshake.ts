/** Finds out with a TCP handshake whether a peer's machine is up, even if its agent is stalled. */
import { connect } from "node:net";

/** `refusing` means that the machine is reachable but the agent is not running. */
export type HandshakeResult = "listening" | "refusing" | "unreachable";

/** No pod listens on this port. */
const CLOSED_PORT = 1;

/** After a handshake has completed, one with the closed port gets this long to complete as well. */
const CLOSED_PORT_GRACE_MS = 50;

function tryHandshake(host: string, port: number, timeoutMs: number): Promise<HandshakeResult> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const finish = (result: HandshakeResult): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(result);
    };
    // If this process was delayed, the answer may be waiting. Node.js reads it after the timers.
    const timer = setTimeout(() => setImmediate(() => finish("unreachable")), timeoutMs);
    socket.once("connect", () => finish("listening"));
    socket.on("error", ({ code }: NodeJS.ErrnoException) =>
      finish(code === "ECONNREFUSED" ? "refusing" : "unreachable"),
    );
  });
}

/**
 * A service mesh completes every handshake locally, even for a lost node. It is recognised because it also
 * accepts a connection to a closed port. The peer then counts as reachable but not as listening, so that
 * failovers keep their ordinary timing. Never rejects.
 */
export async function probePeer(
  host: string,
  port: number,
  timeoutMs: number,
  closedPort = CLOSED_PORT,
): Promise<HandshakeResult> {
  const result = await tryHandshake(host, port, timeoutMs);
  if (result !== "listening") return result;
  const isIntercepted = (await tryHandshake(host, closedPort, CLOSED_PORT_GRACE_MS)) === "listening";
  return isIntercepted ? "refusing" : "listening";
}
