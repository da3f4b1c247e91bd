/** The network of a Group Replication cluster, whose members need their own network namespaces. */
import { runHostCommand } from "../../scripts/lib/run";
import { createMemberNetworks } from "../kit/faults/memberNetworks";
import { HARNESS_BRIDGE_IP } from "../kit/faults/network";
import type { LoopbackClusterOptions } from "../kit/process/cluster";
import { CLIENT_ADDRESSES } from "./model/steps";

const ROUTE_LOOPBACK = "echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet";

/** The clients keep their loopback addresses, which the members route to the harness. Run it in `runInNamespaces`. */
export async function createGroupNetwork(): Promise<Pick<LoopbackClusterOptions, "hosts" | "nodeBinary">> {
  const network = await createMemberNetworks();
  await runHostCommand("sh", ["-c", ROUTE_LOOPBACK]);
  for (const netns of Object.keys(network.hosts ?? {})) {
    await runHostCommand("ip", ["netns", "exec", netns, "sh", "-c", ROUTE_LOOPBACK]);
    // Without a local route for the client's address, the member replies to it through the bridge.
    await runHostCommand("ip", ["-n", netns, "route", "del", "local", "127.0.0.0/8", "table", "local"]);
    for (const address of CLIENT_ADDRESSES)
      await runHostCommand("ip", ["-n", netns, "route", "add", address, "via", HARNESS_BRIDGE_IP]);
  }
  return network;
}
