/**
 * Forwards the clients that nodes still route to a former primary (docs/adr/0167). The agent listens on mysqld's
 * port at the pod's own addresses, which takes precedence over mysqld's wildcard, and forwards each connection to
 * the Service's current endpoint. A client whose address matters to any account is disconnected instead.
 *
 * Safety does not depend on this module: terms decide who may write the Service's EndpointSlice
 * (publish/conditionalWrite.ts), and a mysqld that is not yet writable rejects clients.
 */
import { createServer, type Socket } from "node:net";
import type { AccountHosts } from "../../../api/wire/drain";
import { getErrorMessage } from "../../../utils/errorMessage";
import { LateArrivalWatch } from "../../../utils/lateArrivals";
import type { AgentLogger } from "../../runtime/log";
import { sleep } from "../../runtime/sleep";
import { mayForwardClient } from "./accountHosts";
import { ForwardedConnection } from "./connection";

export interface ClientForwardingOptions {
  readonly port: number;
  /** The pod's address in each IP family, starting with that of the primary's slice. */
  readonly ownAddresses: readonly string[];
  /** Returns the current endpoint addresses of the primary Service. @throws if they cannot be read. */
  readonly readPrimaryAddresses: () => Promise<readonly string[]>;
  /** Checks whether the member at this address is a writable primary. Never throws. */
  readonly isWritablePrimary: (address: string) => Promise<boolean>;
  /** Asks the member at this address. @throws if it does not respond. */
  readonly readAccountHosts: (address: string) => Promise<AccountHosts>;
  /** Connects through the primary Service. See `ServiceProbe.probe`. */
  readonly probeService: () => Promise<boolean>;
  /** Has the new primary close the forwarded sessions between two transactions. Never rejects. */
  readonly closeIdleSessions: () => Promise<unknown>;
  /**
   * The members' addresses. Members are never forwarded, because a replica must know which source it uses.
   */
  readonly listMemberAddresses: () => readonly string[];
  /** Releases the port at once. */
  readonly signal: AbortSignal;
  readonly getNewPrimaryTimeoutMs: () => number;
  /** Monotonic ms. */
  readonly now: () => number;
  readonly log: AgentLogger;
}

const POLL_INTERVAL_MS = 10;
/** Later polls are this share of the elapsed time apart. */
const POLL_BACKOFF_SHARE = 0.05;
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
/** A mysqld that does not share its port releases it a few milliseconds after SIGTERM. */
const LISTEN_RETRY_MS = 5;
/** The primary may change again while clients are being forwarded. */
const REREAD_INTERVAL_MS = 250;

/** Forwards every client of a terminating pod. Returns how many were forwarded. Never throws. */
export async function forwardFromTerminatingPod(options: ClientForwardingOptions): Promise<number> {
  const forwarder = new ClientForwarder(options);
  const port = listenOnMysqldPort(options, (client) => forwarder.accept(client), LISTEN_RETRY_MS);
  await forwarder.run(port);
  return forwarder.forwarded;
}

/**
 * Forwards clients only if a node is seen to route here, because those that mean this very instance are forwarded
 * too. Does nothing if mysqld does not share its port. Returns how many were forwarded. Never throws.
 */
export async function forwardBesideMysqld(options: ClientForwardingOptions): Promise<number> {
  const forwarder = new ClientForwarder(options);
  if ((await forwarder.successor) === undefined || options.signal.aborted) return 0;
  // Connections are dropped at first, which a probe can tell from the greeting of any other member. This starts
  // before mysqld disables semi-sync, during which its logins hang for up to a second.
  let isRoutedHere = false;
  const port = listenOnMysqldPort(options, (one) => (isRoutedHere ? forwarder.accept(one) : one.destroy()));
  const [isListening] = await Promise.all([port.isListening, forwarder.opened]);
  isRoutedHere = isListening && !options.signal.aborted && (await options.probeService());
  if (isRoutedHere) await forwarder.run(port);
  else port.release();
  return forwarder.forwarded;
}

class ClientForwarder {
  forwarded = 0;
  /** Resolves with the new primary's address once it is writable, or with undefined if there is none. */
  readonly opened: Promise<string | undefined>;
  /** The same, as soon as the Service names it. */
  successor: Promise<string | undefined>;
  private isOpen = false;
  private changedAt = 0;
  private arrivals = 0;
  private refused = 0;
  /** Clients that arrive together share one request. A finished one is never reused, because accounts change. */
  private readonly hostRequests = new Map<string, Promise<AccountHosts | undefined>>();
  private hostsError: string | undefined;
  private readonly connections = new Set<ForwardedConnection>();

  constructor(private readonly options: ClientForwardingOptions) {
    this.successor = poll(() => this.readSuccessor(), options.getNewPrimaryTimeoutMs, options.signal);
    this.opened = this.successor.then(async (address) => {
      this.changedAt = options.now();
      if (address === undefined) return undefined;
      // A client that logs in before the new primary is writable is rejected and must reconnect.
      const isWritable = async () => (await options.isWritablePrimary(address)) || undefined;
      await poll(isWritable, () => WRITABLE_TIMEOUT_MS, options.signal);
      this.isOpen = true;
      this.hostRequests.clear();
      return address;
    });
  }

