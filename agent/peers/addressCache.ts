/**
 * Caches the peers' addresses. A lookup must never delay a heartbeat, so the last good address is returned
 * immediately. It is refreshed in the background, periodically and after each connection failure.
 *
 * Lookups use c-ares (`Resolver`) instead of getaddrinfo, because `dns.lookup` shares a thread pool with the
 * fsync of state.json: four lookups against a dead DNS server would delay a vote by seconds. c-ares does not
 * apply the search list, so this file does.
 */
import { Resolver } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { isIP } from "node:net";

export interface PeerAddressCache {
  /** Returns the address to try, or undefined if none is known yet. Never blocks. */
  get(host: string): string | undefined;
  /**
   * Returns the address, waiting for the first lookup if necessary. @throws Error if the name does not
   * resolve.
   */
  wait(host: string): Promise<string>;
  /**
   * Reports a failed connection to `address`. The name is looked up again, and another known address is used
   * meanwhile.
   */
  reportFailure(host: string, address: string): void;
  /** Records the source address of an authenticated peer, as a fallback for the address from DNS. */
  setFromPeer(host: string, address: string): void;
  /** Records the address that the leader reports for a peer. It takes precedence over DNS until it fails. */
  setFromLeader(host: string, address: string): void;
}

export type HostResolver = (host: string) => Promise<string>;

interface AddressCacheEntry {
  lastGoodAddress?: string;
  addressFromLeader?: string;
  addressFromPeer?: string;
  /** The monotonic time at which the last lookup started. */
  lookupStartedAt: number;
  pendingLookup?: Promise<string>;
}

/**
 * Addresses are refreshed when they are older than `freshMs`, and at most every `retryMs` after a failure.
 */
export function createAddressCache(resolve: HostResolver, freshMs = 10_000, retryMs = 250): PeerAddressCache {
  const entries = new Map<string, AddressCacheEntry>();
  const getOrCreateEntry = (host: string): AddressCacheEntry => {
    const known = entries.get(host) ?? { lookupStartedAt: -Infinity };
    entries.set(host, known);
    return known;
  };
  const lookUp = (host: string, entry: AddressCacheEntry): Promise<string> => {
    entry.lookupStartedAt = performance.now();
    entry.pendingLookup ??= resolve(host)
      .then((address) => (entry.lastGoodAddress = address))
      .finally(() => (entry.pendingLookup = undefined));
    return entry.pendingLookup;
  };
  const refresh = (host: string, entry: AddressCacheEntry, olderThanMs: number): void => {
    if (entry.pendingLookup || performance.now() - entry.lookupStartedAt < olderThanMs) return;
    lookUp(host, entry).catch(() => undefined); // Keep the last good address and retry later.
  };
  return {
    get(host) {
      if (isIP(host)) return host;
      const entry = getOrCreateEntry(host);
      const address = entry.addressFromLeader ?? entry.lastGoodAddress ?? entry.addressFromPeer;
      refresh(host, entry, address === undefined ? retryMs : freshMs);
      return address;
    },
    async wait(host) {
      return this.get(host) ?? lookUp(host, getOrCreateEntry(host));
    },
    reportFailure(host, address) {
      if (isIP(host)) return;
      const entry = getOrCreateEntry(host);
      if (entry.addressFromLeader === address) delete entry.addressFromLeader;
      // A restarted pod has a new address, and its messages show it before DNS does.
      if (entry.lastGoodAddress === address && entry.addressFromPeer !== undefined)
        entry.lastGoodAddress = entry.addressFromPeer;
      refresh(host, entry, retryMs);
    },
    setFromPeer(host, address) {
      if (!isIP(host)) getOrCreateEntry(host).addressFromPeer = address;
    },
    setFromLeader(host, address) {
      if (!isIP(host)) getOrCreateEntry(host).addressFromLeader = address;
    },
  };
}

/**
 * Returns the peer's address. Returns undefined if a proxy in this pod (a service mesh) hides it, or if the
 * message arrived in a response and has no source address.
 */
export function parsePeerSourceAddress(remoteAddress: string): string | undefined {
  const plain = remoteAddress.replace(/^::ffff:/, "");
  return plain === "" || plain.startsWith("127.") || plain === "::1" ? undefined : plain;
}

/** The resolver uses the system's DNS servers and search list. */
export async function createSystemResolver(file = "/etc/resolv.conf"): Promise<HostResolver> {
  const search = parseDnsSearchList(await readFile(file, "utf8").catch(() => ""));
  const resolver = new Resolver({ timeout: 500, tries: 2 });
  const first = async (name: string): Promise<string> => {
    const found = await resolver.resolve4(name).catch(() => resolver.resolve6(name));
    if (found[0] === undefined) throw new Error(`DNS returned no address for ${name}`);
    return found[0];
  };
  return (host) => resolveInSearchOrder(host, search, first);
}

/**
 * Queries all search domains concurrently, and returns the answer of the earliest one in the list that has one
 * (resolv.conf(5)). The fastest answer could come from a wildcard record in a domain inherited from the node.
 * The bare name comes last, as with a pod's `ndots:5`.
 */
export async function resolveInSearchOrder(
  host: string,
  search: readonly string[],
  resolve: HostResolver,
): Promise<string> {
  const names = [...search.map((domain) => `${host}.${domain}`), host];
  for (const lookup of names.map((name) => resolve(name).catch(() => undefined))) {
    const address = await lookup;
    if (address !== undefined) return address;
  }
  throw new Error(`DNS returned no address for ${host}`);
}

/** Returns the search domains of a resolv.conf. Only the last `search` line applies (resolv.conf(5)). */
export function parseDnsSearchList(text: string): readonly string[] {
  const lines = text.split("\n").filter((line) => /^\s*search\s/.test(line));
  return (lines.at(-1) ?? "").trim().split(/\s+/).slice(1);
}
