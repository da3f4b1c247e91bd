/** The types and well-known names of an installation. */
import { LABEL } from "../../api/kinds/labels";
import type { ImageOptions } from "../../api/mysql/images";
import { MODULE, NAMESPACE, TLS_SECRET, WEBHOOK_KINDS } from "../../capabilities/installation/names";

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    /** Present only on objects that were read from the cluster. */
    readonly resourceVersion?: string;
  };
  readonly [field: string]: unknown;
}

/** The options of an installation. The controller uses its default for any image that is not set. */
export interface InstallOptions extends ImageOptions {
  readonly image: string;
  /** The namespaces to watch. An empty list means all. */
  readonly namespaces: readonly string[];
  /** The DNS domain of the Kubernetes cluster. Defaults to cluster.local. */
  readonly clusterDomain?: string;
  /** TCP ports at which the API server may be reached, for the network policies. */
  readonly apiServerPorts: readonly number[];
  /** CIDR ranges from which the API server calls the webhooks. An empty list allows any address. */
  readonly apiServerAddresses: readonly string[];
  /** The port on which the admission pods serve the webhooks. */
  readonly webhookPort: number;
  /** Grants the permission that OpenShift requires for pods with a fixed user ID. */
  readonly openshift: boolean;
}

export { MODULE, NAMESPACE, TLS_SECRET, WEBHOOK_KINDS };
/**
 * The last segment of the webhook URL. Pepr generates a new one for each build, which would interrupt
 * requests during every upgrade. It is not a secret, because the API server's errors show it. Pepr checks
 * nothing else, so any client that reaches the port gets responses. They can reveal the members, health and
 * sizes of clusters in any namespace, but no Secrets.
 */
export const API_PATH = "porpoise";
/** The name of the controller's Deployment, Service and ServiceAccount. */
export const WATCHER = `${MODULE}-watcher`;
/** The name of the RoleBinding in openshift.ts. */
export const OPENSHIFT = `${MODULE}-openshift`;

/**
 * Every installed object has this label. Other objects can have it too, so `belongsToInstallation` decides
 * what is removed.
 */
export const PART_OF = { "app.kubernetes.io/part-of": "porpoise" } as const;

/** Records the Porpoise version on both Deployments, because an image tag does not always show it. */
export const RELEASE = "app.kubernetes.io/version";

/** All other installed kinds are cluster-scoped or in the operator's namespace. */
const ELSEWHERE = ["Role", "RoleBinding"];

/**
 * Recognises the objects that any Porpoise release installs. Prune and uninstall remove nothing else. The
 * label alone is not enough, because an application can have it too.
 */
export function isInstalled({
  kind,
  metadata: { name, namespace, labels },
}: Pick<Manifest, "kind" | "metadata">): boolean {
  const isLabelled = Object.entries(PART_OF).every(([key, value]) => labels?.[key] === value);
  const isPlace = namespace === undefined || namespace === NAMESPACE || ELSEWHERE.includes(kind);
  if (kind === "ConfigMap") return isLabelled && isPlace && labels?.[LABEL.package] !== undefined;
  // An installation applies no Secret.
  return isLabelled && isPlace && kind !== "Secret" && [MODULE, WATCHER, OPENSHIFT].includes(name);
}

/**
 * The labels that Pepr puts on its pods. Services, disruption budgets and network policies select by them.
 */
export const PODS = {
  admission: { app: MODULE, "pepr.dev/controller": "admission" },
  watcher: { app: WATCHER, "pepr.dev/controller": "watcher" },
} as const;

export const WEBHOOK_PORT = 3000;
/**
 * The Service targets the port by name, so that all pods stay reachable while an upgrade changes its number.
 */
export const WEBHOOK_PORT_NAME = "https";
export const METRICS_PORT = 8081;

export function isWebhook({ kind }: Pick<Manifest, "kind">): boolean {
  return (WEBHOOK_KINDS as readonly string[]).includes(kind);
}

/**
 * The webhooks skip these namespaces, so that an operator outage cannot delay the recovery of Kubernetes or
 * of the operator itself.
 */
export const NEVER: readonly string[] = ["kube-system", NAMESPACE];
