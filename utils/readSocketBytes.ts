/** Reads an exact number of bytes and leaves the rest in the socket, where a TLS handshake may follow. */
import type { Socket } from "node:net";

export class ConnectionClosedError extends Error {}

/** Takes partial data out of the stream: otherwise "readable" fires again at once and starves the event loop. */
export async function readSocketBytes(
  socket: Socket,
  count: number,
  idleTimeoutMs?: number,
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for (let left = count; left > 0;) {
    const chunk = socket.read(Math.min(left, socket.readableLength)) as Buffer | null;
    if (chunk !== null) {
      chunks.push(chunk);
      left -= chunk.length;
    } else if (socket.readableEnded || socket.destroyed)
      throw new ConnectionClosedError("the connection was closed");
    else await waitForData(socket, idleTimeoutMs);
  }
  return Buffer.concat(chunks);
}

/** Resolves when data arrives or the connection closes. @throws Error on timeout. */
function waitForData(socket: Socket, timeoutMs: number | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const events = ["readable", "end", "close"] as const;
    const end = (settle: () => void) => (): void => {
      clearTimeout(timer);
      for (const event of events) socket.off(event, onEvent);
      settle();
    };
    const onEvent = end(resolve);
    const onTimeout = end(() => reject(new Error("timed out waiting for the client to send data")));
    const timer = timeoutMs === undefined ? undefined : setTimeout(onTimeout, timeoutMs);
    for (const event of events) socket.on(event, onEvent);
  });
}
