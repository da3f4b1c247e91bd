/**
 * The program between two sites: it follows the other one's log, and the leader of its own cluster follows it
 * by MySQL's ordinary receiver. Only here are the other site's address, account and authority known.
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

/** Below the one with which the log is read (source.ts): no member has either. */
const SERVER_ID = 4_294_967_294;
/** The receiver tries again by itself after any other error; after this one it would not. */
const PURGED = 1236;
/** Beyond this the oldest is closed. Refusing the newest would let idle connections lock the replica out. */
const UNAUTHENTICATED_MAX = 64;

export interface Around {
  readonly signal: AbortSignal;
  log(text: string): void;
}

interface Link {
  readonly uuid: string;
  /** Of another cluster. */
  readonly feed: SiteFeed | undefined;
  readonly log: OutsideLog;
  /** Connections that have not logged in yet, oldest first. */
  readonly unauthenticated: Set<Socket>;
}

/** Resolves with the signal. */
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
        // A probe of Kubernetes' says nothing.
        if (socket.bytesRead > 0) log(errorText(error));
      })
      .finally(() => socket.destroy());
  });
  listener.listen(config.listen);
  await once(listener, "listening");
  log(`listens at port ${config.listen.port}`);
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
  socket.on("close", () => gone.abort(new Error("the receiver has left")));
  const questions = new Questions(config, feed, log.committed);
  const server = { uuid, id: SERVER_ID, seconds: 0, ask: (text: string) => questions.answer(text) };
  const asked = await receive(socket, config.own, server, () => unauthenticated.delete(socket)).finally(() =>
    questions.close(),
  );
  if (asked === undefined) return;
  const { socket: to, known } = asked;
  to.on("close", () => gone.abort(new Error("the receiver has left")));
  to.resume(); // It says nothing more, and its end must be seen.
  const options = { known, serverId: SERVER_ID, to, signal: gone.signal };
  try {
    if ("outside" in config) await OutsideFeed.run({ ...options, ...config, log, out: new Sender(options) });
    else await feed?.run(options);
  } catch (error) {
    // In the midst of an event the receiver takes this for a part of it, and begins anew.
    const errno = error instanceof ReplicationRefused && error.errno === PURGED ? PURGED : GONE;
    if (!to.destroyed) to.end(packets(1, [refusal(errno, errorText(error))]));
    throw error;
  }
}
