/** Installation settings. Each can be given as a flag or as an environment variable. */
import { COMPONENT_IMAGES } from "../../api/mysql/images";
import { createUsageError } from "../plugin/framework/errors";
import type { FlagDefinition, FlagValues } from "../plugin/framework/flags";
import type { InstallOptions } from "../install/manifest";
import { parseInstallOptions } from "../install/options";

type Environment = Readonly<Record<string, string | undefined>>;

const defineStringFlag = (valueName: string, help: string, defaultText?: string) =>
  ({ type: "string", valueName, help, defaultText }) as const satisfies FlagDefinition;

/** Each flag overrides the variable that `flagToEnvVariable` returns. */
export const INSTALL_FLAGS = {
  image: defineStringFlag(
    "IMAGE",
    "Porpoise image in your own registry. Without one, Porpoise runs on --node-image.",
  ),
  "node-image": defineStringFlag(
    "IMAGE",
    "Node.js image that runs Porpoise if --image is not set.",
    COMPONENT_IMAGES.node.defaultImage,
  ),
  "mysql-image": defineStringFlag(
    "IMAGE",
    "Repository of the MySQL images. The release series is used as the tag.",
    COMPONENT_IMAGES.engine.defaultImage,
  ),
  "exporter-image": defineStringFlag(
    "IMAGE",
    "mysqld_exporter image, for clusters with spec.monitoring.",
    COMPONENT_IMAGES.exporter.defaultImage,
  ),
  "haproxy-image": defineStringFlag(
    "IMAGE",
    "HAProxy image, for clusters with spec.proxy.",
    COMPONENT_IMAGES.haproxy.defaultImage,
  ),
  "router-image": defineStringFlag(
    "IMAGE",
    "MySQL Router image, for clusters whose spec.proxy.type is router.",
    COMPONENT_IMAGES.router.defaultImage,
  ),
  "proxysql-image": defineStringFlag(
    "IMAGE",
    "ProxySQL image, for clusters whose spec.proxy.type is proxysql.",
    COMPONENT_IMAGES.proxysql.defaultImage,
  ),
  namespaces: defineStringFlag("NAMES", "Comma-separated namespaces to watch. Defaults to all namespaces."),
  "cluster-domain": defineStringFlag("DOMAIN", "DNS domain of the Kubernetes cluster.", "cluster.local"),
  "api-server-ports": defineStringFlag(
    "PORTS",
    "API server ports to allow in the network policies.",
    "443,6443 and any detected ports",
  ),
  "api-server-addresses": defineStringFlag(
    "NETWORKS",
    "CIDR ranges from which the API server calls the webhooks, for example 10.0.0.0/28.",
  ),
  "webhook-port": defineStringFlag(
    "PORT",
    "Port of the admission webhooks.",
    "the installed port, otherwise 3000",
  ),
  openshift: { type: "boolean", help: "Add the permissions that OpenShift requires." },
} as const satisfies Readonly<Record<string, FlagDefinition>>;

export type InstallFlagValues = FlagValues<typeof INSTALL_FLAGS>;

/** "mysql-image" → PORPOISE_MYSQL_IMAGE */
export const flagToEnvVariable = (name: string): string =>
  `PORPOISE_${name.toUpperCase().replaceAll("-", "_")}`;

export function overrideEnvWithFlags(settings: InstallFlagValues, environment: Environment): Environment {
  const specified = Object.entries(settings).filter(([, value]) => value !== undefined && value !== false);
  return {
    ...environment,
    ...Object.fromEntries(specified.map(([name, value]) => [flagToEnvVariable(name), `${value}`])),
  };
}

/** @throws CliError that names both the flag and the variable */
export function parseInstallSettings(environment: Environment): InstallOptions {
  try {
    return parseInstallOptions(environment);
  } catch (error) {
    throw createUsageError(
      (error as Error).message.replace(/^PORPOISE_[A-Z_]+/, (name) => `${envVariableToFlag(name)} (${name})`),
    );
  }
}

const envVariableToFlag = (variable: string): string =>
  `--${Object.keys(INSTALL_FLAGS).find((name) => flagToEnvVariable(name) === variable) ?? ""}`;
