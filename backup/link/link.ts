/**
 * The replication link reads the source's binary log and serves it to this cluster's primary, which connects
 * as an ordinary MySQL replica. Only the link knows the source's address, account and CA.
 */
import { randomUUID } from "node:crypto";
import { createServer, type Socket } from "node:net";
import { once } from "node:events";
import { errorText } from "../../api/kinds/errorText";
import type { LinkConfig } from "../../api/wire/link";
import { ReplicationRefused } from "../binlogs/events";
import { OutsideFeed } from "./outsideFeed";
import { OutsideLog } from "./outsideLog";
import { GONE, packets, refusal } from "./packets";
import { Questions } from "./questions";
import { receive } from "./receiver";
import { Sender } from "./sender";
import { SiteFeed } from "./siteFeed";

/** One less than the ID with which the source's log is read (source.ts). No member uses either ID. */
const SERVER_ID = 4_294_967_294;
/** A replica does not retry after this error. It retries automatically after any other. */
const PURGED = 1236;
/** Beyond this the oldest is closed. Refusing the newest would let idle connections lock the replica out. */
const UNAUTHENTICATED_MAX = 64;

export interface Around {
  readonly signal: AbortSignal;
  log(text: string): void;
}

interface Link {
  readonly uuid: string;
  /** Set if the source is another Porpoise cluster. */
  readonly feed: SiteFeed | undefined;
  readonly log: OutsideLog;
  /** Connections that have not logged in yet, oldest first. */
  readonly unauthenticated: Set<Socket>;
}

/** Resolves when the signal is aborted. */
export async function runLink(config: LinkConfig, { signal, log }: Around): Promise<void> {
  const feed = "outside" in config ? undefined : new SiteFeed(config);
  const link = { uuid: randomUUID(), feed, log: new OutsideLog(), unauthenticated: new Set<Socket>() };
  const sockets = new Set<Socket>();
  const listener = createServer((socket) => {
    sockets.add(socket);
    limitUnauthenticated(link.unauthenticated, socket);
    socket.setNoDelay(true);
    socket.on("error", () => undefined);
    socket.on("close", () => sockets.delete(socket));
    void serve(socket, config, link)
      .catch((error: unknown) => {
        // Kubernetes probes send no data and are not logged.
        if (socket.bytesRead > 0) log(errorText(error));
      })
      .finally(() => socket.destroy());
  });
  listener.listen(config.listen);
  await once(listener, "listening");
  log(`listening on port ${config.listen.port}`);
  if (!signal.aborted) await once(signal, "abort");
  listener.close();
  for (const socket of sockets) socket.destroy();
}

function limitUnauthenticated(sockets: Set<Socket>, newest: Socket): void {
  sockets.add(newest);
  newest.on("close", () => sockets.delete(newest));
  const [oldest] = sockets;
  if (!oldest || sockets.size <= UNAUTHENTICATED_MAX) return;
  sockets.delete(oldest);
  oldest.destroy();
}

async function serve(
  socket: Socket,
  config: LinkConfig,
  { uuid, feed, log, unauthenticated }: Link,
): Promise<void> {
  const gone = new AbortController();
  socket.on("close", () => gone.abort(new Error("the replica disconnected")));
  const questions = new Questions(config, feed, log.committed);
  const server = { uuid, id: SERVER_ID, seconds: 0, ask: (text: string) => questions.answer(text) };
  const asked = await receive(socket, config.own, server, () => unauthenticated.delete(socket)).finally(() =>
    questions.close(),
  );
  if (asked === undefined) return;
  const { socket: to, known } = asked;
  to.on("close", () => gone.abort(new Error("the replica disconnected")));
  to.resume(); // The replica sends nothing more, but its disconnect must be noticed.
  const options = { known, serverId: SERVER_ID, to, signal: gone.signal };
  try {
    if ("outside" in config) await OutsideFeed.run({ ...options, ...config, log, out: new Sender(options) });
    else await feed?.run(options);
  } catch (error) {
    // In the middle of an event, the replica reads this packet as event data and reconnects.
    const errno = error instanceof ReplicationRefused && error.errno === PURGED ? PURGED : GONE;
    if (!to.destroyed) to.end(packets(1, [refusal(errno, errorText(error))]));
    throw error;
  }
}
