/** Sends one-way messages and requests to the other agents. Incoming requests are handled in agent/http. */
import type { Socket } from "node:net";
import { getInstanceName } from "../../api/kinds/names";
import type { MemberId } from "../topology/member";
import type { PeerMessageSender, PeerMessageRejection } from "../topology/topology";
import type { HttpsResponse } from "../../utils/httpRequest";
import type { HttpsRequestOptions } from "../runtime/httpsClient";
import { parsePeerSourceAddress } from "./addressCache";
import { probePeer, type HandshakeResult } from "./handshake";
import { isOperatorManagedCa } from "./identity";
import { PeerConnection, type LocalAgentCallbacks, type PeerConnectionOptions } from "./peer";
import { MemberAddresses } from "./memberAddresses";

export { createAddressCache, createSystemResolver, type PeerAddressCache } from "./addressCache";
export { watchCertificates, type CertificateSource } from "./certificates";
export { checkPeerIdentity } from "./identity";
export { MEMBERS_PORT_HEADER } from "./peer";

export interface PeerNetworkOptions extends PeerConnectionOptions {
  /** The interval between pings that keep idle connections and addresses fresh. 0 disables them. */
  readonly keepAliveIntervalMs?: number;
}

export interface PeerNetwork {
  /**
   * Sends a one-way message on a best-effort basis. Never blocks or throws. A queued message is replaced by a
   * newer one of the same `kind`; messages without a kind are never replaced.
   */
  send(to: MemberId, message: object, kind?: string): void;
  /** Like `send`, for a member whose ID is not known yet. */
  sendByName(instance: string, message: object, kind?: string): void;
  /** Tries a TCP handshake with the member's agent port. Never rejects. */
  probe(member: MemberId, timeoutMs: number): Promise<HandshakeResult>;
  /** Sends a request to a peer's agent. @throws Error if the peer cannot be reached in time. */
  request(instance: string, options: HttpsRequestOptions): Promise<HttpsResponse>;
  /**
   * Sets the handler for messages on frame channels (frameChannel.ts). Until then, this agent opens no
   * channels.
   */
  listen(onMessage: (body: unknown, caller: PeerMessageSender) => PeerMessageRejection | undefined): void;
  /** Accepts a frame channel from an authenticated agent. */
  accept(instance: string, socket: Socket): void;
  /**
   * Records the source address of an authenticated message, and the sender's mysqld port
   * (MEMBERS_PORT_HEADER).
   */
  recordSender(id: MemberId, address: string, port?: string): void;
  /** Records the addresses that the leader reports for these members. */
  learnAddresses(known: Readonly<Record<MemberId, string>>): void;
  addresses(): readonly string[];
  /** Returns the peer that is known to have this address. */
  findInstance(address: string): string | undefined;
  /**
   * Returns the host that mysqld uses to connect to another member, which is normally that agent's address. A
   * name would need DNS, which may have been running on the failed node, and a lookup sent there takes five
   * seconds. The name is used if the CA also signs for other servers, because the certificate must then match
   * it.
   */
  mysqldHost(instance: string): string;
  /** Returns the port on which an instance's mysqld accepts other members, if its agent has reported one. */
  mysqldPort(instance: string): number | undefined;
  /**
   * Starts advertising the port on which the local mysqld accepts other members. `getPort` returns undefined
   * until the port is known.
   */
  advertisePort(getPort: () => number | undefined): void;
  getLastAddress(id: MemberId): string | undefined;
  /** Checks whether another member has since used the address, which proves that its previous pod is gone. */
  isAddressReused(id: MemberId, address: string): boolean;
  /** Sets the instances whose connections are kept alive, as listed in the intent. */
  setInstances(instances: readonly string[]): void;
  close(): void;
}

export function createPeerNetwork(options: PeerNetworkOptions): PeerNetwork {
  return new PeerSet(options);
}

class PeerSet implements PeerNetwork {
  private readonly peers = new Map<string, PeerConnection>();
  private readonly memberAddresses = new MemberAddresses();
  private readonly keepAliveTimer: NodeJS.Timeout | undefined;
  private readonly localAgent: LocalAgentCallbacks = { getMysqldPort: () => undefined };
  private instances: readonly string[] = [];

