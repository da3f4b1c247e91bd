/**
 * Finds the primary for the clients.
 *
 * Clients either query the agents (`/primary`, like a proxy's health check) or read the published endpoint
 * (like kube-proxy), and then connect directly to mysqld. A proxy would disconnect the clients of a deposed
 * primary, but the harness must observe how such a primary responds.
 */
import type { Connection } from "mysql2/promise";
import type { FaultTestCluster } from "./cluster";

/** Throws if clients of the primary are routed nowhere. */
export async function connectToPrimary(
  cluster: FaultTestCluster,
  discovery: "agents" | "published",
): Promise<Connection> {
  if (discovery === "published") {
    const endpoint = await cluster.endpoint();
    if (!endpoint) throw new Error("no primary endpoint is published");
    return cluster.member(endpoint.instance).connect();
  }
  const probes = cluster.dataMembers.map(async (member) => {
    if (!(await member.servesPrimary())) throw new Error(`${member.name} is not the primary`);
    return member;
  });
  const primary = await Promise.any(probes).catch(() => {
    throw new Error("no agent reports that it is the primary");
  });
  return primary.connect();
}
