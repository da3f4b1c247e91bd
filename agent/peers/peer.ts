/**
 * One other agent. A message goes by the wire to it (wire.ts) while that answers promptly, else as a request
 * of its own: to an agent of an earlier release, and past a packet that was lost.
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
  /** The own instance: messages to it are dropped. */
  readonly self: string;
  readonly certificates: CertificateSource;
  readonly addresses: AddressCache;
  readonly port: number;
  /** Milliseconds until a message is given up. */
  readonly timeoutMs: number;
  /** Host of an instance: DNS name or address. */
  readonly hostOf: (instance: string) => string;
  readonly log: Log;
}

/** This agent, as far as it is set up. */
export interface Own {
  /** At which its mysqld lets members in. */
  port: () => number | undefined;
  hear?: (body: unknown, caller: Caller) => Refusal | undefined;
}

/** Header of each request and answer between agents: the sender's port for members. */
export const MEMBERS_PORT = "x-members-port";

const PATH = "/v1/raft";
const PING_MS = 1_000;
/** Between two requests for a wire. */
const AGAIN_MS = 2_000;
/**
 * So often a message goes by a connection of this agent's, and not in an answer: only there the peer sees
 * from which address this member comes, as its mysqld does.
 */
const SHOW_MS = 5_000;

export class Peer {
  /** As it said last. */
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
  /** Its wires to this agent. */
  private readonly accepted = new Set<Socket>();
  /** While a frame of its own is heard: the messages that leave with the answer. */
  private answer: string[] | undefined;
  /** When the last message left that it has taken from a connection of this agent's. */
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

  /** @throws Error when it cannot be reached in time */
  async request(request: RequestOptions): Promise<Reply & { readonly address: string }> {
    const { addresses } = this.options;
    const late = (): Error => new Error(`no address within ${request.timeoutMs} ms`);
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

  /** Keeps a wire, and a connection for requests. Never rejects. */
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

  /** The certificates were renewed. */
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

  /** Why one of its messages is refused. `address`: "" = it is not seen. */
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
      this.report(refused === undefined, `refused with ${refused?.slice(0, 200)}`);
    } catch (error) {
      this.report(false, errorText(error));
      this.options.log.debug({ instance: this.instance, error: errorText(error) }, "message lost");
    }
  }

  private promptWire(): Wire | undefined {
    const { wire } = this;
    if (wire?.isOpen === true && wire.address !== this.options.addresses.get(this.host)) wire.close();
    return wire?.isPrompt === true ? wire : undefined;
  }

  /** Why it was refused. @throws as `request` */
  private async byWire(wire: Wire, body: string): Promise<string | undefined> {
    const { timeoutMs, addresses } = this.options;
    const answer = await wire.ask(frameText([body], this.own.port()), timeoutMs).catch((error: unknown) => {
      if ((error as { code?: unknown }).code !== "ETIMEDOUT") return undefined;
      addresses.failed(this.host, wire.address);
      throw error;
    });
    // The agent that had the wire is gone; its successor may be there.
    if (answer === undefined) return this.byRequest(body);
    this.hear(answer, "");
    return answer.refused;
  }

  /** The same. */
  private async byRequest(body: string): Promise<string | undefined> {
    const { timeoutMs } = this.options;
    const reply = await this.request({ method: "POST", path: PATH, body, timeoutMs });
    if (reply.status >= 300) return `${reply.status}: ${reply.body}`;
    this.connect().catch(() => undefined);
    return undefined;
  }

  /** Asks for a wire where there is none, now and then. @throws as `request` */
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

  /** One line when it becomes unreachable and one when it is back, not one for each message. */
  private report(isReachable: boolean, reason: string): void {
    if (this.isReachable === isReachable) return;
    this.isReachable = isReachable;
    const { instance: peer } = this;
    if (isReachable) this.options.log.info({ peer }, "peer reachable");
    else this.options.log.warn({ peer, reason }, "peer not reachable");
  }
}
