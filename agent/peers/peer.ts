/**
 * The connection to one other agent. Messages use its frame channel (frameChannel.ts) while that responds
 * promptly. Otherwise each is sent as an HTTP request, which works with agents of earlier releases and does
 * not wait behind a lost packet.
 */
import type { Socket } from "node:net";
import { errorText } from "../../api/kinds/errorText";
import type { Reply } from "../../api/wire/exchange";
import type { HttpsClient, RequestOptions } from "../https";
import type { Log } from "../log";
import { withTimeout } from "../timeout";
import type { Caller, Refusal } from "../topology/topology";
import type { AddressCache } from "./addressCache";
import type { CertificateSource } from "./certificates";
import { createPeerClient } from "./client";
import { frameText, type Frame } from "./frames";
import { createSendQueue, type QueuedMessage } from "./sendQueue";
import { answerWire, Wire, WIRE_FROM, WIRE_PROTOCOL } from "./wire";

export interface PeerOptions {
  /** This agent's instance name. Messages to it are dropped. */
  readonly self: string;
  readonly certificates: CertificateSource;
  readonly addresses: AddressCache;
  readonly port: number;
  /** The timeout for delivering a message. */
  readonly timeoutMs: number;
  /** Returns an instance's DNS name or address. */
  readonly hostOf: (instance: string) => string;
  readonly log: Log;
}

/** Callbacks into the local agent, which are set during startup. */
export interface Own {
  /** Returns the port on which the local mysqld accepts other members. */
  port: () => number | undefined;
  hear?: (body: unknown, caller: Caller) => Refusal | undefined;
}

/**
 * A header on every request and response between agents, with the port on which the sender's mysqld accepts
 * members.
 */
export const MEMBERS_PORT = "x-members-port";

const PATH = "/v1/raft";
const PING_MS = 1_000;
/** The minimum time between attempts to open a frame channel. */
const AGAIN_MS = 2_000;
/**
 * At least this often, a message is sent on an outgoing connection instead of in a response. Only then does
 * the peer see this member's source address, which its mysqld also uses.
 */
const SHOW_MS = 5_000;

export class Peer {
  /** The port that the peer last reported. */
  mysqldPort: number | undefined;
  private readonly host: string;
  private readonly client: HttpsClient;
  private readonly queue = createSendQueue({
    inFlightMax: 4,
    waitingMax: 16,
    deliver: ({ body }) => this.deliver(body),
  });
  private wire: Wire | undefined;
  private wireAskedAt = -Infinity;
  /** The peer's channels to this agent. */
  private readonly accepted = new Set<Socket>();
  /** While an incoming frame is being handled, collects the messages to send with the response. */
  private answer: string[] | undefined;
  /** The send time of the last message that the peer accepted on an outgoing connection. */
  private shownAt = -Infinity;
  private isReachable: boolean | undefined;

  constructor(
    private readonly instance: string,
    private readonly options: PeerOptions,
    private readonly own: Own,
  ) {
    const { certificates, port, hostOf } = options;
    this.host = hostOf(instance);
    this.client = createPeerClient({ port, certificates, names: [this.host] });
  }

  send(message: QueuedMessage): void {
    if (this.answer) this.answer.push(message.body);
    else this.queue.put(message);
  }

  /** @throws Error if the peer cannot be reached in time. */
  async request(request: RequestOptions): Promise<Reply & { readonly address: string }> {
    const { addresses } = this.options;
    const late = (): Error => new Error(`failed to resolve ${this.host} within ${request.timeoutMs} ms`);
    const address =
      addresses.get(this.host) ?? (await withTimeout(addresses.wait(this.host), request.timeoutMs, late));
    try {
      const own = this.own.port();
      const headers = { ...request.headers, ...(own !== undefined && { [MEMBERS_PORT]: String(own) }) };
      const reply = await this.client.request(address, { ...request, headers });
      this.learnPort(reply.headers[MEMBERS_PORT]);
      return { ...reply, address };
    } catch (error) {
      addresses.failed(this.host, address);
      throw error;
    }
  }

  accept(socket: Socket): void {
    const since = performance.now();
    const address = socket.remoteAddress ?? "";
    this.accepted.add(socket.once("close", () => this.accepted.delete(socket)));
    answerWire(socket, (frame) => {
      const answer: string[] = [];
      if (this.shownAt > Math.max(since, performance.now() - SHOW_MS)) this.answer = answer;
      const refused = this.hear(frame, address);
      this.answer = undefined;
      return frameText(answer, this.own.port(), refused);
    });
  }

