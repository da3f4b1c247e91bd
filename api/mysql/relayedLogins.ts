/**
 * MySQL selects an account by the address that connects. The binlog gateway and a former primary therefore relay a
 * client only if its own address would select the same account as theirs (docs/adr/0059 and 0167). Pure.
 */
import { isIPv4 } from "node:net";
import { matchesLikePattern } from "./like";

/** `hosts` are the host parts of all accounts that the client could select. */
export const selectsSameAccount = (hosts: readonly string[], client: string, relay: string): boolean =>
  hosts.every((host) => hostAdmitsAddress(host, client) === hostAdmitsAddress(host, relay));

/** Supports wildcards, CIDR notation and subnet masks. A host name or an invalid mask matches no address. */
export function hostAdmitsAddress(host: string, address: string): boolean {
  const [network = "", mask] = host.split("/");
  if (mask === undefined) return host === "" || matchesLikePattern(host.toLowerCase(), address);
  if (!isIPv4(network) || !isIPv4(address)) return false;
  if (isIPv4(mask)) return (toInteger(address) & toInteger(mask)) === toInteger(network);
  const bits = Number(mask);
  return bits >= 1 && bits <= 32 && (toInteger(address) ^ toInteger(network)) >>> (32 - bits) === 0;
}

const toInteger = (address: string): number =>
  address.split(".").reduce((all, octet) => (all << 8) | Number(octet), 0);
