/** Installation settings. Each can be given as a flag or as an environment variable. */
import { PART_IMAGES } from "../../api/mysql/images";
import { misused } from "../plugin/frame/failure";
import type { Switch, ValuesOf } from "../plugin/frame/switches";
import type { InstallOptions } from "../../scripts/install/manifest";
import { readOptions } from "../../scripts/install/options";

type Environment = Readonly<Record<string, string | undefined>>;

const text = (value: string, help: string, defaultText?: string) =>
  ({ type: "string", value, help, defaultText }) as const satisfies Switch;

/** Each flag overrides the variable that `flagToEnvVariable` returns. */
export const SETTINGS = {
  image: text("IMAGE", "Porpoise image in your own registry. Without one, Porpoise runs on --node-image."),
  "node-image": text(
    "IMAGE",
    "Node.js image that runs Porpoise if --image is not set.",
    PART_IMAGES.node.standard,
  ),
  "mysql-image": text(
    "IMAGE",
    "Repository of the MySQL images. The release series is used as the tag.",
    PART_IMAGES.engine.standard,
  ),
  "exporter-image": text(
    "IMAGE",
    "mysqld_exporter image, for clusters with spec.monitoring.",
    PART_IMAGES.exporter.standard,
  ),
  "haproxy-image": text(
    "IMAGE",
    "HAProxy image, for clusters with spec.proxy.",
    PART_IMAGES.haproxy.standard,
  ),
  "router-image": text(
    "IMAGE",
    "MySQL Router image, for clusters whose spec.proxy.type is router.",
    PART_IMAGES.router.standard,
  ),
  "proxysql-image": text(
    "IMAGE",
    "ProxySQL image, for clusters whose spec.proxy.type is proxysql.",
    PART_IMAGES.proxysql.standard,
  ),
  namespaces: text("NAMES", "Comma-separated namespaces to watch. Defaults to all namespaces."),
  "cluster-domain": text("DOMAIN", "DNS domain of the Kubernetes cluster.", "cluster.local"),
  "api-server-ports": text(
    "PORTS",
    "API server ports to allow in the network policies.",
    "443,6443 and any detected ports",
  ),
  "api-server-addresses": text(
    "NETWORKS",
    "CIDR ranges from which the API server calls the webhooks, for example 10.0.0.0/28.",
  ),
  "webhook-port": text("PORT", "Port of the admission webhooks.", "the installed port, otherwise 3000"),
  openshift: { type: "boolean", help: "Add the permissions that OpenShift requires." },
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

/** @throws CliError that names both the flag and the variable */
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