  constructor(private readonly options: PeerNetworkOptions) {
    const intervalMs = options.keepAliveIntervalMs ?? 5_000;
    if (intervalMs > 0)
      this.keepAliveTimer = setInterval(() => this.keepConnectionsAlive(), intervalMs).unref();
    options.certificates.onChange(() => {
      for (const peer of this.peers.values()) peer.reset();
    });
  }

  send(to: MemberId, message: object, kind?: string): void {
    this.sendByName(getInstanceName(to), message, kind);
  }

  sendByName(instance: string, message: object, kind?: string): void {
    if (instance === this.options.ownInstance) return;
    this.getOrCreatePeer(instance).send({ kind, body: JSON.stringify(message) });
  }

  async probe(member: MemberId, timeoutMs: number): Promise<HandshakeResult> {
    const { addresses, getHost, port } = this.options;
    const address = addresses.get(getHost(getInstanceName(member)));
    return address === undefined ? "unreachable" : probePeer(address, port, timeoutMs);
  }

  request(instance: string, request: HttpsRequestOptions): Promise<HttpsResponse> {
    return this.getOrCreatePeer(instance).request(request);
  }

  listen(onMessage: LocalAgentCallbacks["onMessage"]): void {
    this.localAgent.onMessage = onMessage;
  }

  accept(instance: string, socket: Socket): void {
    this.getOrCreatePeer(instance).accept(socket);
  }

  recordSender(id: MemberId, remoteAddress: string, port?: string): void {
    const { addresses, getHost } = this.options;
    this.getOrCreatePeer(getInstanceName(id)).learnPort(port);
    const address = parsePeerSourceAddress(remoteAddress);
    if (address === undefined) return;
    addresses.setFromPeer(getHost(getInstanceName(id)), address);
    this.memberAddresses.learn(id, address);
  }

  learnAddresses(known: Readonly<Record<MemberId, string>>): void {
    const { addresses, getHost } = this.options;
    for (const [id, address] of Object.entries(known)) {
      addresses.setFromLeader(getHost(getInstanceName(id)), address);
      this.memberAddresses.learn(id, address);
    }
  }

  addresses(): readonly string[] {
    const { addresses, getHost } = this.options;
    return this.instances.flatMap((instance) => addresses.get(getHost(instance)) ?? []);
  }

  findInstance(address: string): string | undefined {
    const { addresses, getHost } = this.options;
    return this.instances.find((instance) => addresses.get(getHost(instance)) === address);
  }

  mysqldHost(instance: string): string {
    const { addresses, certificates, getHost } = this.options;
    const host = getHost(instance);
    return isOperatorManagedCa(certificates.current().ca) ? (addresses.get(host) ?? host) : host;
  }

  mysqldPort(instance: string): number | undefined {
    return this.peers.get(instance)?.mysqldPort;
  }

  advertisePort(getPort: () => number | undefined): void {
    this.localAgent.getMysqldPort = getPort;
  }

  getLastAddress(id: MemberId): string | undefined {
    return this.memberAddresses.getAddress(id);
  }

  isAddressReused(id: MemberId, address: string): boolean {
    return this.memberAddresses.isAddressReused(id, address);
  }

  setInstances(instances: readonly string[]): void {
    this.instances = instances.filter((instance) => instance !== this.options.ownInstance);
    this.keepConnectionsAlive();
  }

  close(): void {
    clearInterval(this.keepAliveTimer);
    for (const peer of this.peers.values()) peer.close();
  }

  private getOrCreatePeer(instance: string): PeerConnection {
    const peer = this.peers.get(instance) ?? new PeerConnection(instance, this.options, this.localAgent);
    this.peers.set(instance, peer);
    return peer;
  }

  /** Followers exchange no messages until an election, when a TLS handshake would cost milliseconds. */
  private keepConnectionsAlive(): void {
    for (const instance of this.instances) void this.getOrCreatePeer(instance).keepAlive();
  }
}
