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

/**
 * Whether MySQL prefers an account with the host `wide` for the clients of `narrow`. It tries CIDR notation first,
 * then netmask notation and then wildcards, whatever their width.
 */
export function hostShadows(wide: string, narrow: string): boolean {
  const rank = (host: string): number =>
    [/^[\d.]+$/, /\/\d+$/, /\//, /^/].findIndex((form) => form.test(host));
  return rank(wide) < rank(narrow) && hostIncludes(wide, narrow);
}

/** Reads 10.1.2.3, 10.1.%, 10.1.0.0/16 and 10.1.0.0/255.255.0.0. */
function parseIpv4Network(host: string): { readonly net: string; readonly bits: number } | undefined {
  const bytes = /^((?:\d+\.){1,3})%(?:\.%)*$/.exec(host)?.[1]?.split(".").slice(0, -1);
  const [net = "", mask = "32"] = bytes
    ? [[...bytes, 0, 0, 0].slice(0, 4).join("."), String(8 * bytes.length)]
    : host.split("/");
  const bits = parseMaskBits(mask);
  return isIP(net) === 4 && bits >= 0 && bits <= 32 ? { net, bits } : undefined;
}
