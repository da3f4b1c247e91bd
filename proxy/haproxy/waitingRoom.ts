/**
 * HAProxy queues clients, and dispatches them as soon as a server is enabled, only while the backend has a
 * server that is full. This placeholder server accepts a single connection, which the sidecar occupies. It
 * carries no traffic.
 */
import { rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { WAITING_ROOM } from "../../api/wire/proxy";

/**
 * A MySQL client that takes the slot first sends nothing, so it is disconnected after this time and must
 * reconnect.
 */
const CLIENT_MS = 500;
const AGAIN_MS = 100;

/** Calls `onOccupied` each time the sidecar takes the slot, which happens after every HAProxy start. */
export function keepWaitingRoom(folder: string, entered: () => void): void {
  const inside = `${folder}/${WAITING_ROOM.inside}`;
  rmSync(inside, { force: true });
  const server = createServer((socket) => {
    const timer = setTimeout(() => socket.destroy(), CLIENT_MS);
    socket.once("data", () => clearTimeout(timer));
    socket.on("error", () => undefined);
  });
  server.listen(inside, () => enter(`${folder}/${WAITING_ROOM.entrance}`, entered));
}

/** Connects through HAProxy, and reconnects whenever HAProxy restarts. */
function enter(entrance: string, entered: () => void): void {
  const socket = connect(entrance, () => {
    socket.write("ours\n");
    entered();
  });
  socket.on("error", () => undefined);
  socket.on("close", () => void setTimeout(() => enter(entrance, entered), AGAIN_MS));
}
