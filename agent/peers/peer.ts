/**
 * The connection to one other agent. Messages use its frame channel (frameChannel.ts) while that responds
 * promptly. Otherwise each is sent as an HTTP request, which works with agents of earlier releases and does
 * not wait behind a lost packet.
 */
import type { Socket } from "node:net";
import { getErrorMessage } from "../../utils/errorMessage";
import type { HttpsResponse } from "../../utils/httpRequest";
import type { HttpsClient, HttpsRequestOptions } from "../runtime/httpsClient";
import type { AgentLogger } from "../runtime/log";
import { withTimeout } from "../runtime/timeout";
import type { PeerMessageSender, PeerMessageRejection } from "../topology/topology";
import type { PeerAddressCache } from "./addressCache";
import type { CertificateSource } from "./certificates";
import { createPeerClient } from "./client";
import { serialisePeerFrame, type PeerFrame } from "./frames";
import { createSendQueue, type QueuedMessage } from "./sendQueue";
import {
  serveFrameChannel,
  FrameChannel,
  CALLER_INSTANCE_HEADER,
  FRAME_CHANNEL_PROTOCOL,
} from "./frameChannel";

export interface PeerConnectionOptions {
  /** This agent's instance name. Messages to it are dropped. */
  readonly ownInstance: string;
  readonly certificates: CertificateSource;
  readonly addresses: PeerAddressCache;
  readonly port: number;
  readonly timeoutMs: number;
  readonly getHost: (instance: string) => string;
  readonly log: AgentLogger;
}

/** Callbacks into the local agent, which are set during startup. */
export interface LocalAgentCallbacks {
  /** Returns the port on which the local mysqld accepts other members. */
  getMysqldPort: () => number | undefined;
  onMessage?: (body: unknown, caller: PeerMessageSender) => PeerMessageRejection | undefined;
}

/**
 * A header on every request and response between agents, with the port on which the sender's mysqld accepts
 * members.
 */
export const MEMBERS_PORT_HEADER = "x-members-port";

const PATH = "/v1/raft";
const PING_TIMEOUT_MS = 1_000;
/** The minimum time between attempts to open a frame channel. */
const RECONNECT_INTERVAL_MS = 2_000;
/**
 * At least this often, a message is sent on an outgoing connection instead of in a response. Only then does
 * the peer see this member's source address, which its mysqld also uses.
 */
const OUTGOING_MESSAGE_INTERVAL_MS = 5_000;

export class PeerConnection {
  /** The port that the peer last reported. */
  mysqldPort: number | undefined;
  private readonly host: string;
  private readonly client: HttpsClient;
  private readonly queue = createSendQueue({
    maxInFlight: 4,
    maxWaiting: 16,
    deliver: ({ body }) => this.deliver(body),
  });
  private channel: FrameChannel | undefined;
  private channelRequestedAt = -Infinity;
  private readonly incomingSockets = new Set<Socket>();
  /** While an incoming frame is being handled, collects the messages to send with the response. */
  private responseMessages: string[] | undefined;
  /** The send time of the last message that the peer accepted on an outgoing connection. */
  private lastOutgoingAt = -Infinity;
  private isReachable: boolean | undefined;

  constructor(
    private readonly instance: string,
    private readonly options: PeerConnectionOptions,
    private readonly localAgent: LocalAgentCallbacks,
  ) {
    const { certificates, port, getHost } = options;
    this.host = getHost(instance);
    this.client = createPeerClient({ port, certificates, subjectAltNames: [this.host] });
  }

  send(message: QueuedMessage): void {
    if (this.responseMessages) this.responseMessages.push(message.body);
    else this.queue.put(message);
  }

  /** @throws Error if the peer cannot be reached in time. */
  async request(request: HttpsRequestOptions): Promise<HttpsResponse & { readonly address: string }> {
    const { addresses } = this.options;
    const late = (): Error => new Error(`failed to resolve ${this.host} within ${request.timeoutMs} ms`);
    const address =
      addresses.get(this.host) ?? (await withTimeout(addresses.wait(this.host), request.timeoutMs, late));
    try {
      const ownPort = this.localAgent.getMysqldPort();
      const headers = {
        ...request.headers,
        ...(ownPort !== undefined && { [MEMBERS_PORT_HEADER]: String(ownPort) }),
      };
      const reply = await this.client.request(address, { ...request, headers });
      this.learnPort(reply.headers[MEMBERS_PORT_HEADER]);
      return { ...reply, address };
    } catch (error) {
      addresses.reportFailure(this.host, address);
      throw error;
    }
  }

