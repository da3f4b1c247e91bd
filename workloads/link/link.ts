/**
 * The replication link reads the source's binary log and serves it to this cluster's primary, which connects
 * as an ordinary MySQL replica. Only the link knows the source's address, account and CA.
 */
import { randomUUID } from "node:crypto";
import { createServer, type Socket } from "node:net";
import { once } from "node:events";
import { getErrorMessage } from "../../utils/errorMessage";
import type { ReplicationLinkConfig } from "../../api/wire/link";
import { BinlogStreamError } from "../binlog/events";
import type { LateWriteObserver } from "../migration/state";
import { SERVER_LOST_ERRNO, buildErrorPacket } from "../../lib/mysqlProtocol/messages";
import { framePackets } from "../../lib/mysqlProtocol/packets";
import type { LoggingDependencies } from "../job/dependencies";
import { ExternalBinlogFeed } from "./externalFeed";
import { ExternalCommitTracker } from "./externalCommits";
import { LinkQueryHandler } from "./agentQueries";
import { acceptReplicaConnection } from "./receiver";
import { BinlogSender } from "./sender";
import { ClusterBinlogFeed } from "./clusterFeed";
import { createLateWriteObserver } from "./sourceWatch";

/** One less than the ID with which the source's log is read (binlog/source.ts). No member uses either ID. */
const SERVER_ID = 4_294_967_294;
/** A replica does not retry after this error. It retries automatically after any other. */
const PURGED = 1236;
/** Beyond this the oldest is closed. Refusing the newest would let idle connections lock the replica out. */
const MAX_UNAUTHENTICATED = 64;

interface Link {
  readonly uuid: string;
  /** Set if the source is another Porpoise cluster. */
  readonly feed: ClusterBinlogFeed | undefined;
  readonly commitTracker: ExternalCommitTracker;
  /** Set if the source is an external server. */
  readonly observeLateWrites: LateWriteObserver | undefined;
  /** Connections that have not logged in yet, oldest first. */
  readonly pendingLogins: Set<Socket>;
}

/** Resolves when the signal is aborted. */
export async function runReplicationLink(
  config: ReplicationLinkConfig,
  { signal, log }: LoggingDependencies,
): Promise<void> {
  const feed = "outside" in config ? undefined : new ClusterBinlogFeed(config);
  const link = {
    uuid: randomUUID(),
    feed,
    commitTracker: new ExternalCommitTracker(),
    observeLateWrites: "outside" in config ? createLateWriteObserver(config, { signal, log }) : undefined,
    pendingLogins: new Set<Socket>(),
  };
  const sockets = new Set<Socket>();
  const listener = createServer((socket) => {
    sockets.add(socket);
    limitUnauthenticated(link.pendingLogins, socket);
    socket.setNoDelay(true);
    socket.on("error", () => undefined);
    socket.on("close", () => sockets.delete(socket));
    void serve(socket, config, link)
      .catch((error: unknown) => {
        // Kubernetes probes send no data and are not logged.
        if (socket.bytesRead > 0) log(getErrorMessage(error));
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
  if (!oldest || sockets.size <= MAX_UNAUTHENTICATED) return;
  sockets.delete(oldest);
  oldest.destroy();
}

async function serve(
  socket: Socket,
  config: ReplicationLinkConfig,
  { uuid, feed, commitTracker, observeLateWrites, pendingLogins }: Link,
): Promise<void> {
  const disconnected = new AbortController();
  socket.on("close", () => disconnected.abort(new Error("the replica disconnected")));
  const queryHandler = new LinkQueryHandler(config, feed, commitTracker, observeLateWrites);
  const answerAgentQuery = (text: string) => queryHandler.answer(text);
  const server = { uuid, id: SERVER_ID, nowSeconds: 0, answerAgentQuery };
  const request = await acceptReplicaConnection(socket, config.own, server, () =>
    pendingLogins.delete(socket),
  ).finally(() => queryHandler.close());
  if (request === undefined) return;
  const { socket: output, replicaGtids } = request;
  output.on("close", () => disconnected.abort(new Error("the replica disconnected")));
  output.resume(); // The replica sends nothing more, but its disconnect must be noticed.
  const { isEncrypted } = config;
  const options = { replicaGtids, serverId: SERVER_ID, isEncrypted, output, signal: disconnected.signal };
  try {
    if ("outside" in config)
      await ExternalBinlogFeed.run({
        ...options,
        ...config,
        commitTracker,
        sender: new BinlogSender(options),
      });
    else await feed?.run(options);
  } catch (error) {
    // In the middle of an event, the replica reads this packet as event data and reconnects.
    const errno = error instanceof BinlogStreamError && error.errno === PURGED ? PURGED : SERVER_LOST_ERRNO;
    if (!output.destroyed) output.end(framePackets(1, [buildErrorPacket(errno, getErrorMessage(error))]));
    throw error;
  }
}
