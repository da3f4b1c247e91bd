/** Compares the host parts of account names as mysqld does. Pure. */
import { BlockList, isIP } from "node:net";
import { likePatternIncludes, matchesLikePattern } from "./like";

/** Matches as mysqld does without name resolution: by address, by % and _ wildcards, or by netmask. */
export function matchesAccountHost(host: string, address: string): boolean {
  const [net = "", mask] = host.split("/");
  if (mask !== undefined) return isInSubnet(net, mask, address);
  return matchesLikePattern(host.toLowerCase(), address.toLowerCase());
}

/**
 * `mask` is like 255.255.0.0 or 16. An invalid mask matches everything, so that it causes no disconnections.
 */
function isInSubnet(net: string, mask: string, address: string): boolean {
  const bits = parseMaskBits(mask);
  const [family, own] = [isIP(net), isIP(address)];
  if (family === 0 || !(bits >= 0 && bits <= (family === 6 ? 128 : 32))) return true;
  if (family !== own) return false;
  const list = new BlockList();
  const type = family === 6 ? "ipv6" : "ipv4";
  list.addSubnet(net, bits, type);
  return list.check(address, type);
}

const parseMaskBits = (mask: string): number =>
  isIP(mask) !== 4
    ? Number(mask)
    : mask.split(".").reduce((sum, byte) => sum + Number(byte).toString(2).replaceAll("0", "").length, 0);

/**
 * Whether a session may have logged in as an account with this host. `client` is the host in the process list,
 * which shows only the name of a client whose name was resolved.
 */
export const mayMatchClient = (host: string, client: string): boolean =>
  matchesAccountHost(host, client) ||
  (isIP(client) === 0 && (client !== "localhost" || /^(127\.|::1$)/.test(host)));

/** Whether every client that matches `narrow` also matches `wide`. It is false in case of doubt. */
export function hostIncludes(wide: string, narrow: string): boolean {
  if (wide === "%") return true;
  const [outer, inner] = [parseIpv4Network(wide), parseIpv4Network(narrow)];
  if (outer && inner) return outer.bits <= inner.bits && isInSubnet(outer.net, String(outer.bits), inner.net);
  return !narrow.includes("/") && likePatternIncludes(wide, narrow);
}

/** Whether a client could match both hosts. Of a pattern, only the text before the first wildcard counts. */
export function hostsMayOverlap(a: string, b: string): boolean {
  // A network can be compared only with whole bytes.
  const rest = [a, b].some((host) => host.includes("/")) ? /\d*[%_].*/ : /[%_].*/;
  const [wideA, wideB] = [a.replace(rest, "%"), b.replace(rest, "%")];
  return hostIncludes(wideA, wideB) || hostIncludes(wideB, wideA);
}

/** Whether only the processes inside a MySQL pod match the host. */
export const isLocalHost = (host: string): boolean => /^(localhost|127\.0\.0\.1|::1)$/i.test(host);

/**
 * Whether a user with these hosts admits some remote clients, but not all. A proxy cannot serve such a user, because
 * MySQL sees the proxy's address for all of its clients. An empty host is the same as `%`.
 */
export const restrictsRemoteHosts = (hosts: readonly string[]): boolean =>
  !hosts.some((host) => /^%*$/.test(host)) && !hosts.every(isLocalHost);

const CIDR = /\/\d+$/;

/** Whether MySQL could choose the account with the host `first` for a client of `second`. */
export function hostMayShadow(first: string, second: string, prefersWiderCidr = false): boolean {
  const [a, b] = [rankHost(first), rankHost(second)];
  const byLength = prefersWiderCidr && CIDR.test(first) ? a.length - b.length : b.length - a.length;
  return (a.notation - b.notation || byLength) <= 0 && hostsMayOverlap(first, second);
}

/**
 * MySQL tries addresses, then CIDR notation, then netmask notation and then patterns, whatever their width. Within a
 * notation, the longest prefix comes first, unless the series has `prefersWiderCidr`.
 */
function rankHost(host: string): { readonly notation: number; readonly length: number } {
  const notation = [/^[\d.]+$/, CIDR, /\//, /^/].findIndex((form) => form.test(host));
  if (notation < 3) return { notation, length: parseIpv4Network(host)?.bits ?? 0 };
  const wildcardAt = host.search(/[%_]/);
  return { notation, length: host === "%" ? -1 : wildcardAt < 0 ? Number.MAX_SAFE_INTEGER : wildcardAt };
}

/** Returns the host in CIDR notation, if that matches exactly the same clients. */
export function formatCidrHost(host: string): string | undefined {
  const network = parseIpv4Network(host);
  return network && `${network.net}/${network.bits}`;
}

const toNumber = (address: string): number =>
  address.split(".").reduce((sum, byte) => sum * 256 + Number(byte), 0);

/**
 * Reads 10.1.2.3, 10.1.%, 10.1.0.0/16 and 10.1.0.0/255.255.0.0. A typo such as 10.1.0.5/16 matches no client in MySQL,
 * so it must not pass for a network.
 */
function parseIpv4Network(host: string): { readonly net: string; readonly bits: number } | undefined {
  const bytes = /^((?:\d+\.){1,3})%(?:\.%)*$/.exec(host)?.[1]?.split(".").slice(0, -1);
  if (bytes && host.split(".").length > 4) return undefined;
  const [net = "", mask = "32", surplus] = bytes
    ? [[...bytes, 0, 0, 0].slice(0, 4).join("."), String(8 * bytes.length)]
    : host.split("/");
  const bits = parseMaskBits(mask);
  return surplus === undefined && isNetwork(net, mask) ? { net, bits } : undefined;
}

function isNetwork(net: string, mask: string): boolean {
  const size = 2 ** (32 - parseMaskBits(mask));
  const isPrefix = isIP(mask) === 4 ? toNumber(mask) === 2 ** 32 - size : /^\d+$/.test(mask);
  return isPrefix && size >= 1 && isIP(net) === 4 && toNumber(net) > 0 && toNumber(net) % size === 0;
}
