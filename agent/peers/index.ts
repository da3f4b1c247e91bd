/** The other agents: one-way messages out, requests for help; requests of theirs enter through agent/http. */
import type { Socket } from "node:net";
import { instanceOfMember } from "../../api/kinds/names";
import type { MemberId } from "../topology/member";
import type { Caller, Refusal } from "../topology/topology";
import type { Reply } from "../../api/wire/exchange";
import type { RequestOptions } from "../https";
import { sourceOf } from "./addressCache";
import { isOwnAuthority } from "./identity";
import { Peer, type Own, type PeerOptions } from "./peer";
import { MemberAddresses } from "./memberAddresses";

export { createAddressCache, systemResolve, type AddressCache } from "./addressCache";
export { watchCertificates, type CertificateSource } from "./certificates";
export { identityProblem } from "./identity";
export { MEMBERS_PORT } from "./peer";

export interface PeersOptions extends PeerOptions {
  /** Milliseconds between two looks that keep an idle connection (and the address) warm; 0 = never. */
  readonly warmEveryMs?: number;
}

export interface Peers {
  /**
   * One-way, best effort, never waits, never throws. `kind`: of the messages of one kind that wait only the
   * newest leaves; undefined = each one counts.
   */
  send(to: MemberId, message: object, kind?: string): void;
  /** The same for a member whose id is not known yet. */
  sendByName(instance: string, message: object, kind?: string): void;
  /** A request to a peer's agent. @throws Error when it cannot be reached in time. */
  request(instance: string, options: RequestOptions): Promise<Reply>;
  /** Who takes the messages that come by wires (wire.ts). Until then this agent has none. */
  listen(hear: (body: unknown, caller: Caller) => Refusal | undefined): void;
  /** A verified agent has asked for a wire. */
  accept(instance: string, socket: Socket): void;
  /** A verified message of `id` came from this address; `port`: what it said of its mysqld (MEMBERS_PORT). */
  seen(id: MemberId, address: string, port?: string): void;
  /** Addresses at which the leader hears these members. */
  learnAddresses(known: Readonly<Record<MemberId, string>>): void;
  /** Where the other members are, as far as it is known. */
  addresses(): readonly string[];
  /**
   * The host at which mysqld connects to another member's: the address at which its agent was heard. A name
   * would need DNS, which may have run on the lost node; a lookup that is sent there takes five seconds. Only
   * with a CA that also signs for others it is the name, which the certificate must then show.
   */
  mysqldHost(instance: string): string;
  /**
   * The port at which an instance's mysqld lets members in, as its agent last said; undefined = it has said
   * nothing.
   */
  mysqldPort(instance: string): number | undefined;
  /**
   * Tells the others from now on at which port the own mysqld lets members in; undefined = it is not known
   * yet.
   */
  tellPort(own: () => number | undefined): void;
  /** Where a member spoke last. */
  heardAt(id: MemberId): string | undefined;
  /** Another member has used that address since: the pod that had it is gone. */
  isTaken(id: MemberId, address: string): boolean;
  /** Instances whose connections are kept warm, as the intent names them. */
  setInstances(instances: readonly string[]): void;
  close(): void;
}

/** The peers of one agent. */
export function createPeers(options: PeersOptions): Peers {
  return new PeerSet(options);
}

class PeerSet implements Peers {
  private readonly peers = new Map<string, Peer>();
  private readonly memberAddresses = new MemberAddresses();
  private readonly warming: NodeJS.Timeout | undefined;
  private readonly own: Own = { port: () => undefined };
  private instances: readonly string[] = [];

  constructor(private readonly options: PeersOptions) {
    const everyMs = options.warmEveryMs ?? 5_000;
    if (everyMs > 0) this.warming = setInterval(() => this.warm(), everyMs).unref();
    options.certificates.onChange(() => {
      for (const peer of this.peers.values()) peer.reset();
    });
  }

  send(to: MemberId, message: object, kind?: string): void {
    this.sendByName(instanceOfMember(to), message, kind);
  }

  sendByName(instance: string, message: object, kind?: string): void {
    if (instance === this.options.self) return;
    this.peerOf(instance).send({ kind, body: JSON.stringify(message) });
  }

  request(instance: string, request: RequestOptions): Promise<Reply> {
    return this.peerOf(instance).request(request);
  }

  listen(hear: Own["hear"]): void {
    this.own.hear = hear;
  }

  accept(instance: string, socket: Socket): void {
    this.peerOf(instance).accept(socket);
  }

  seen(id: MemberId, remoteAddress: string, port?: string): void {
    const { addresses, hostOf } = this.options;
    this.peerOf(instanceOfMember(id)).learnPort(port);
    const address = sourceOf(remoteAddress);
    if (address === undefined) return;
    addresses.setFromPeer(hostOf(instanceOfMember(id)), address);
    this.memberAddresses.learn(id, address);
  }

  learnAddresses(known: Readonly<Record<MemberId, string>>): void {
    const { addresses, hostOf } = this.options;
    for (const [id, address] of Object.entries(known)) {
      addresses.setFromLeader(hostOf(instanceOfMember(id)), address);
      this.memberAddresses.learn(id, address);
    }
  }

  addresses(): readonly string[] {
    const { addresses, hostOf } = this.options;
    return this.instances.flatMap((instance) => addresses.get(hostOf(instance)) ?? []);
  }

  mysqldHost(instance: string): string {
    const { addresses, certificates, hostOf } = this.options;
    const host = hostOf(instance);
    return isOwnAuthority(certificates.current().ca) ? (addresses.get(host) ?? host) : host;
  }

  mysqldPort(instance: string): number | undefined {
    return this.peers.get(instance)?.mysqldPort;
  }

  tellPort(own: () => number | undefined): void {
    this.own.port = own;
  }

  heardAt(id: MemberId): string | undefined {
    return this.memberAddresses.addressOf(id);
  }

  isTaken(id: MemberId, address: string): boolean {
    return this.memberAddresses.isTaken(id, address);
  }

  setInstances(instances: readonly string[]): void {
    this.instances = instances.filter((instance) => instance !== this.options.self);
    this.warm();
  }

  close(): void {
    clearInterval(this.warming);
    for (const peer of this.peers.values()) peer.close();
  }

  private peerOf(instance: string): Peer {
    const peer = this.peers.get(instance) ?? new Peer(instance, this.options, this.own);
    this.peers.set(instance, peer);
    return peer;
  }

  /**
   * Followers do not talk to each other until one stands for election: a handshake then would cost
   * milliseconds.
   */
  private warm(): void {
    for (const instance of this.instances) void this.peerOf(instance).warm();
  }
}
