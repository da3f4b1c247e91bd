/**
 * The sandbox's network has one bridge on the host, one veth pair per namespace, and routes to every pod
 * subnet.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CONTROL_PLANE, NETWORK, NODES, RUN_DIR } from "./config";
import { put, runSync, trySync } from "./run";

interface End {
  readonly netns: string;
  readonly link: string;
  readonly ip: string;
  readonly ipv6: string;
}

const ENDS: readonly End[] = [CONTROL_PLANE, ...NODES];

/** Requires root, and that any earlier sandbox has been removed completely. */
export function createNetwork(): void {
  const { bridge, host, prefix, host6, prefix6 } = NETWORK;
  runSync("ip", ["link", "add", bridge, "type", "bridge"]);
  runSync("ip", ["addr", "add", `${host}/${prefix}`, "dev", bridge]);
  runSync("ip", ["link", "set", bridge, "up"]);
  runSync("ip", ["addr", "add", `${host6}/${prefix6}`, "dev", bridge, "nodad"]);
  for (const end of ENDS) connect(end);
  for (const node of NODES) {
    runSync("ip", ["route", "replace", node.podCidr, "via", node.ip]);
    runSync("ip", ["route", "replace", node.podCidr6, "via", node.ipv6]);
  }
  openForwarding();
}

const IP_FORWARD = "/proc/sys/net/ipv4/ip_forward";
/** Stores the host's original forwarding settings, so that `down` can restore them. */
const BEFORE = join(RUN_DIR, "host.json");

interface HostSettings {
  readonly ipForward: string;
  readonly forwardPolicy: string;
}

function openForwarding(): void {
  const forwardPolicy = /^-P FORWARD (\w+)/m.exec(runSync("iptables", ["-S", "FORWARD"]))?.[1] ?? "ACCEPT";
  const before: HostSettings = { ipForward: readFileSync(IP_FORWARD, "utf8").trim(), forwardPolicy };
  put(BEFORE, JSON.stringify(before));
  writeFileSync(IP_FORWARD, "1");
  // With br_netfilter loaded, bridged frames pass through iptables, where a host with Docker drops them.
  runSync("iptables", ["-P", "FORWARD", "ACCEPT"]);
}

function restoreForwarding(): void {
  if (!existsSync(BEFORE)) return;
  const before = JSON.parse(readFileSync(BEFORE, "utf8")) as HostSettings;
  writeFileSync(IP_FORWARD, before.ipForward);
  trySync("iptables", ["-P", "FORWARD", before.forwardPolicy]);
}

function connect(end: End): void {
  runSync("ip", ["netns", "add", end.netns]);
  runSync("ip", ["link", "add", end.link, "type", "veth", "peer", "name", "eth0", "netns", end.netns]);
  runSync("ip", ["link", "set", end.link, "master", NETWORK.bridge, "up"]);
  const inside = (...args: string[]) => runSync("ip", ["-n", end.netns, ...args]);
  inside("link", "set", "lo", "up");
  inside("addr", "add", `${end.ip}/${NETWORK.prefix}`, "dev", "eth0");
  inside("link", "set", "eth0", "up");
  inside("addr", "add", `${end.ipv6}/${NETWORK.prefix6}`, "dev", "eth0", "nodad");
  // A Service address is translated only after a route to it is found, so a default route is needed.
  inside("route", "add", "default", "via", NETWORK.host);
  inside("-6", "route", "add", "default", "via", NETWORK.host6);
  for (const node of NODES.filter(({ netns }) => netns !== end.netns)) {
    inside("route", "add", node.podCidr, "via", node.ip);
    inside("route", "add", node.podCidr6, "via", node.ipv6);
  }
  sysctls(end.netns);
}

function sysctls(netns: string): void {
  const settings: Record<string, string> = {
    "net/ipv4/ip_forward": "1",
    "net/ipv6/conf/all/forwarding": "1",
    // Without this, replies from a pod on the same node would bypass Service address translation.
    "net/bridge/bridge-nf-call-iptables": "1",
    "net/bridge/bridge-nf-call-ip6tables": "1",
  };
  for (const [key, value] of Object.entries(settings)) {
    trySync("nsenter", [`--net=/run/netns/${netns}`, "sh", "-c", `echo ${value} > /proc/sys/${key}`]);
  }
}

/** Removes whichever links and namespaces exist. */
export function removeNetwork(): void {
  for (const end of ENDS) {
    if (existsSync(`/sys/class/net/${end.link}`)) trySync("ip", ["link", "del", end.link]);
    if (existsSync(`/run/netns/${end.netns}`)) trySync("ip", ["netns", "del", end.netns]);
  }
  if (existsSync(`/sys/class/net/${NETWORK.bridge}`)) trySync("ip", ["link", "del", NETWORK.bridge]);
  restoreForwarding();
}
