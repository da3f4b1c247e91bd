/** Installation settings. Each can be given as a flag or as an environment variable. */
import { misused } from "../plugin/frame/failure";
import type { Switch, ValuesOf } from "../plugin/frame/switches";
import type { InstallOptions } from "../../scripts/install/manifest";
import { readOptions } from "../../scripts/install/options";

type Environment = Readonly<Record<string, string | undefined>>;

const text = (value: string, help: string) => ({ type: "string", value, help }) as const satisfies Switch;

/** Each flag overrides the variable that `flagToEnvVariable` returns. */
export const SETTINGS = {
  image: text("IMAGE", "image of Porpoise's own, in a registry of yours"),
  "node-image": text("IMAGE", "Node.js that runs Porpoise where it has no image of its own"),
  "mysql-image": text("IMAGE", "repository of MySQL's images; their tag is the series"),
  "exporter-image": text("IMAGE", "mysqld_exporter, for clusters with spec.monitoring"),
  "haproxy-image": text("IMAGE", "HAProxy, for clusters with spec.proxy"),
  "router-image": text("IMAGE", "MySQL Router, for clusters with spec.proxy.type router"),
  "proxysql-image": text("IMAGE", "ProxySQL, for clusters with spec.proxy.type proxysql"),
  namespaces: text("NAMES", "look after these namespaces alone, as retail,shop"),
  "cluster-domain": text("DOMAIN", "DNS domain of this Kubernetes; default: cluster.local"),
  "api-server-ports": text("PORTS", "ports of the API server, for the network policies; default: 443,6443"),
  "api-server-addresses": text("NETWORKS", "networks that the API server calls from, as 10.0.0.0/28"),
  "webhook-port": text("PORT", "where admission listens; default: 3000, or as it is installed"),
  openshift: { type: "boolean", help: "add the rights that OpenShift asks for" },
} as const satisfies Readonly<Record<string, Switch>>;

export type Settings = ValuesOf<typeof SETTINGS>;

/** "mysql-image" → PORPOISE_MYSQL_IMAGE */
export const variableOf = (name: string): string => `PORPOISE_${name.toUpperCase().replaceAll("-", "_")}`;

export function environmentOf(settings: Settings, environment: Environment): Environment {
  const said = Object.entries(settings).filter(([, value]) => value !== undefined && value !== false);
  return {
    ...environment,
    ...Object.fromEntries(said.map(([name, value]) => [variableOf(name), `${value}`])),
  };
}

/** @throws Failure that names both the flag and the variable */
export function optionsOf(environment: Environment): InstallOptions {
  try {
    return readOptions(environment);
  } catch (error) {
    throw misused(
      (error as Error).message.replace(/^PORPOISE_[A-Z_]+/, (name) => `${switchOf(name)} (${name})`),
    );
  }
}

const switchOf = (variable: string): string =>
  `--${Object.keys(SETTINGS).find((name) => variableOf(name) === variable) ?? ""}`;
