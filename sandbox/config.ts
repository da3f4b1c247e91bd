/**
 * The sandbox's addresses, names and directories.
 *
 * Each node is a network namespace on one bridge. All nodes share the kernel and the file system, so every
 * node path includes the node's name.
 */
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../scripts/lib/directories";

/** A Kubernetes node. `netns` is its network namespace, and `link` is the host's end of its veth pair. */
export interface SandboxNode {
  readonly name: string;
  readonly netns: string;
  readonly link: string;
  readonly ip: string;
  readonly podCidr: string;
  readonly ipv6: string;
  readonly podCidr6: string;
  readonly zone: string;
}

const defineNode = (index: number): SandboxNode => ({
  name: `node${index}`,
  netns: `pp-node${index}`,
  link: `v-node${index}`,
  ip: `10.99.0.${10 + index}`,
  podCidr: `10.244.${index}.0/24`,
  ipv6: `fd99::${10 + index}`,
  podCidr6: `fd44:${index}::/64`,
  zone: `zone-${index}`,
});

export const SANDBOX_NODES: readonly SandboxNode[] = [defineNode(1), defineNode(2), defineNode(3)];

/** The network namespace of etcd, the API server, the controllers, DNS and the tests' clients. */
export const SANDBOX_CONTROL_PLANE = {
  netns: "pp-cp",
  link: "v-cp",
  ip: "10.99.0.1",
  ipv6: "fd99::1",
} as const;

export const SANDBOX_NETWORK = {
  bridge: "pp0",
  host: "10.99.0.254",
  prefix: 24,
  /** The cluster is dual-stack, with IPv4 as the default. */
  host6: "fd99::fe",
  prefix6: 64,
  pods: "10.244.0.0/16",
  pods6: "fd44::/16",
  services: "10.96.0.0/16",
  services6: "fd96::/112",
  apiService: "10.96.0.1",
  dns: "10.96.0.10",
  domain: "cluster.local",
} as const;

export const SANDBOX_API_SERVER_URL = `https://${SANDBOX_CONTROL_PLANE.ip}:6443`;

/** The state directory is ignored by git and removed by `down`. */
export const getSandboxStateDir = (checkout: string = CHECKOUT_ROOT): string => join(checkout, ".sandbox");

/**
 * Holds sockets and mounts. It is outside the checkout because socket paths are limited to 107 characters.
 */
export const SANDBOX_RUN_DIR = "/run/porpoise";

/** Records which checkout owns the machine's only sandbox. */
export const SANDBOX_OWNER_FILE = "/run/porpoise-sandbox.json";

/** Held while a process starts or removes the sandbox. */
export const SANDBOX_LIFECYCLE_LOCK_FILE = "/run/porpoise-sandbox.turn";

/** Paths below the state directory. */
export const getSandboxPaths = (checkout: string = CHECKOUT_ROOT) => {
  const state = getSandboxStateDir(checkout);
  return {
    state,
    kubeconfig: join(state, "kubeconfig"),
    bin: join(state, "bin"),
    pki: join(state, "pki"),
    logs: join(state, "logs"),
    pids: join(state, "pids"),
    etcd: join(state, "etcd"),
    config: join(state, "config"),
    node: (name: string) => join(state, "nodes", name),
  };
};

export const getContainerdSocketPath = (nodeName: string): string =>
  join(SANDBOX_RUN_DIR, nodeName, "containerd.sock");

/** Finds a node by its Kubernetes name or its network namespace. @throws if there is no such node. */
export function getSandboxNode(name: string): SandboxNode {
  const found = SANDBOX_NODES.find((candidate) => candidate.name === name || candidate.netns === name);
  if (!found)
    throw new Error(`no node ${name} in the sandbox; it has ${SANDBOX_NODES.map((n) => n.name).join(", ")}`);
  return found;
}
