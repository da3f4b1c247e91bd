/** Resolves the API server's URL and proxy from a kubeconfig, as kubectl does. */
import https from "node:https";
import { BlockList, isIP } from "node:net";
import type { KubeConfig } from "@kubernetes/client-node";

/** Keeps any path prefix of the server, such as Rancher's /k8s/clusters/<id>. */
export function buildApiServerUrl(server: string, path: string): URL {
  return new URL(`${server.replace(/\/+$/, "")}${path}`);
}

/**
 * Returns an agent for one long request, which would otherwise occupy a pooled connection. A proxy agent is
 * not pooled, so it is returned unchanged.
 */
export function createDedicatedHttpsAgent(agent: https.Agent): https.Agent {
  return agent.constructor === https.Agent ? new https.Agent(agent.options) : agent;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** The name that client-node gives to the in-cluster configuration. */
const IN_CLUSTER_NAME = "inCluster";

/** Applies HTTPS_PROXY and NO_PROXY to the kubeconfig's clusters that have no `proxy-url`. */
export function applyProxyEnvironment(config: KubeConfig, environment: Environment): void {
  config.clusters = config.clusters.map((cluster) => {
    if (cluster.name === IN_CLUSTER_NAME || cluster.proxyUrl !== undefined) return cluster;
    return { ...cluster, proxyUrl: resolveHttpsProxy(cluster.server, environment) };
  });
}

/** Returns the proxy that the environment sets for an HTTPS server, if any. */
export function resolveHttpsProxy(server: string, environment: Environment): string | undefined {
  const readVariable = (name: string): string => environment[name] ?? environment[name.toLowerCase()] ?? "";
  const proxy = readVariable("HTTPS_PROXY");
  const { protocol, hostname, port } = new URL(server);
  const host = hostname.replace(/^\[|\]$/g, "");
  if (proxy === "" || protocol !== "https:" || isLocal(host)) return undefined;
  const direct = readVariable("NO_PROXY").split(",").map(parseNoProxyEntry);
  if (direct.some((entry) => matchesEntry(entry, host, port === "" ? "443" : port))) return undefined;
  return proxy.includes("://") ? proxy : `http://${proxy}`;
}

const isLocal = (host: string): boolean => host === "localhost" || host === "::1" || /^127\./.test(host);

interface NoProxyEntry {
  readonly name: string;
  readonly port?: string;
}

/**
 * An entry is `*`, an address, a network (10.0.0.0/8) or a host name. Addresses and names may have a port.
 */
function parseNoProxyEntry(written: string): NoProxyEntry {
  const text = written.trim().toLowerCase();
  const withPort = isIP(text) > 0 ? null : /^\[?(.+?)\]?:(\d+)$/.exec(text);
  return withPort === null ? { name: text } : { name: withPort[1] ?? "", port: withPort[2] };
}

function matchesEntry({ name, port }: NoProxyEntry, host: string, hostPort: string): boolean {
  if (name === "" || (port !== undefined && port !== hostPort)) return false;
  if (name === "*" || name === host) return true;
  const [network = "", bits] = name.split("/");
  if (bits !== undefined) return isInSubnet(host, network, Number(bits));
  // A name matches its subdomains, with or without a leading dot.
  return isIP(host) === 0 && host.endsWith(`.${name.replace(/^\*?\./, "")}`);
}

function isInSubnet(host: string, network: string, bits: number): boolean {
  const family = isIP(host);
  if (family === 0 || family !== isIP(network) || !(bits >= 0 && bits <= (family === 6 ? 128 : 32)))
    return false;
  const type = family === 6 ? "ipv6" : "ipv4";
  const list = new BlockList();
  list.addSubnet(network, bits, type);
  return list.check(host, type);
}
