/** The interface that each proxy type implements, and the defaults that they share. */
import type { V1EnvVar, V1ResourceRequirements, V1VolumeMount } from "@kubernetes/client-node";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { parseQuantity } from "../../../api/kinds/quantity";
import type { InstallationImages } from "../../../api/mysql/images";
import type { HaproxySidecarConfig, ProxysqlSidecarConfig } from "../../../api/wire/proxy";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { buildDownwardApiEnvVar, type ThirdPartyContainerDefinition } from "../../core/cluster/pods/pod";
import { resolveContainerResources } from "../../core/cluster/pods/resources";

export type ProxySpec = NonNullable<MySQLClusterSpec["proxy"]>;

const DEFAULT_CPU_LIMIT = 2;
/**
 * The default limit per port. An active connection uses about 50 kB of memory, and an idle one a tenth of
 * that.
 */
export const DEFAULT_MAX_PROXY_CONNECTIONS = 4_000;

export interface ProxyDeploymentInput {
  readonly cluster: DefaultedCluster;
  readonly clusterId: string;
  readonly proxy: ProxySpec;
  readonly kind: ProxyKind;
  readonly certificate: ProxyCertificateInfo;
}

/** Describes the certificate on the MySQL port. */
export interface ProxyCertificateInfo {
  /** A hash of the certificate and its CAs, which a proxy reads only at startup. */
  readonly digest: string;
  /** True if the certificate is external, or some members may still serve an external one. */
  readonly isExternal: boolean;
  readonly hasRsaKey: boolean;
}

type CommonSidecarKeys = "clusterId" | "hosts" | "healthPort" | "mysqlPort" | "listen";

export interface ProxyKind {
  /** Returns the proxy's configuration files, keyed by the pod annotation that carries each. */
  buildConfigFiles(input: ProxyDeploymentInput): Readonly<Record<string, string>>;
  buildSidecarSettings(
    input: ProxyDeploymentInput,
  ): Omit<HaproxySidecarConfig, CommonSidecarKeys> | Omit<ProxysqlSidecarConfig, CommonSidecarKeys>;
  /** Returns all containers except the sidecar. The first is named PROXY_CONTAINER_NAME. */
  buildContainers(
    input: ProxyDeploymentInput,
    images: InstallationImages,
  ): readonly [ThirdPartyContainerDefinition, ...ThirdPartyContainerDefinition[]];
  readonly sidecarMounts?: readonly V1VolumeMount[];
  /** Returns the configuration error in the containers' termination messages, if there is one. */
  findConfigError(readOutput: (container: string) => string, proxy: ProxySpec): string | undefined;
}

export const PROXY_CONTAINER_NAME = "proxy";
export const PROXY_SIDECAR_NAME = "guide";

/** Memory grows with connections and CPU with traffic: 15,000 small statements per second used one core. */
const DEFAULT_RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "100m", memory: "64Mi" },
  limits: { cpu: String(DEFAULT_CPU_LIMIT), memory: "512Mi" },
};

/** Returns the user's environment variables and resources, merged with the defaults. */
export const buildProxyContainerOptions = ({
  pod,
  resources,
}: ProxySpec): Pick<ThirdPartyContainerDefinition, "env" | "resources"> => ({
  env: [buildDownwardApiEnvVar("POD_IP", "status.podIP"), ...((pod?.env ?? []) as V1EnvVar[])],
  resources: resolveContainerResources(DEFAULT_RESOURCES, resources),
});

/** Returns one thread for each core that the proxy may use. */
export const computeProxyThreads = ({ limits, requests }: NonNullable<ProxySpec["resources"]>): number =>
  Math.max(1, Math.ceil(parseQuantity(limits?.cpu ?? requests?.cpu ?? DEFAULT_CPU_LIMIT)));

export const isDualStackProxy = ({ service = {} }: ProxySpec): boolean =>
  (service.ipFamilyPolicy ?? "SingleStack") !== "SingleStack";

export const buildTcpContainerPort = (name: string, containerPort: number) => ({
  name,
  containerPort,
  protocol: "TCP",
});
