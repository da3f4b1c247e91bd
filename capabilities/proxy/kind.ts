/** What the kinds of proxies have in common, and what each of them says of itself. Pure. */
import type { V1EnvVar, V1ResourceRequirements, V1VolumeMount } from "@kubernetes/client-node";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { parseQuantity } from "../../api/kinds/quantity";
import type { Images } from "../../api/mysql/images";
import type { HaproxyGuide, ProxysqlGuide } from "../../api/wire/proxy";
import type { Cluster } from "../cluster/cluster";
import { podField, type ForeignRecipe } from "../cluster/pods/pod";
import { chosenOr } from "../cluster/pods/resources";

export type Proxy = NonNullable<MySQLClusterSpec["proxy"]>;

/** Where nobody says how many it may use. */
const CORES = 2;
/**
 * At each port, where nobody says how many. Of a client's connections some 50 kB are in memory at the same
 * time, of silent ones a tenth.
 */
export const CONNECTIONS = 4_000;

export interface ProxyInput {
  readonly cluster: Cluster;
  readonly clusterId: string;
  readonly proxy: Proxy;
  readonly kind: ProxyKind;
  readonly certificate: Certificate;
}

/** Of MySQL's port. */
export interface Certificate {
  /** Of it and of the CAs that it is checked by: a proxy reads them when it starts. */
  readonly digest: string;
  /** Others have signed it, or the one that some members still show. */
  readonly isOthers: boolean;
  readonly hasRsaKey: boolean;
}

type Common = "clusterId" | "hosts" | "healthPort" | "mysqlPort" | "listen";

export interface ProxyKind {
  /** Its configurations, by the annotations of its pods. */
  files(input: ProxyInput): Readonly<Record<string, string>>;
  /** What our program has to know of this kind. */
  guide(input: ProxyInput): Omit<HaproxyGuide, Common> | Omit<ProxysqlGuide, Common>;
  /** Beside our program. The first one is CONTAINER. */
  containers(input: ProxyInput, images: Images): readonly [ForeignRecipe, ...ForeignRecipe[]];
  /** What our program finds in volumes of theirs. */
  readonly forGuide?: readonly V1VolumeMount[];
  /**
   * Why it does not take its configuration, by the last words of the pod's containers; undefined = they are
   * about something else.
   */
  refusal(said: (container: string) => string, proxy: Proxy): string | undefined;
}

/** Names of the containers with the proxy, and with our program. */
export const CONTAINER = "proxy";
export const GUIDE = "guide";

/** Connections cost it memory, and traffic the processor: 15,000 small statements a second took one core. */
const RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "100m", memory: "64Mi" },
  limits: { cpu: String(CORES), memory: "512Mi" },
};

/** What its user says about the container of a proxy. */
export const chosen = ({ pod, resources }: Proxy): Pick<ForeignRecipe, "env" | "resources"> => ({
  env: [podField("POD_IP", "status.podIP"), ...((pod?.env ?? []) as V1EnvVar[])],
  resources: chosenOr(RESOURCES, resources),
});

/** One for each core that it may use. */
export const threadsOf = ({ limits, requests }: NonNullable<Proxy["resources"]>): number =>
  Math.max(1, Math.ceil(parseQuantity(limits?.cpu ?? requests?.cpu ?? CORES)));

/** Its Service has an IPv4 and an IPv6 address. */
export const hasBothFamilies = ({ service = {} }: Proxy): boolean =>
  (service.ipFamilyPolicy ?? "SingleStack") !== "SingleStack";

export const portOf = (name: string, containerPort: number) => ({ name, containerPort, protocol: "TCP" });
