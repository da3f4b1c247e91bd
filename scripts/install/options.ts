/** Parses the installation options from environment variables. */
import { isIP } from "node:net";
import { imageOptions, readImages } from "../../api/mysql/images";
import { findNodeVersionProblem } from "../../api/mysql/nodeVersion";
import { METRICS_PORT, NEVER, WEBHOOK_PORT, type InstallOptions } from "./manifest";

type Environment = Readonly<Record<string, string | undefined>>;

const NAMESPACE_NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/**
 * Reads the image variables (api/mysql/images.ts) and the PORPOISE_ variables below. Lists are
 * comma-separated.
 * @throws if a value is invalid.
 */
export function readOptions(environment: Environment): InstallOptions {
  const nodeProblem = findNodeVersionProblem(readImages(environment));
  if (nodeProblem?.isFatal) throw new Error(nodeProblem.message);
  const clusterDomain = environment["PORPOISE_CLUSTER_DOMAIN"];
  return {
    ...imageOptions(environment),
    image: readImages(environment).porpoise,
    namespaces: namespacesOf(environment["PORPOISE_NAMESPACES"]),
    apiServerPorts: portsOf(environment["PORPOISE_API_SERVER_PORTS"]),
    apiServerAddresses: networksOf(environment["PORPOISE_API_SERVER_ADDRESSES"]),
    webhookPort: webhookPortOf(environment["PORPOISE_WEBHOOK_PORT"]),
    openshift: isTrue("PORPOISE_OPENSHIFT", environment["PORPOISE_OPENSHIFT"]),
    ...(clusterDomain !== undefined && { clusterDomain }),
  };
}

function namespacesOf(text: string | undefined): string[] {
  const namespaces = listOf(text);
  const wrong = namespaces.find((name) => !NAMESPACE_NAME.test(name) || NEVER.includes(name));
  if (wrong !== undefined) {
    throw new Error(
      `PORPOISE_NAMESPACES: must be a comma-separated list of namespace names other than ${NEVER.join(" and ")}; got ${wrong}`,
    );
  }
  return [...new Set(namespaces)].sort();
}

function portsOf(text = "443,6443"): number[] {
  const ports = listOf(text).map(Number);
  if (ports.length === 0 || !ports.every((port) => isPort(port, 1)))
    throw new Error(`PORPOISE_API_SERVER_PORTS: must be a comma-separated list of ports; got ${text}`);
  return ports;
}

/** The admission pods do not run as root, so they cannot bind ports below 1024. */
function webhookPortOf(text = ""): number {
  const port = text === "" ? WEBHOOK_PORT : Number(text);
  if (!isPort(port, 1_024) || port === METRICS_PORT)
    throw new Error(
      `PORPOISE_WEBHOOK_PORT: must be a port from 1024 to 65535 other than ${METRICS_PORT}; got ${text}`,
    );
  return port;
}

const isPort = (port: number, least: number): boolean =>
  Number.isInteger(port) && port >= least && port <= 65_535;

function networksOf(text: string | undefined): string[] {
  const networks = listOf(text);
  const wrong = networks.find((network) => !isNetwork(network));
  if (wrong !== undefined) {
    throw new Error(
      `PORPOISE_API_SERVER_ADDRESSES: must be a comma-separated list of CIDR ranges such as 10.0.0.0/28; got ${wrong}`,
    );
  }
  return networks;
}

function isNetwork(text: string): boolean {
  const [, address = "", bits = ""] = /^([^/]+)\/(\d{1,3})$/.exec(text) ?? [];
  return isIP(address) > 0 && Number(bits) <= (isIP(address) === 6 ? 128 : 32);
}

function isTrue(name: string, text = ""): boolean {
  if (!["", "true", "false"].includes(text)) throw new Error(`${name}: must be true or false; got ${text}`);
  return text === "true";
}

function listOf(text: string | undefined): string[] {
  return (text ?? "")
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
}