  accept(client: Socket): void {
    const address = client.remoteAddress;
    this.arrivals += 1;
    if (address === undefined || this.options.listMemberAddresses().includes(address))
      return void client.destroy();
    const connection = new ForwardedConnection(client);
    this.connections.add(connection);
    client.once("close", () => this.connections.delete(connection));
    const timer = setTimeout(() => connection.destroy(), MAX_CLIENT_HOLD_MS);
    void this.connectIfPermitted(connection, address).then((isPermitted) => {
      clearTimeout(timer);
      if (isPermitted) connection.open();
      else connection.destroy();
    });
  }

  private async connectIfPermitted(connection: ForwardedConnection, client: string): Promise<boolean> {
    const { ownAddresses, port } = this.options;
    const host = await this.successor;
    if (host === undefined) return false;
    const wasOpen = this.isOpen;
    if (!(await this.mayForward(client, host))) return false;
    // The handshake costs a new server thread and a round trip, so start it before the new primary is writable.
    this.forwarded += 1;
    connection.connectToServer({ host, port, localAddress: ownAddresses[0] });
    // Until then, it may not have applied the latest account changes.
    return wasOpen || this.opened.then(() => this.mayForward(client, host));
  }

  private async mayForward(client: string, primary: string): Promise<boolean> {
    const { readAccountHosts, ownAddresses } = this.options;
    const request =
      this.hostRequests.get(primary) ??
      readAccountHosts(primary)
        .catch((error: unknown) => void (this.hostsError = getErrorMessage(error)))
        .finally(() => this.hostRequests.delete(primary));
    this.hostRequests.set(primary, request);
    const hosts = await request;
    const isPermitted = hosts !== undefined && mayForwardClient(hosts, client, ownAddresses[0] ?? "");
    if (!isPermitted) this.refused += 1;
    return isPermitted;
  }

  /** Ends when the nodes have applied the change. */
  async run(port: PortListener): Promise<void> {
    const { signal, now, log } = this.options;
    const successor = await this.opened;
    if (successor !== undefined) {
      log.info(
        { successor },
        "forwarding clients to the new primary until the nodes have updated their routes",
      );
      const timer = setInterval(() => void this.followPrimary(), REREAD_INTERVAL_MS);
      const source = { countArrivals: async () => this.arrivals, probe: () => this.probe(), now };
      await new LateArrivalWatch(this.changedAt, source).wait(() => signal.aborted);
      clearInterval(timer);
      const { forwarded: clients, refused, hostsError } = this;
      const ms = Math.round(now() - this.changedAt);
      log.info({ clients, refused, hostsError, ms }, "stopped forwarding clients");
    }
    port.release();
    await this.closeConnections();
  }

  /** If the members' nodes are up to date, the clients show by reconnecting whether theirs are too. */
  private async probe(): Promise<void> {
    const before = this.arrivals;
    await this.options.probeService();
    if (this.arrivals === before) await this.closeConnections();
  }

  private async closeConnections(): Promise<void> {
    const connections = [...this.connections];
    if (connections.length > 0) await this.options.closeIdleSessions();
    await Promise.all(connections.map((connection) => connection.close()));
  }

  private async followPrimary(): Promise<void> {
    const address = await this.readSuccessor();
    if (address !== undefined) this.successor = Promise.resolve(address);
  }

  private async readSuccessor(): Promise<string | undefined> {
    const { readPrimaryAddresses, ownAddresses } = this.options;
    return (await readPrimaryAddresses().catch(() => [])).find((address) => !ownAddresses.includes(address));
  }
}

/** Polls until there is a result. Returns undefined if there is none within the limit. */
async function poll<T>(
  read: () => Promise<T | undefined>,
  getLimitMs: () => number,
  signal: AbortSignal,
): Promise<T | undefined> {
  const startedAt = performance.now();
  for (let ms = 0; ms < getLimitMs() && !signal.aborted; ms = performance.now() - startedAt) {
    const answer = await read();
    if (answer !== undefined) return answer;
    await sleep(Math.max(POLL_INTERVAL_MS, ms * POLL_BACKOFF_SHARE));
  }
  return undefined;
}

interface PortListener {
  /** The result of the first attempt. */
  readonly isListening: Promise<boolean>;
  release(): void;
}

/** With `retryMs`, keeps trying until mysqld releases a port that it does not share (supervisor/holder.c). */
function listenOnMysqldPort(
  { ownAddresses, port, signal }: ClientForwardingOptions,
  onClient: (client: Socket) => void,
  retryMs?: number,
): PortListener {
  const released = new AbortController();
  const ended = AbortSignal.any([signal, released.signal]);
  const attempts = ownAddresses.map((host) => {
    const server = createServer({ pauseOnConnect: true }, onClient);
    const listen = (): void => void (ended.aborted || server.listen({ host, port, reusePort: true }));
    ended.addEventListener("abort", () => server.close());
    return new Promise<boolean>((resolve) => {
      // The port is bound asynchronously, and so possibly after the release.
      server.on("listening", () => (ended.aborted ? server.close() : resolve(true)));
      server.on("close", () => resolve(false));
      server.on("error", () => {
        resolve(false);
        if (retryMs !== undefined && !server.listening) setTimeout(listen, retryMs);
      });
      listen();
    });
  });
  return {
    isListening: Promise.all(attempts).then((results) => results.includes(true)),
    release: () => released.abort(),
  };
}
