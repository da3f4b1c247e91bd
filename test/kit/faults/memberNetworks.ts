/** Gives each member of a loopback cluster its own network namespace. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { POD_ENV } from "../../../api/wire/paths";
import type { LoopbackClusterOptions, LoopbackInstance } from "../process/cluster";
import { POD_NODE_BINARY } from "../process/instance";
import { getIsolatedRunDirectory } from "./isolate";
import { createNetworkBridge, createVethLink, getMemberLink, type VethLink } from "./network";

export const getInstanceLink = ({ ordinal }: Pick<LoopbackInstance, "ordinal">): VethLink => ({
  ...getMemberLink(0, ordinal),
  netns: `shop-${ordinal}`,
});

/** Returns the addresses of three members, and a Node.js wrapper that enters the namespace of its instance. */
export async function createMemberNetworks(): Promise<Pick<LoopbackClusterOptions, "hosts" | "nodeBinary">> {
  const directory = getIsolatedRunDirectory();
  if (directory === undefined) throw new Error("define the test with testInNamespace");
  await createNetworkBridge();
  const links = [0, 1, 2].map((ordinal) => getInstanceLink({ ordinal }));
  for (const link of links) await createVethLink(link);
  const nodeBinary = join(directory, "node");
  const script = `#!/bin/sh\nexec nsenter --net=/run/netns/$${POD_ENV.instance} '${POD_NODE_BINARY}' "$@"\n`;
  await writeFile(nodeBinary, script, { mode: 0o755 });
  return { nodeBinary, hosts: Object.fromEntries(links.map(({ netns, ip }) => [netns, ip])) };
}
