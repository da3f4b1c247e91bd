/** The network of a Group Replication cluster, whose members need their own network namespaces. */
import { runHostCommand } from "../../scripts/lib/run";
import { createMemberNetworks } from "../kit/faults/memberNetworks";
import { HARNESS_BRIDGE_IP } from "../kit/faults/network";
import type { LoopbackClusterOptions } from "../kit/process/cluster";

export const GROUP_CLIENT_NETWORK = "10.98";

/** The members route the clients' addresses to the harness. Run it in `runInNamespaces`. */
export async function createGroupNetwork(): Promise<Pick<LoopbackClusterOptions, "hosts" | "nodeBinary">> {
  const network = await createMemberNetworks();
  const clients = `${GROUP_CLIENT_NETWORK}.0.0/16`;
  await runHostCommand("ip", ["route", "add", "local", clients, "dev", "lo"]);
  for (const netns of Object.keys(network.hosts ?? {}))
    await runHostCommand("ip", ["-n", netns, "route", "add", clients, "via", HARNESS_BRIDGE_IP]);
  return network;
}
