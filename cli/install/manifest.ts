/** The types and well-known names of an installation. */
import { LABEL } from "../../api/kinds/labels";
import type { ImageChartValues } from "../../api/mysql/images";
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  WEBHOOK_TLS_SECRET,
  WEBHOOK_KINDS,
} from "../../api/kinds/installationNames";

export interface KubernetesManifest {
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
export interface InstallOptions extends ImageChartValues {
  readonly image: string;
  /** The namespaces to watch. An empty list means all. */
  readonly namespaces: readonly string[];
  /** The DNS domain of the Kubernetes cluster. Defaults to cluster.local. */
  readonly clusterDomain?: string;
  /** TCP ports at which the API server may be reached, for the network policies. */
  readonly apiServerPorts: readonly number[];
  /** CIDR ranges from which the API server calls the webhooks. An empty list allows any address. */
  readonly apiServerAddresses: readonly string[];
  readonly webhookPort: number;
  /** Grants the permission that OpenShift requires for pods with a fixed user ID. */
  readonly openshift: boolean;
}

export { PEPR_MODULE_NAME, OPERATOR_NAMESPACE, WEBHOOK_TLS_SECRET, WEBHOOK_KINDS };
/**
 * The last segment of the webhook URL. Pepr generates a new one for each build, which would interrupt
 * requests during every upgrade. It is not a secret, because the API server's errors show it. Pepr checks
 * nothing else, so any client that reaches the port gets responses. They can reveal the members, health and
 * sizes of clusters in any namespace, but no Secrets.
 */
export const WEBHOOK_API_PATH = "porpoise";
/** The name of the controller's Deployment, Service and ServiceAccount. */
export const CONTROLLER_DEPLOYMENT_NAME = `${PEPR_MODULE_NAME}-watcher`;
/** The name of the RoleBinding in openshift.ts. */
export const OPENSHIFT_BINDING_NAME = `${PEPR_MODULE_NAME}-openshift`;

/**
 * Every installed object has this label. Other objects can have it too, so `belongsToInstallation` decides
 * what is removed.
 */
export const PART_OF_PORPOISE_LABEL = { "app.kubernetes.io/part-of": "porpoise" } as const;

/** Records the Porpoise version on both Deployments, because an image tag does not always show it. */
export const APP_VERSION_LABEL = "app.kubernetes.io/version";

/** All other installed kinds are cluster-scoped or in the operator's namespace. */
const KINDS_IN_WATCHED_NAMESPACES = ["Role", "RoleBinding"];

/**
 * Recognises the objects that any Porpoise release installs. Prune and uninstall remove nothing else. The
 * label alone is not enough, because an application can have it too.
 */
export function belongsToInstallation({
  kind,
  metadata: { name, namespace, labels },
}: Pick<KubernetesManifest, "kind" | "metadata">): boolean {
  const isLabelled = Object.entries(PART_OF_PORPOISE_LABEL).every(([key, value]) => labels?.[key] === value);
  const isInExpectedNamespace =
    namespace === undefined || namespace === OPERATOR_NAMESPACE || KINDS_IN_WATCHED_NAMESPACES.includes(kind);
  if (kind === "ConfigMap")
    return isLabelled && isInExpectedNamespace && labels?.[LABEL.package] !== undefined;
  // An installation applies no Secret.
  return (
    isLabelled &&
    isInExpectedNamespace &&
    kind !== "Secret" &&
    [PEPR_MODULE_NAME, CONTROLLER_DEPLOYMENT_NAME, OPENSHIFT_BINDING_NAME].includes(name)
  );
}

/**
 * The labels that Pepr puts on its pods. Services, disruption budgets and network policies select by them.
 */
export const OPERATOR_POD_LABELS = {
  admission: { app: PEPR_MODULE_NAME, "pepr.dev/controller": "admission" },
  watcher: { app: CONTROLLER_DEPLOYMENT_NAME, "pepr.dev/controller": "watcher" },
} as const;

export const DEFAULT_WEBHOOK_PORT = 3000;
/**
 * The Service targets the port by name, so that all pods stay reachable while an upgrade changes its number.
 */
export const WEBHOOK_PORT_NAME = "https";
export const OPERATOR_METRICS_PORT = 8081;

export function isWebhookConfiguration({ kind }: Pick<KubernetesManifest, "kind">): boolean {
  return (WEBHOOK_KINDS as readonly string[]).includes(kind);
}

/**
 * The webhooks skip these namespaces, so that an operator outage cannot delay the recovery of Kubernetes or
 * of the operator itself.
 */
export const WEBHOOK_EXEMPT_NAMESPACES: readonly string[] = ["kube-system", OPERATOR_NAMESPACE];
