/**
 * A cluster's network: one bridge, a network namespace per member, and the clients on the bridge itself.
 * Everything is inside the harness's namespace (isolate.ts), so names and addresses cannot conflict.
 */
import { MYSQL_ADMIN_PORT } from "../../../api/wire/agent";
import { runHostCommand } from "../../../scripts/lib/run";

const BRIDGE = "faults0";
const SUBNET = "10.97.0";
/** The harness's own address at the bridge. */
export const HARNESS_BRIDGE_IP = `${SUBNET}.254`;

export interface VethLink {
  readonly netns: string;
  readonly bridgeInterface: string;
  readonly ip: string;
}

/** Derives a member's link from its cluster number and ordinal, so that a run does not reuse addresses. */
export function getMemberLink(cluster: number, ordinal: number): VethLink {
  const number = cluster * 10 + ordinal;
  return { netns: `m${number}`, bridgeInterface: `v${number}`, ip: `${SUBNET}.${1 + (number % 250)}` };
}

/** Call once per run. */
export async function createNetworkBridge(): Promise<void> {
  // `ip netns` stores its names here. A private mount removes them when the harness exits.
  await runHostCommand("mkdir", ["-p", "/run/netns"]);
  await runHostCommand("mount", ["-t", "tmpfs", "none", "/run/netns"]);
  await runHostCommand("ip", ["link", "set", "lo", "up"]);
  await runHostCommand("ip", ["link", "add", BRIDGE, "type", "bridge"]);
  await runHostCommand("ip", ["addr", "add", `${HARNESS_BRIDGE_IP}/24`, "dev", BRIDGE]);
  await runHostCommand("ip", ["link", "set", BRIDGE, "up"]);
}

/** Creates the member's network namespace and attaches it to the bridge. */
export async function createVethLink({ netns, bridgeInterface, ip }: VethLink): Promise<void> {
  await runHostCommand("ip", ["netns", "add", netns]);
  const peer = ["peer", "name", "eth0", "netns", netns];
  await runHostCommand("ip", ["link", "add", bridgeInterface, "type", "veth", ...peer]);
  await runHostCommand("ip", ["link", "set", bridgeInterface, "master", BRIDGE, "up"]);
  await runHostCommand("ip", ["-n", netns, "link", "set", "lo", "up"]);
  // MySQL's group and admin ports are in the ephemeral range, so an outgoing connection could take one first.
  const reservePorts = "echo 33061-33062 >/proc/sys/net/ipv4/ip_local_reserved_ports";
  await runHostCommand("ip", ["netns", "exec", netns, "sh", "-c", reservePorts]);
  await runHostCommand("ip", ["-n", netns, "addr", "add", `${ip}/24`, "dev", "eth0"]);
  await runHostCommand("ip", ["-n", netns, "link", "set", "eth0", "up"]);
}

/** Returns the `nsenter` arguments that start PID 1 of a pod, with which the pod's other processes exit. */
export const buildPodNamespaceArgs = ({ netns }: VethLink): string[] => [
  `--net=/run/netns/${netns}`,
  ...["unshare", "--pid", "--fork", "--kill-child=SIGKILL", "--mount", "--mount-proc"],
];

/** Removes the link and its namespace. */
export async function deleteVethLink({ netns, bridgeInterface }: VethLink): Promise<void> {
  await runHostCommand("ip", ["link", "del", bridgeInterface]);
  await runHostCommand("ip", ["netns", "del", netns]);
}

/** Limits the bandwidth in each direction. Excess traffic is queued for up to 100 ms. */
export async function limitLinkBandwidth(
  { netns, bridgeInterface }: VethLink,
  megabits: number,
): Promise<void> {
  const qdisc = ["root", "tbf", "rate", `${megabits}mbit`, "burst", "128kb", "latency", "100ms"];
  await runHostCommand("tc", ["qdisc", "replace", "dev", bridgeInterface, ...qdisc]);
  await runHostCommand("tc", ["-n", netns, "qdisc", "replace", "dev", "eth0", ...qdisc]);
}

export async function removeBandwidthLimit({ netns, bridgeInterface }: VethLink): Promise<void> {
  await runHostCommand("tc", ["qdisc", "del", "dev", bridgeInterface, "root"]);
  await runHostCommand("tc", ["-n", netns, "qdisc", "del", "dev", "eth0", "root"]);
}

/** Takes the link down without closing connections. Clients also lose access to the member. */
export const setLinkDown = async ({ bridgeInterface }: VethLink): Promise<void> =>
  void (await runHostCommand("ip", ["link", "set", bridgeInterface, "down"]));

export const setLinkUp = async ({ bridgeInterface }: VethLink): Promise<void> =>
  void (await runHostCommand("ip", ["link", "set", bridgeInterface, "up"]));

/** The traffic to drop, from the member's point of view. */
export type PartitionDirection = "both" | "in" | "out";

/** Drops traffic between the member and its peers, including on open connections. Clients are unaffected. */
export async function partitionFromPeers(
  { netns }: VethLink,
  peers: readonly VethLink[],
  direction: PartitionDirection = "both",
): Promise<void> {
  const rules = peers.flatMap(({ ip }) => [
    ...(direction === "out" ? [] : [`-A INPUT -s ${ip} -j DROP`]),
    ...(direction === "in" ? [] : [`-A OUTPUT -d ${ip} -j DROP`]),
  ]);
  await replaceFirewallRules(netns, rules);
}

/** Drops everything that members receive from each other. As on a real network, no sender gets an error. */
export async function isolateAll(links: readonly VethLink[]): Promise<void> {
  const listPeers = (link: VethLink): VethLink[] => links.filter((peer) => peer !== link);
  await Promise.all(links.map((link) => partitionFromPeers(link, listPeers(link), "in")));
}

/** Drops what the peers send to either port of the member's mysqld, including on open connections. */
export async function blockMysqlForPeers(
  { netns }: VethLink,
  peers: readonly VethLink[],
  clientPort: number,
): Promise<void> {
  const rules = peers.flatMap(({ ip }) =>
    [clientPort, MYSQL_ADMIN_PORT].map((port) => `-A INPUT -s ${ip} -p tcp --dport ${port} -j DROP`),
  );
  await replaceFirewallRules(netns, rules);
}

/** Removes all of the member's drop rules. */
export const healPartition = ({ netns }: VethLink): Promise<void> => replaceFirewallRules(netns, []);

/** Replaces all rules atomically, so that a partition affects all connections simultaneously. */
async function replaceFirewallRules(netns: string, rules: readonly string[]): Promise<void> {
  const table = ["*filter", ":INPUT ACCEPT", ":FORWARD ACCEPT", ":OUTPUT ACCEPT", ...rules, "COMMIT", ""];
  const script = `printf '%s' "$1" | iptables-restore -w`;
  await runHostCommand("ip", ["netns", "exec", netns, "sh", "-c", script, "sh", table.join("\n")]);
}