  /** Keeps a frame channel and an HTTP connection open. Never rejects. */
  async warm(): Promise<void> {
    await (this.promptWire()?.ask(frameText([], this.own.port()), PING_MS) ?? this.connect()).catch(
      () => undefined,
    );
    await this.request({ method: "GET", path: "/v1/ping", timeoutMs: PING_MS }).catch(() => undefined);
  }

  learnPort(said: unknown): void {
    const port = Number(said);
    if (Number.isInteger(port) && port > 0 && port < 65_536) this.mysqldPort = port;
  }

  /** Closes the outgoing connections after the certificates were renewed. */
  reset(): void {
    this.client.reset();
    this.wire?.close();
  }

  close(): void {
    this.wireAskedAt = Infinity;
    this.client.close();
    this.wire?.close();
    for (const socket of this.accepted) socket.destroy();
  }

  /** Handles the frame's messages and returns the first rejection, if any. `address` is "" if unknown. */
  private hear({ messages, port }: Frame, address: string): string | undefined {
    this.learnPort(port);
    const refusals = messages.map((body) => this.own.hear?.(body, { address }));
    const refusal = refusals.find((one) => one !== undefined);
    return refusal && `${refusal.status}: ${refusal.refused}`;
  }

  private async deliver(body: string): Promise<void> {
    const sentAt = performance.now();
    try {
      const wire = this.promptWire();
      const refused = await (wire ? this.byWire(wire, body) : this.byRequest(body));
      if (refused === undefined) this.shownAt = sentAt;
      this.report(refused === undefined, `the message was rejected with status ${refused?.slice(0, 200)}`);
    } catch (error) {
      this.report(false, errorText(error));
      this.options.log.debug(
        { instance: this.instance, error: errorText(error) },
        "failed to deliver a message to a peer",
      );
    }
  }

  private promptWire(): Wire | undefined {
    const { wire } = this;
    if (wire?.isOpen === true && wire.address !== this.options.addresses.get(this.host)) wire.close();
    return wire?.isPrompt === true ? wire : undefined;
  }

  /** Returns the peer's rejection, if any. @throws Error if the peer cannot be reached in time. */
  private async byWire(wire: Wire, body: string): Promise<string | undefined> {
    const { timeoutMs, addresses } = this.options;
    const answer = await wire.ask(frameText([body], this.own.port()), timeoutMs).catch((error: unknown) => {
      if ((error as { code?: unknown }).code !== "ETIMEDOUT") return undefined;
      addresses.failed(this.host, wire.address);
      throw error;
    });
    // The agent at the other end has exited, but its replacement may already be running.
    if (answer === undefined) return this.byRequest(body);
    this.hear(answer, "");
    return answer.refused;
  }

  /** Returns the peer's rejection, if any. @throws Error if the peer cannot be reached in time. */
  private async byRequest(body: string): Promise<string | undefined> {
    const { timeoutMs } = this.options;
    const reply = await this.request({ method: "POST", path: PATH, body, timeoutMs });
    if (reply.status >= 300) return `${reply.status}: ${reply.body}`;
    this.connect().catch(() => undefined);
    return undefined;
  }

  /**
   * Opens a frame channel if there is none, with a rate limit. @throws Error if the peer cannot be reached in
   * time.
   */
  private async connect(): Promise<void> {
    const now = performance.now();
    if (!this.own.hear || this.wire?.isOpen === true || now - this.wireAskedAt < AGAIN_MS) return;
    this.wireAskedAt = now;
    const headers = { connection: "upgrade", upgrade: WIRE_PROTOCOL, [WIRE_FROM]: this.options.self };
    const { socket, address } = await this.request({
      method: "GET",
      path: PATH,
      headers,
      timeoutMs: PING_MS,
    });
    if (socket) this.wire = new Wire(socket, address);
  }

  /** Logs only changes in reachability, not every message. */
  private report(isReachable: boolean, reason: string): void {
    if (this.isReachable === isReachable) return;
    this.isReachable = isReachable;
    const { instance: peer } = this;
    if (isReachable) this.options.log.info({ peer }, "peer reachable");
    else this.options.log.warn({ peer, reason }, "peer not reachable");
  }
}
