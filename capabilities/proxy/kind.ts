/** The interface that each proxy type implements, and the defaults that they share. */
import type { V1EnvVar, V1ResourceRequirements, V1VolumeMount } from "@kubernetes/client-node";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { parseQuantity } from "../../api/kinds/quantity";
import type { Images } from "../../api/mysql/images";
import type { HaproxyGuide, ProxysqlGuide } from "../../api/wire/proxy";
import type { Cluster } from "../cluster/cluster";
import { podField, type ForeignRecipe } from "../cluster/pods/pod";
import { chosenOr } from "../cluster/pods/resources";

export type Proxy = NonNullable<MySQLClusterSpec["proxy"]>;

const CORES = 2;
/**
 * The default limit per port. An active connection uses about 50 kB of memory, and an idle one a tenth of
 * that.
 */
export const CONNECTIONS = 4_000;

export interface ProxyInput {
  readonly cluster: Cluster;
  readonly clusterId: string;
  readonly proxy: Proxy;
  readonly kind: ProxyKind;
  readonly certificate: Certificate;
}

/** Describes the certificate on the MySQL port. */
export interface Certificate {
  /** A hash of the certificate and its CAs, which a proxy reads only at startup. */
  readonly digest: string;
  /** True if the certificate is external, or some members may still serve an external one. */
  readonly isOthers: boolean;
  readonly hasRsaKey: boolean;
}

type Common = "clusterId" | "hosts" | "healthPort" | "mysqlPort" | "listen";

export interface ProxyKind {
  /** Returns the proxy's configuration files, keyed by the pod annotation that carries each. */
  files(input: ProxyInput): Readonly<Record<string, string>>;
  /** Returns the sidecar settings that are specific to this proxy type. */
  guide(input: ProxyInput): Omit<HaproxyGuide, Common> | Omit<ProxysqlGuide, Common>;
  /** Returns all containers except the sidecar. The first is named PROXY_CONTAINER_NAME. */
  containers(input: ProxyInput, images: Images): readonly [ForeignRecipe, ...ForeignRecipe[]];
  /** Additional volume mounts for the sidecar. */
  readonly forGuide?: readonly V1VolumeMount[];
  /** Returns the configuration error in the containers' termination messages, if there is one. */
  refusal(said: (container: string) => string, proxy: Proxy): string | undefined;
}

export const CONTAINER = "proxy";
export const GUIDE = "guide";

/** Memory grows with connections and CPU with traffic: 15,000 small statements per second used one core. */
const RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "100m", memory: "64Mi" },
  limits: { cpu: String(CORES), memory: "512Mi" },
};

/** Returns the user's environment variables and resources, merged with the defaults. */
export const chosen = ({ pod, resources }: Proxy): Pick<ForeignRecipe, "env" | "resources"> => ({
  env: [podField("POD_IP", "status.podIP"), ...((pod?.env ?? []) as V1EnvVar[])],
  resources: chosenOr(RESOURCES, resources),
});

/** Returns one thread for each core that the proxy may use. */
export const threadsOf = ({ limits, requests }: NonNullable<Proxy["resources"]>): number =>
  Math.max(1, Math.ceil(parseQuantity(limits?.cpu ?? requests?.cpu ?? CORES)));

export const hasBothFamilies = ({ service = {} }: Proxy): boolean =>
  (service.ipFamilyPolicy ?? "SingleStack") !== "SingleStack";

export const portOf = (name: string, containerPort: number) => ({ name, containerPort, protocol: "TCP" });
