/**
 * A cluster's network: one bridge, a network namespace per member, and the clients on the bridge itself.
 * Everything is inside the harness's namespace (isolate.ts), so names and addresses cannot conflict.
 */
import { command } from "./command";

const BRIDGE = "faults0";
const SUBNET = "10.97.0";
/** The harness's own address at the bridge. */
export const CLIENTS = `${SUBNET}.254`;

export interface Cable {
  readonly netns: string;
  /** The interface on the bridge side. */
  readonly link: string;
  readonly ip: string;
}

/** Derives a member's link from its cluster number and ordinal, so that a run does not reuse addresses. */
export function cableOf(cluster: number, ordinal: number): Cable {
  const number = cluster * 10 + ordinal;
  return { netns: `m${number}`, link: `v${number}`, ip: `${SUBNET}.${1 + (number % 250)}` };
}

/** Call once per run. */
export async function createBridge(): Promise<void> {
  // `ip netns` stores its names here. A private mount removes them when the harness exits.
  await command("mkdir", ["-p", "/run/netns"]);
  await command("mount", ["-t", "tmpfs", "none", "/run/netns"]);
  await command("ip", ["link", "set", "lo", "up"]);
  await command("ip", ["link", "add", BRIDGE, "type", "bridge"]);
  await command("ip", ["addr", "add", `${CLIENTS}/24`, "dev", BRIDGE]);
  await command("ip", ["link", "set", BRIDGE, "up"]);
}

/** Creates the member's network namespace and attaches it to the bridge. */
export async function connect({ netns, link, ip }: Cable): Promise<void> {
  await command("ip", ["netns", "add", netns]);
  await command("ip", ["link", "add", link, "type", "veth", "peer", "name", "eth0", "netns", netns]);
  await command("ip", ["link", "set", link, "master", BRIDGE, "up"]);
  await command("ip", ["-n", netns, "link", "set", "lo", "up"]);
  await command("ip", ["-n", netns, "addr", "add", `${ip}/24`, "dev", "eth0"]);
  await command("ip", ["-n", netns, "link", "set", "eth0", "up"]);
}

/** Removes the link and its namespace. */
export async function disconnect({ netns, link }: Cable): Promise<void> {
  await command("ip", ["link", "del", link]);
  await command("ip", ["netns", "del", netns]);
}

/** Limits the bandwidth in each direction. Excess traffic is queued for up to 100 ms. */
export async function slow({ netns, link }: Cable, megabits: number): Promise<void> {
  const line = ["root", "tbf", "rate", `${megabits}mbit`, "burst", "128kb", "latency", "100ms"];
  await command("tc", ["qdisc", "replace", "dev", link, ...line]);
  await command("tc", ["-n", netns, "qdisc", "replace", "dev", "eth0", ...line]);
}

export async function unslow({ netns, link }: Cable): Promise<void> {
  await command("tc", ["qdisc", "del", "dev", link, "root"]);
  await command("tc", ["-n", netns, "qdisc", "del", "dev", "eth0", "root"]);
}

/** Takes the link down without closing connections. Clients also lose access to the member. */
export const unplug = async ({ link }: Cable): Promise<void> =>
  void (await command("ip", ["link", "set", link, "down"]));

export const plug = async ({ link }: Cable): Promise<void> =>
  void (await command("ip", ["link", "set", link, "up"]));

/** The traffic to drop, from the member's point of view. */
export type Direction = "both" | "in" | "out";

/** Drops traffic between the member and its peers, including on open connections. Clients are unaffected. */
export async function cut(
  { netns }: Cable,
  peers: readonly Cable[],
  direction: Direction = "both",
): Promise<void> {
  const rules = peers.flatMap(({ ip }) => [
    ...(direction === "out" ? [] : [`-A INPUT -s ${ip} -j DROP`]),
    ...(direction === "in" ? [] : [`-A OUTPUT -d ${ip} -j DROP`]),
  ]);
  await restore(netns, rules);
}

/** Removes all of the member's drop rules. */
export const heal = ({ netns }: Cable): Promise<void> => restore(netns, []);

/** Replaces all rules atomically, so that a partition affects all connections simultaneously. */
async function restore(netns: string, rules: readonly string[]): Promise<void> {
  const table = ["*filter", ":INPUT ACCEPT", ":FORWARD ACCEPT", ":OUTPUT ACCEPT", ...rules, "COMMIT", ""];
  const script = `printf '%s' "$1" | iptables-restore -w`;
  await command("ip", ["netns", "exec", netns, "sh", "-c", script, "sh", table.join("\n")]);
}
