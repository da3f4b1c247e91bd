/**
 * Decides who may log in through the gateway. MySQL selects an account by the gateway's address, so a login is
 * forwarded only if the client's own address would select the same account (docs/adr/0059). Pure.
 */
import { isIPv4 } from "node:net";
import { isReservedAccount } from "../../api/kinds/reservedNames";
import { matchesLikePattern } from "../../api/mysql/like";

const MAX_USERNAME_CHARACTERS = 32;

/** MySQL strips quotes from a name and truncates a long one, so those could stand for another account. */
export const isUsernameAllowed = (user: string, internalUsers: readonly string[]): boolean =>
  !isReservedAccount(user) &&
  !internalUsers.includes(user) &&
  !user.startsWith("'") &&
  [...user].length <= MAX_USERNAME_CHARACTERS;

/** `hosts` are the host parts of all accounts that the user name can select. */
export const selectsSameAccount = (hosts: readonly string[], client: string, gateway: string): boolean =>
  hosts.every((host) => matchesAccountHost(host, client) === matchesAccountHost(host, gateway));

/** Supports wildcards, CIDR notation and subnet masks. A host name matches no address. */
export function matchesAccountHost(host: string, address: string): boolean {
  const [network = "", mask] = host.split("/");
  if (mask === undefined) return host === "" || matchesLikePattern(host.toLowerCase(), address);
  if (!isIPv4(network) || !isIPv4(address)) return false;
  if (isIPv4(mask)) return (toInteger(address) & toInteger(mask)) === toInteger(network);
  const bits = Number(mask);
  return bits >= 1 && bits <= 32 && (toInteger(address) ^ toInteger(network)) >>> (32 - bits) === 0;
}

const toInteger = (address: string): number =>
  address.split(".").reduce((all, octet) => (all << 8) | Number(octet), 0);
