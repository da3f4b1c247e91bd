/**
 * HAProxy queues clients, and dispatches them as soon as a server is enabled, only while the backend has a
 * server that is full. This placeholder server accepts a single connection, which the sidecar occupies. It
 * carries no traffic.
 */
import { rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { PLACEHOLDER_SERVER_SOCKETS } from "../../../api/wire/proxy";

/**
 * A MySQL client that takes the slot first sends nothing, so it is disconnected after this time and must
 * reconnect.
 */
const STRAY_CLIENT_TIMEOUT_MS = 500;
const RETRY_DELAY_MS = 100;

/** Calls `onOccupied` each time the sidecar takes the slot, which happens after every HAProxy start. */
export function startPlaceholderServer(folder: string, onOccupied: () => void): void {
  const serverSocket = `${folder}/${PLACEHOLDER_SERVER_SOCKETS.inside}`;
  rmSync(serverSocket, { force: true });
  const server = createServer((socket) => {
    const timer = setTimeout(() => socket.destroy(), STRAY_CLIENT_TIMEOUT_MS);
    socket.once("data", () => clearTimeout(timer));
    socket.on("error", () => undefined);
  });
  server.listen(serverSocket, () =>
    occupySlot(`${folder}/${PLACEHOLDER_SERVER_SOCKETS.entrance}`, onOccupied),
  );
}

/** Connects through HAProxy, and reconnects whenever HAProxy restarts. */
function occupySlot(frontendSocket: string, onOccupied: () => void): void {
  const socket = connect(frontendSocket, () => {
    socket.write("ours\n");
    onOccupied();
  });
  socket.on("error", () => undefined);
  socket.on("close", () => void setTimeout(() => occupySlot(frontendSocket, onOccupied), RETRY_DELAY_MS));
}
