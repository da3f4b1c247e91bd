import { isIP } from "node:net";
import { readImageOverrides, readInstallationImages } from "../../api/mysql/images";
import { findNodeVersionProblem } from "../../api/mysql/nodeVersion";
import {
  OPERATOR_METRICS_PORT,
  WEBHOOK_EXEMPT_NAMESPACES,
  DEFAULT_WEBHOOK_PORT,
  type InstallOptions,
} from "./manifest";

type Environment = Readonly<Record<string, string | undefined>>;

const NAMESPACE_NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/**
 * Reads the image variables (api/mysql/images.ts) and the PORPOISE_ variables below. Lists are
 * comma-separated.
 * @throws if a value is invalid.
 */
export function parseInstallOptions(environment: Environment): InstallOptions {
  const nodeProblem = findNodeVersionProblem(readInstallationImages(environment));
  if (nodeProblem?.isFatal) throw new Error(nodeProblem.message);
  const clusterDomain = environment["PORPOISE_CLUSTER_DOMAIN"];
  return {
    ...readImageOverrides(environment),
    image: readInstallationImages(environment).porpoise,
    namespaces: parseNamespaces(environment["PORPOISE_NAMESPACES"]),
    apiServerPorts: parsePorts(environment["PORPOISE_API_SERVER_PORTS"]),
    apiServerAddresses: parseCidrs(environment["PORPOISE_API_SERVER_ADDRESSES"]),
    webhookPort: parseWebhookPort(environment["PORPOISE_WEBHOOK_PORT"]),
    openshift: parseBoolean("PORPOISE_OPENSHIFT", environment["PORPOISE_OPENSHIFT"]),
    ...(clusterDomain !== undefined && { clusterDomain }),
  };
}

function parseNamespaces(text: string | undefined): string[] {
  const namespaces = parseList(text);
  const wrong = namespaces.find(
    (name) => !NAMESPACE_NAME.test(name) || WEBHOOK_EXEMPT_NAMESPACES.includes(name),
  );
  if (wrong !== undefined) {
    throw new Error(
      `PORPOISE_NAMESPACES: must be a comma-separated list of namespace names other than ${WEBHOOK_EXEMPT_NAMESPACES.join(" and ")}; got ${wrong}`,
    );
  }
  return [...new Set(namespaces)].sort();
}

function parsePorts(text = "443,6443"): number[] {
  const ports = parseList(text).map(Number);
  if (ports.length === 0 || !ports.every((port) => isPort(port, 1)))
    throw new Error(`PORPOISE_API_SERVER_PORTS: must be a comma-separated list of ports; got ${text}`);
  return ports;
}

/** The admission pods do not run as root, so they cannot bind ports below 1024. */
function parseWebhookPort(text = ""): number {
  const port = text === "" ? DEFAULT_WEBHOOK_PORT : Number(text);
  if (!isPort(port, 1_024) || port === OPERATOR_METRICS_PORT)
    throw new Error(
      `PORPOISE_WEBHOOK_PORT: must be a port from 1024 to 65535 other than ${OPERATOR_METRICS_PORT}; got ${text}`,
    );
  return port;
}

const isPort = (port: number, min: number): boolean =>
  Number.isInteger(port) && port >= min && port <= 65_535;

function parseCidrs(text: string | undefined): string[] {
  const networks = parseList(text);
  const wrong = networks.find((network) => !isCidr(network));
  if (wrong !== undefined) {
    throw new Error(
      `PORPOISE_API_SERVER_ADDRESSES: must be a comma-separated list of CIDR ranges such as 10.0.0.0/28; got ${wrong}`,
    );
  }
  return networks;
}

function isCidr(text: string): boolean {
  const [, address = "", bits = ""] = /^([^/]+)\/(\d{1,3})$/.exec(text) ?? [];
  return isIP(address) > 0 && Number(bits) <= (isIP(address) === 6 ? 128 : 32);
}

function parseBoolean(name: string, text = ""): boolean {
  if (!["", "true", "false"].includes(text)) throw new Error(`${name}: must be true or false; got ${text}`);
  return text === "true";
}

function parseList(text: string | undefined): string[] {
  return (text ?? "")
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
}