  accept(socket: Socket): void {
    const since = performance.now();
    const address = socket.remoteAddress ?? "";
    this.incomingSockets.add(socket.once("close", () => this.incomingSockets.delete(socket)));
    serveFrameChannel(socket, (frame) => {
      const answer: string[] = [];
      if (this.lastOutgoingAt > Math.max(since, performance.now() - OUTGOING_MESSAGE_INTERVAL_MS))
        this.responseMessages = answer;
      const refused = this.handleFrame(frame, address);
      this.responseMessages = undefined;
      return serialisePeerFrame(answer, this.localAgent.getMysqldPort(), refused);
    });
  }

  /** Keeps a frame channel and an HTTP connection open. Never rejects. */
  async keepAlive(): Promise<void> {
    await (
      this.getResponsiveChannel()?.send(
        serialisePeerFrame([], this.localAgent.getMysqldPort()),
        PING_TIMEOUT_MS,
      ) ?? this.connect()
    ).catch(() => undefined);
    await this.request({ method: "GET", path: "/v1/ping", timeoutMs: PING_TIMEOUT_MS }).catch(
      () => undefined,
    );
  }

  learnPort(reported: unknown): void {
    const port = Number(reported);
    if (Number.isInteger(port) && port > 0 && port < 65_536) this.mysqldPort = port;
  }

  /** Closes the outgoing connections after the certificates were renewed. */
  reset(): void {
    this.client.reset();
    this.channel?.close();
  }

  close(): void {
    this.channelRequestedAt = Infinity;
    this.client.close();
    this.channel?.close();
    for (const socket of this.incomingSockets) socket.destroy();
  }

  /** Handles the frame's messages and returns the first rejection, if any. `address` is "" if unknown. */
  private handleFrame({ messages, port }: PeerFrame, address: string): string | undefined {
    this.learnPort(port);
    const rejections = messages.map((body) => this.localAgent.onMessage?.(body, { address }));
    const rejection = rejections.find((one) => one !== undefined);
    return rejection && `${rejection.status}: ${rejection.reason}`;
  }

  private async deliver(body: string): Promise<void> {
    const sentAt = performance.now();
    try {
      const channel = this.getResponsiveChannel();
      const refused = await (channel ? this.sendOnChannel(channel, body) : this.sendAsRequest(body));
      if (refused === undefined) this.lastOutgoingAt = sentAt;
      this.logReachability(
        refused === undefined,
        `the message was rejected with status ${refused?.slice(0, 200)}`,
      );
    } catch (error) {
      this.logReachability(false, getErrorMessage(error));
      this.options.log.debug(
        { instance: this.instance, error: getErrorMessage(error) },
        "failed to deliver a message to a peer",
      );
    }
  }

  private getResponsiveChannel(): FrameChannel | undefined {
    const { channel } = this;
    if (channel?.isOpen === true && channel.address !== this.options.addresses.get(this.host))
      channel.close();
    return channel?.isResponsive === true ? channel : undefined;
  }

  /** Returns the peer's rejection, if any. @throws Error if the peer cannot be reached in time. */
  private async sendOnChannel(channel: FrameChannel, body: string): Promise<string | undefined> {
    const { timeoutMs, addresses } = this.options;
    const answer = await channel
      .send(serialisePeerFrame([body], this.localAgent.getMysqldPort()), timeoutMs)
      .catch((error: unknown) => {
        if ((error as { code?: unknown }).code !== "ETIMEDOUT") return undefined;
        addresses.reportFailure(this.host, channel.address);
        throw error;
      });
    // The agent at the other end has exited, but its replacement may already be running.
    if (answer === undefined) return this.sendAsRequest(body);
    this.handleFrame(answer, "");
    return answer.refused;
  }

  /** Returns the peer's rejection, if any. @throws Error if the peer cannot be reached in time. */
  private async sendAsRequest(body: string): Promise<string | undefined> {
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
    if (
      !this.localAgent.onMessage ||
      this.channel?.isOpen === true ||
      now - this.channelRequestedAt < RECONNECT_INTERVAL_MS
    )
      return;
    this.channelRequestedAt = now;
    const headers = {
      connection: "upgrade",
      upgrade: FRAME_CHANNEL_PROTOCOL,
      [CALLER_INSTANCE_HEADER]: this.options.ownInstance,
    };
    const { socket, address } = await this.request({
      method: "GET",
      path: PATH,
      headers,
      timeoutMs: PING_TIMEOUT_MS,
    });
    if (socket) this.channel = new FrameChannel(socket, address);
  }

  /** Logs only changes in reachability, not every message. */
  private logReachability(isReachable: boolean, reason: string): void {
    if (this.isReachable === isReachable) return;
    this.isReachable = isReachable;
    const { instance: peer } = this;
    if (isReachable) this.options.log.info({ peer }, "peer reachable");
    else this.options.log.warn({ peer, reason }, "peer not reachable");
  }
}
