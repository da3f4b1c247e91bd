/** Diagnoses why the API server cannot call the webhooks, from its error message. */
import { MODULE, NAMESPACE, PODS, WATCHER, WEBHOOK_PORT_NAME } from "./manifest";

export interface Refusal {
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  readonly reason: string;
}

export interface Policy {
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
export interface Sight {
  /** The port on which the admission pods listen. */
  readonly port: number;
  /** The number of ready pods behind the Service, or undefined if it could not be read. */
  readonly ready?: number;
  /** The policies in the operator's namespace. */
  readonly policies: readonly Policy[];
}

export interface Obstacle {
  readonly what: string;
  /** False if the request failed before it reached Porpoise's webhooks, so that their state is unknown. */
  readonly isOurs: boolean;
}

/**
 * Firewalls usually let the control plane reach the kubelet's port. On EKS Fargate, pods share that port with
 * the kubelet.
 */
const OPEN_PORT = 10_250;

/** Matching just "timeout" would also match the query string of the webhook URL. */
const UNREACHED =
  /deadline exceeded|(i\/o|handshake) timeout|Client\.Timeout|no route to host|unable to handle the request/;
const REFUSED = /no endpoints available|connection refused|service "[^"]*" not found/;
const DISTRUSTED = /x509|certificate|tls:/;

/** Explains why the dry run of a MySQLCluster failed. */
export function obstacleOf({ status, reason }: Refusal, sight: Sight): Obstacle {
  const name = /failed calling webhook "([^"]+)"/.exec(reason)?.[1];
  if (status === 404)
    return { what: `the MySQLCluster CRD is missing: install Porpoise (${reason})`, isOurs: true };
  if (name === undefined) {
    const passes = status === 0 || status >= 500;
    return passes
      ? { what: reason, isOurs: true }
      : { what: `the dry run of a MySQLCluster was rejected: ${reason}`, isOurs: false };
  }
  if (!name.startsWith(MODULE))
    return { what: `webhook ${name}, which is not part of Porpoise, failed: ${reason}`, isOurs: false };
  return { what: `${causeOf(reason, sight)} (${reason})`, isOurs: true };
}

function causeOf(reason: string, sight: Sight): string {
  if (DISTRUSTED.test(reason)) {
    return (
      "the API server does not trust the webhooks' certificate. The controller publishes the CA bundle: see " +
      `kubectl -n ${NAMESPACE} logs deployment/${WATCHER}`
    );
  }
  if (/proxyconnect/.test(reason))
    return "the API server calls the webhooks through a proxy: add .svc and the Service network to its NO_PROXY";
  if (sight.ready === 0) return `no admission pod is ready: see kubectl -n ${NAMESPACE} get pods`;
  if (REFUSED.test(reason))
    return `the webhook Service does not reach any admission pod: see kubectl -n ${NAMESPACE} get endpointslices,pods`;
  return UNREACHED.test(reason) ? closed(sight) : "the webhooks did not return a valid response";
}

/**
 * Attributes dropped packets to a network policy if possible, and otherwise to a firewall outside Kubernetes.
 */
function closed({ port, policies }: Sight): string {
  const limits = policies.filter(isOfAdmission);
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
  const other = port === OPEN_PORT ? "" : `, or install with PORPOISE_WEBHOOK_PORT=${OPEN_PORT}`;
  return `port ${port} of the admission pods is closed to the API server. Open it in the firewall${other}: see docs/install.md`;
}

function isOfAdmission({ spec }: Policy): boolean {
  const labels: Readonly<Record<string, string>> = PODS.admission;
  const isSelected = Object.entries(spec.podSelector?.matchLabels ?? {}).every(
    ([key, value]) => labels[key] === value,
  );
  return isSelected && (spec.policyTypes ?? ["Ingress"]).includes("Ingress");
}

type Ports = NonNullable<Policy["spec"]["ingress"]>[number]["ports"];

/** A rule without a port list allows every port. */
function hasPort(ports: Ports, wanted: number): boolean {
  return (ports ?? [{}]).some(({ port, endPort }) => {
    if (port === undefined || port === WEBHOOK_PORT_NAME) return true;
    return port === wanted || (Number(port) <= wanted && wanted <= (endPort ?? 0));
  });
}
