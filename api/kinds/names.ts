/**
 * Defines the names of all Kubernetes objects. `c` is the name of a MySQLCluster, at most 32 characters long.
 */

export const API_GROUP = "porpoise.dev";
export const API_VERSION = `${API_GROUP}/v1`;

/** The namespace and `app` label of the controller's pods. Pepr does not allow other values. */
export const CONTROLLER_PODS = { namespace: "pepr-system", app: "pepr-porpoise-watcher" } as const;

/** The common name prefix of a CA that the controller generated for a cluster. */
export const CA_COMMON_NAME_PREFIX = "porpoise ";

export const resourceNames = {
  /** The name of an instance and of its StatefulSet. */
  instance: (c: string, ordinal: number): string => `${c}-${ordinal}`,
  /** An instance of a pool of read replicas. */
  poolInstance: (c: string, pool: string, ordinal: number): string => `${c}-${pool}-${ordinal}`,
  witness: (c: string): string => `${c}-witness`,
  pod: (instance: string): string => `${instance}-0`,
  dataVolume: (instance: string): string => `data-${instance}-0`,
  /** The claim for an entry of `spec.storage.extra`. */
  extraVolume: (instance: string, volume: string): string => `${volume}-${instance}-0`,
  /** An ExternalName Service that points to the proxy if there is one, and otherwise to the primary. */
  service: (c: string): string => c,
  primaryService: (c: string): string => `${c}-primary`,
  replicasService: (c: string): string => `${c}-replicas`,
  instancesService: (c: string): string => `${c}-instances`,
  /** The Service for a pool of read replicas. Its EndpointSlice and PodDisruptionBudget have the same name. */
  poolService: (c: string, pool: string): string => `${c}-${pool}`,
  /** EndpointSlices of the data Services, written by the leader's agent. */
  primarySlice: (c: string): string => `${c}-primary`,
  replicasSlice: (c: string): string => `${c}-replicas`,
  /**
   * The second EndpointSlice of a dual-stack Service. Service names contain no dot, so this cannot collide.
   */
  secondSlice: (service: string): string => `${service}.second`,
  rootSecret: (c: string): string => `${c}-root`,
  appSecret: (c: string): string => `${c}-app`,
  /** Passwords of the agents' own accounts; mounted in the pods only. */
  systemSecret: (c: string): string => `${c}-system`,
  /** Holds what a replica cluster would record in `<c>-system`, if that is user-managed. */
  replicatedLoginsSecret: (c: string): string => `${c}-replicated-logins`,
  caSecret: (c: string): string => `${c}-ca`,
  /** mysqld's server certificate. */
  tlsSecret: (c: string): string => `${c}-tls`,
  /** The agents' certificate for mutual TLS (client and server). */
  agentSecret: (c: string): string => `${c}-agent`,
  /** cert-manager's Certificate for MySQL's port, and the Secret that it fills. */
  issued: (c: string): string => `${c}-issued`,
  configMap: (c: string): string => `${c}-config`,
  /** Replaces the ConfigMap in the pods of a cluster that reads options from a Secret. */
  configSecret: (c: string): string => `${c}-generated-config`,
  /** Deployment of the pod that archives binary logs. */
  archive: (c: string): string => `${c}-archive`,
  /** The Deployment, Service and Secret of the replication link to the source cluster. */
  link: (c: string): string => `${c}-link`,
  /** The Job that watches the source of a migration after the cutover. */
  sourceWatch: (c: string): string => `${c}-source-watch`,
  /** The Deployment that serves MySQL metrics, and the MySQLUser that it connects as. */
  exporter: (c: string): string => `${c}-exporter`,
  /** The workload, Service, PodDisruptionBudget and NetworkPolicy of spec.proxy, and ProxySQL's Secret. */
  proxy: (c: string): string => `${c}-proxy`,
  /** The Deployment, Service, Secret, PodDisruptionBudget and NetworkPolicy of spec.services.binlog. */
  binlog: (c: string): string => `${c}-binlog`,
  /** MySQLUser of spec.monitoring.queriesFrom. */
  queries: (c: string): string => `${c}-queries`,
  /** PodMonitor and PrometheusRule. */
  monitor: (c: string): string => c,
  /** ConfigMap for Grafana. */
  dashboard: (c: string): string => `${c}-dashboard`,
  budget: (c: string): string => c,
  networkPolicy: (c: string): string => c,
  serviceAccount: (c: string): string => c,
  role: (c: string): string => c,
} as const;

/** Every Secret that cluster `c` has: accounts, certificates, their CA. */
export const listClusterSecretNames = (c: string): readonly string[] => [
  resourceNames.rootSecret(c),
  resourceNames.appSecret(c),
  resourceNames.systemSecret(c),
  resourceNames.replicatedLoginsSecret(c),
  resourceNames.caSecret(c),
  resourceNames.tlsSecret(c),
  resourceNames.agentSecret(c),
  resourceNames.proxy(c),
  resourceNames.binlog(c),
];

/**
 * Returns the DNS name of an instance's pod. publishNotReadyAddresses makes it resolve before the pod is
 * ready.
 */
export function buildInstanceHostname(c: string, instance: string, namespace: string): string {
  return `${resourceNames.pod(instance)}.${resourceNames.instancesService(c)}.${namespace}.svc`;
}

/**
 * Returns the instance name in a member ID, `<instance>.<nonce>`. An instance whose volume was wiped keeps
 * its name but becomes a new member.
 */
export function getInstanceName(memberId: string): string {
  const dot = memberId.lastIndexOf(".");
  return dot < 0 ? memberId : memberId.slice(0, dot);
}

/** Ordinal of an instance of cluster `c`, or undefined when the name is not one of its instances. */
export function parseInstanceOrdinal(c: string, instance: string): number | undefined {
  const match = new RegExp(`^${c}-(\\d+)$`).exec(instance);
  return match?.[1] === undefined ? undefined : Number(match[1]);
}
