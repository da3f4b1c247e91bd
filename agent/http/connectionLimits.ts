/**
 * Limits unauthenticated connections to the agent's ports. Any pod can reach them, and the event loop that
 * serves them also renews the lease. Idle connections time out quickly, and the oldest are closed when there
 * are too many. New connections are always accepted, because they include the kubelet's probes.
 */
import type { Server, Socket } from "node:net";

/** Probes, Prometheus and users together need only a few. */
export const MAX_UNAUTHENTICATED_CONNECTIONS = 200;

/** `authenticatedEvent` is the server event that exempts a connection. Without it, all connections count. */
export function limitUnauthenticatedConnections(
  server: Server,
  {
    limit = MAX_UNAUTHENTICATED_CONNECTIONS,
    authenticatedEvent,
  }: { limit?: number; authenticatedEvent?: string },
): void {
  const open = new Map<string, Socket>();
  server.on("connection", (socket: Socket) => {
    const key = getConnectionKey(socket);
    open.set(key, socket);
    socket.once("close", () => {
      if (open.get(key) === socket) open.delete(key);
    });
    if (open.size <= limit) return;
    const [oldest] = open;
    if (oldest === undefined) return;
    open.delete(oldest[0]);
    oldest[1].destroy();
  });
  // The event passes a different socket object for the same connection.
  if (authenticatedEvent !== undefined)
    server.on(authenticatedEvent, (socket: Socket) => void open.delete(getConnectionKey(socket)));
}

const getConnectionKey = ({ remoteAddress, remotePort }: Socket): string =>
  `${remoteAddress ?? ""} ${remotePort ?? ""}`;
