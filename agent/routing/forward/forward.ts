/**
 * Forwards clients that still connect to a terminating pod after a switchover. kube-proxy switches to the new
 * primary up to a second late when other endpoints have just changed, as they do in every drain
 * (minSyncPeriod; docs/adr/0006). The agent therefore takes over mysqld's port as soon as mysqld releases it,
 * and forwards each connection to the Service's current endpoint.
 *
 * Safety does not depend on this module: terms decide who may write the Service's EndpointSlice
 * (publish/conditionalWrite.ts), and a mysqld that is not yet writable rejects clients.
 */
import { createServer, type Server } from "node:net";
import type { AgentLogger } from "../../runtime/log";
import { sleep } from "../../runtime/sleep";
import { ForwardedConnection } from "./connection";

export interface ClientForwardingOptions {
  /** The address on which mysqld listened. Defaults to all addresses. */
  readonly host?: string;
  readonly port: number;
  readonly ownAddress: string;
  /** Returns the current endpoint addresses of the primary Service. @throws if they cannot be read. */
  readonly readPrimaryAddresses: () => Promise<readonly string[]>;
  /** Checks whether the member at this address is a writable primary. Never throws. */
  readonly isWritablePrimary: (address: string) => Promise<boolean>;
  /**
   * The members' addresses. Members are never forwarded, because a replica must know which source it uses.
   */
  readonly memberAddresses: readonly string[];
  /** How long clients may still arrive here after the Service has changed. */
  readonly routingDelayMs: number;
  readonly newPrimaryTimeoutMs: number;
  readonly log: AgentLogger;
}

const POLL_INTERVAL_MS = 10;
/**
 * Measured from the Service change. If the probe is unreachable, the new primary's mysqld accepts or rejects
 * the client.
 */
const WRITABLE_TIMEOUT_MS = 1_000;
/**
 * How long a client is held while the new primary is not yet writable; after that it must reconnect. An
 * application's connect timeout, which includes the login, may be as short as half a second.
 */
const MAX_CLIENT_HOLD_MS = 200;
/** mysqld releases its port a few milliseconds after SIGTERM. */
const LISTEN_RETRY_MS = 5;

/** Forwards clients until kube-proxy has caught up, and returns how many were forwarded. Never throws. */
export async function forwardClientsToNewPrimary(options: ClientForwardingOptions): Promise<number> {
  const { port, routingDelayMs, log } = options;
  const connections: ForwardedConnection[] = [];
  const successorFound = findNewPrimary(options);
  const opened = successorFound.then((address) => waitUntilWritable(options, address));
  const server = createServer({ pauseOnConnect: true }, (client) => {
    const from = (client.remoteAddress ?? "").replace(/^::ffff:/, "");
    if (options.memberAddresses.includes(from)) return void client.destroy();
    const connection = new ForwardedConnection(client);
    connections.push(connection);
    const timer = setTimeout(() => connection.destroy(), MAX_CLIENT_HOLD_MS);
    // The handshake costs a new server thread and a round trip, so start it before the new primary is
    // writable.
    void successorFound.then(
      (address) => void (address !== undefined && connection.connectToServer(address, port)),
    );
    void opened.then(() => {
      clearTimeout(timer);
      connection.open();
    });
  });
  const portBinding = takePort(server, options);
  const successor = await successorFound;
  await opened;
  if (successor !== undefined) {
    log.info(
      { successor, waiting: connections.length },
      "forwarding clients to the new primary until kube-proxy has updated its routes",
    );
    await sleep(routingDelayMs);
  }
  portBinding.cancel();
  server.close();
  await Promise.all(connections.map((connection) => connection.close()));
  return successor === undefined ? 0 : connections.length;
}

/** Returns the Service's first endpoint other than this pod, or undefined on timeout. */
function findNewPrimary({
  ownAddress,
  readPrimaryAddresses,
  newPrimaryTimeoutMs,
}: ClientForwardingOptions): Promise<string | undefined> {
  return poll(
    async () => (await readPrimaryAddresses().catch(() => [])).find((address) => address !== ownAddress),
    newPrimaryTimeoutMs,
  );
}

/** A client that logs in before the new primary is writable is rejected and must reconnect. */
async function waitUntilWritable(
  { isWritablePrimary }: ClientForwardingOptions,
  successor: string | undefined,
): Promise<void> {
  if (successor !== undefined)
    await poll(async () => (await isWritablePrimary(successor)) || undefined, WRITABLE_TIMEOUT_MS);
}

/** Polls until there is a result. Returns undefined if there is none within `limitMs`. */
async function poll<T>(read: () => Promise<T | undefined>, limitMs: number): Promise<T | undefined> {
  const endsAt = performance.now() + limitMs;
  while (performance.now() < endsAt) {
    const answer = await read();
    if (answer !== undefined) return answer;
    await sleep(POLL_INTERVAL_MS);
  }
  return undefined;
}

/** Starts listening as soon as mysqld releases the port. */
function takePort(server: Server, { host, port }: ClientForwardingOptions): { cancel(): void } {
  let timer: NodeJS.Timeout | undefined;
  let isActive = true;
  const listen = (): void => void (isActive && server.listen(port, host));
  server.on("error", () => (timer = setTimeout(listen, LISTEN_RETRY_MS)));
  listen();
  return {
    cancel() {
      isActive = false;
      clearTimeout(timer);
    },
  };
}
