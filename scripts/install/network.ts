/**
 * Builds the network policies of the operator's pods. Where policies are enforced, all other traffic is
 * denied. The API server has no label and is often not a pod, so it is allowed by port.
 */
import { AGENT_PORT } from "../../api/wire/agent";
import { LABEL, MANAGER } from "../../api/kinds/labels";
import {
  METRICS_PORT,
  MODULE,
  NAMESPACE,
  PODS,
  WATCHER,
  WEBHOOK_PORT,
  type InstallOptions,
  type Manifest,
} from "./manifest";
import { oneOf } from "./webhooks";

interface Port {
  readonly protocol: "TCP" | "UDP";
  readonly port: number;
}

export interface Peer {
  readonly podSelector?: object;
  readonly namespaceSelector?: object;
  readonly ipBlock?: { readonly cidr: string };
}

export interface Traffic {
  readonly from?: readonly Peer[];
  readonly to?: readonly Peer[];
  readonly ports: readonly Port[];
}

const tcp = (port: number): Port => ({ protocol: "TCP", port });

/**
 * Allows DNS to any address, because a node-local cache is not a pod. OpenShift's DNS pods listen on 5353
 * behind the Service's port 53.
 */
const dns: Traffic = {
  ports: [53, 5353].flatMap((port) => [{ protocol: "UDP", port }, tcp(port)]),
};

export type NetworkOptions = Pick<
  InstallOptions,
  "apiServerPorts" | "apiServerAddresses" | "namespaces" | "webhookPort"
>;

/** Builds one policy for the admission pods and one for the controller. */
export function networkPolicies(options: NetworkOptions): Manifest[] {
  const { apiServerPorts, namespaces } = options;
  const apiServer: Traffic = { ports: apiServerPorts.map(tcp) };
  const agents: Traffic = {
    to: [
      {
        // Without a namespace selector, the rule would match only the operator's namespace and no agent.
        namespaceSelector: namespaces.length > 0 ? { matchExpressions: [oneOf(namespaces)] } : {},
        podSelector: { matchLabels: { [LABEL.managedBy]: MANAGER } },
      },
    ],
    ports: [tcp(AGENT_PORT)],
  };
  return [
    policy(MODULE, PODS.admission, {
      // Probes come from the node.
      ingress: [webhooks(options), { ports: [tcp(METRICS_PORT)] }],
      egress: [dns, apiServer],
    }),
    policy(WATCHER, PODS.watcher, {
      // The controller serves only probes and metrics, although Pepr also listens on the webhook port.
      ingress: [{ ports: [tcp(METRICS_PORT)] }],
      egress: [dns, apiServer, agents],
    }),
  ];
}

/**
 * Allows webhook requests from any address, unless the API server's addresses are configured. The default
 * port stays open, because old pods use it until they are replaced. Ports are given by number, because some
 * network plugins ignore port names.
 */
function webhooks({ webhookPort, apiServerAddresses }: NetworkOptions): Traffic {
  const ports = [...new Set([WEBHOOK_PORT, webhookPort])].map(tcp);
  if (apiServerAddresses.length === 0) return { ports };
  return { from: apiServerAddresses.map((cidr) => ({ ipBlock: { cidr } })), ports };
}

function policy(
  name: string,
  matchLabels: Readonly<Record<string, string>>,
  { ingress, egress }: { readonly ingress: readonly Traffic[]; readonly egress: readonly Traffic[] },
): Manifest {
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name, namespace: NAMESPACE },
    spec: { podSelector: { matchLabels }, policyTypes: ["Ingress", "Egress"], ingress, egress },
  };
}
