/** Diagnoses why the API server cannot call the webhooks, from its error message. */
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  OPERATOR_POD_LABELS,
  CONTROLLER_DEPLOYMENT_NAME,
  WEBHOOK_PORT_NAME,
} from "./manifest";

export interface ApiServerRejection {
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  readonly reason: string;
}

export interface ObservedNetworkPolicy {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly podSelector?: { readonly matchLabels?: Readonly<Record<string, string>> };
    readonly policyTypes?: readonly string[];
    readonly ingress?: readonly {
      readonly from?: readonly { readonly ipBlock?: { readonly cidr: string } }[];
      readonly ports?: readonly { readonly port?: number | string; readonly endPort?: number }[];
    }[];
  };
}

/** The state of the network path from the API server to the admission pods. */
export interface WebhookNetworkState {
  /** The port on which the admission pods listen. */
  readonly port: number;
  /** The number of ready pods behind the Service, or undefined if it could not be read. */
  readonly readyPods?: number;
  /** The policies in the operator's namespace. */
  readonly policies: readonly ObservedNetworkPolicy[];
}

export interface WebhookDiagnosis {
  readonly problem: string;
  /** False if the request failed before it reached Porpoise's webhooks, so that their state is unknown. */
  readonly reachedPorpoise: boolean;
}

/**
 * Firewalls usually let the control plane reach the kubelet's port. On EKS Fargate, pods share that port with
 * the kubelet.
 */
const KUBELET_PORT = 10_250;

/** Matching just "timeout" would also match the query string of the webhook URL. */
const UNREACHABLE_ERROR =
  /deadline exceeded|(i\/o|handshake) timeout|Client\.Timeout|no route to host|unable to handle the request/;
const NO_ENDPOINT_ERROR = /no endpoints available|connection refused|service "[^"]*" not found/;
const TLS_ERROR = /x509|certificate|tls:/;

export function diagnoseWebhookFailure(
  { status, reason }: ApiServerRejection,
  network: WebhookNetworkState,
): WebhookDiagnosis {
  const name = /failed calling webhook "([^"]+)"/.exec(reason)?.[1];
  if (status === 404)
    return {
      problem: `the MySQLCluster CRD is missing: install Porpoise (${reason})`,
      reachedPorpoise: true,
    };
  if (name === undefined) {
    const isTransient = status === 0 || status >= 500;
    return isTransient
      ? { problem: reason, reachedPorpoise: true }
      : { problem: `the dry run of a MySQLCluster was rejected: ${reason}`, reachedPorpoise: false };
  }
  if (!name.startsWith(PEPR_MODULE_NAME))
    return {
      problem: `webhook ${name}, which is not part of Porpoise, failed: ${reason}`,
      reachedPorpoise: false,
    };
  return { problem: `${describeCause(reason, network)} (${reason})`, reachedPorpoise: true };
}

function describeCause(reason: string, network: WebhookNetworkState): string {
  if (TLS_ERROR.test(reason)) {
    return (
      "the API server does not trust the webhooks' certificate. The controller publishes the CA bundle: see " +
      `kubectl -n ${OPERATOR_NAMESPACE} logs deployment/${CONTROLLER_DEPLOYMENT_NAME}`
    );
  }
  if (/proxyconnect/.test(reason))
    return "the API server calls the webhooks through a proxy: add .svc and the Service network to its NO_PROXY";
  if (network.readyPods === 0)
    return `no admission pod is ready: see kubectl -n ${OPERATOR_NAMESPACE} get pods`;
  if (NO_ENDPOINT_ERROR.test(reason))
    return `the webhook Service does not reach any admission pod: see kubectl -n ${OPERATOR_NAMESPACE} get endpointslices,pods`;
  return UNREACHABLE_ERROR.test(reason)
    ? describeBlockedPort(network)
    : "the webhooks did not return a valid response";
}

/**
 * Attributes dropped packets to a network policy if possible, and otherwise to a firewall outside Kubernetes.
 */
function describeBlockedPort({ port, policies }: WebhookNetworkState): string {
  const limits = policies.filter(restrictsAdmissionIngress);
  const rules = limits.flatMap(({ spec }) => spec.ingress ?? []).filter(({ ports }) => hasPort(ports, port));
  const names = limits.map(({ metadata }) => metadata.name).join(", ");
  if (limits.length > 0 && rules.length === 0)
    return `the network policies (${names}) block all traffic to port ${port} of the admission pods`;
  if (rules.length > 0 && rules.every(({ from = [] }) => from.length > 0)) {
    const known = rules.flatMap(({ from = [] }) => from.flatMap(({ ipBlock }) => ipBlock?.cidr ?? []));
    return (
      `the network policies (${names}) allow only ${known.join(", ") || "some pods"} to reach port ${port} of the admission ` +
      "pods, and the API server may use another address: check PORPOISE_API_SERVER_ADDRESSES"
    );
  }
  const other = port === KUBELET_PORT ? "" : `, or install with PORPOISE_WEBHOOK_PORT=${KUBELET_PORT}`;
  return `port ${port} of the admission pods is closed to the API server. Open it in the firewall${other}: see docs/install.md`;
}

function restrictsAdmissionIngress({ spec }: ObservedNetworkPolicy): boolean {
  const labels: Readonly<Record<string, string>> = OPERATOR_POD_LABELS.admission;
  const isSelected = Object.entries(spec.podSelector?.matchLabels ?? {}).every(
    ([key, value]) => labels[key] === value,
  );
  return isSelected && (spec.policyTypes ?? ["Ingress"]).includes("Ingress");
}

type Ports = NonNullable<ObservedNetworkPolicy["spec"]["ingress"]>[number]["ports"];

/** A rule without a port list allows every port. */
function hasPort(ports: Ports, wanted: number): boolean {
  return (ports ?? [{}]).some(({ port, endPort }) => {
    if (port === undefined || port === WEBHOOK_PORT_NAME) return true;
    return port === wanted || (Number(port) <= wanted && wanted <= (endPort ?? 0));
  });
}
