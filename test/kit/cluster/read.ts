/** Reads a sandbox cluster as an administrator could: from the API server and the agents. */
import { type V1Endpoint, KubeConfig } from "@kubernetes/client-node";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION, buildInstanceHostname, resourceNames } from "../../../api/kinds/names";
import { HttpAgentClient, type AgentTlsCredentials } from "../../../lib/agentClient/client";
import { HttpKubeClient } from "../../../lib/kube/client";
import type { KubeObject } from "../../../lib/kube/objects";
import { getKubectlTarget } from "../../../sandbox/kube";
import { getClientHost } from "../clients/host";
import { awaitWithTimeout, waitFor } from "../waits";
import {
  findClusterHealthProblem,
  type PublishedEndpoints,
  type ClusterEventSummary,
  type InstancePodSnapshot,
  type ClusterStateSnapshot,
} from "./snapshot";

export interface ClusterRef {
  readonly namespace: string;
  readonly name: string;
}

export const formatClusterRef = ({ namespace, name }: ClusterRef): string => `${namespace}/${name}`;

let cachedClient: HttpKubeClient | undefined;

/** Returns an administrator's client for the sandbox's API server. */
export function getSandboxKubeClient(): HttpKubeClient {
  if (!cachedClient) {
    const config = new KubeConfig();
    config.loadFromFile(getKubectlTarget().kubeconfig);
    cachedClient = new HttpKubeClient(config, "porpoise-bench");
  }
  return cachedClient;
}

/** Returns undefined if the cluster does not exist. */
export function readCluster({ namespace, name }: ClusterRef): Promise<MySQLCluster | undefined> {
  return getSandboxKubeClient().get<MySQLCluster & KubeObject>({
    apiVersion: API_VERSION,
    kind: MYSQLCLUSTER_KIND,
    namespace,
    name,
  });
}

/** Returns undefined if the cluster does not exist or lacks the condition. */
export const readClusterCondition = async (ref: ClusterRef, type: string) =>
  (await readCluster(ref))?.status?.conditions?.find((condition) => condition.type === type);

interface Pod extends KubeObject {
  readonly spec?: { readonly nodeName?: string };
  readonly status?: {
    readonly podIP?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

/** Returns the instance pods, sorted by name. */
export async function readInstancePods({ namespace, name }: ClusterRef): Promise<InstancePodSnapshot[]> {
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const pods = await getSandboxKubeClient().list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  return pods.map(toPodSnapshot).sort((a, b) => a.name.localeCompare(b.name));
}

function toPodSnapshot({ metadata, spec, status }: Pod): InstancePodSnapshot {
  return {
    name: metadata.name,
    instance: metadata.labels?.[LABEL.member] ?? metadata.name,
    uid: metadata.uid ?? "",
    ip: status?.podIP,
    node: spec?.nodeName,
    ready: status?.conditions?.some(({ type, status: is }) => type === "Ready" && is === "True") ?? false,
    deleting: (metadata as { deletionTimestamp?: string }).deletionTimestamp !== undefined,
  };
}

/**
 * Returns undefined if the agent does not respond in time, and only the public fields if a fault keeps the test from
 * the agent's credentials or its TLS port.
 */
export async function readMemberStatus(ip: string, timeoutMs = 2000): Promise<MemberStatus | undefined> {
  const publicStatus = await getClientHost().fetchAgentStatus(ip, timeoutMs);
  if (publicStatus === undefined) return undefined;
  const read = async (): Promise<MemberStatus> => {
    const { address, credentials } = agentsByIp.get(ip) ?? (await findAgent(ip));
    agentsByIp.set(ip, { address, credentials });
    return agents.status(address, credentials);
  };
  return awaitWithTimeout(timeoutMs, read()).catch(() => {
    agentsByIp.delete(ip);
    return publicStatus;
  });
}

const agents = new HttpAgentClient();
const agentsByIp = new Map<string, Awaited<ReturnType<typeof findAgent>>>();

async function findAgent(ip: string) {
  const labels = { [LABEL.component]: "instance" };
  const pods = await getSandboxKubeClient().list<Pod>({ apiVersion: "v1", kind: "Pod", labels });
  const { namespace = "", labels: own = {} } =
    pods.find(({ status }) => status?.podIP === ip)?.metadata ?? {};
  const name = own[LABEL.cluster] ?? "";
  const host = buildInstanceHostname(name, own[LABEL.member] ?? "", namespace);
  return { address: { ip, host }, credentials: await readAgentCredentials({ namespace, name }) };
}

export async function readAgentCredentials({ namespace, name }: ClusterRef): Promise<AgentTlsCredentials> {
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: resourceNames.agentSecret(name) };
  const { data = {} } = (await getSandboxKubeClient().get<Secret>(ref)) ?? {};
  const read = (key: string): string => Buffer.from(data[key] ?? "", "base64").toString();
  return { certificate: read("tls.crt"), key: read("tls.key"), authority: read("ca.crt") };
}

interface Slice extends KubeObject {
  readonly endpoints?: readonly V1Endpoint[] | null;
}

/** Returns only the ready endpoints. */
export async function readServiceEndpoints(
  ref: ClusterRef,
  service: "primary" | "replicas",
): Promise<PublishedEndpoints> {
  const name =
    service === "primary" ? resourceNames.primarySlice(ref.name) : resourceNames.replicasSlice(ref.name);
  const slice = await getSandboxKubeClient().get<Slice>({
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    namespace: ref.namespace,
    name,
  });
  const term = slice?.metadata.annotations?.[ANNOTATION.term];
  return {
    term: term === undefined ? undefined : Number(term),
    addresses: (slice?.endpoints ?? []).flatMap(({ addresses, conditions }) =>
      conditions?.ready === false ? [] : addresses,
    ),
  };
}

/** Queries all agents concurrently and returns their statuses by instance name. */
export async function readMemberStatuses(
  pods: readonly InstancePodSnapshot[],
  timeoutMs?: number,
): Promise<Map<string, MemberStatus>> {
  const responses = await Promise.all(
    pods.map(
      async ({ instance, ip }) =>
        [instance, ip === undefined ? undefined : await readMemberStatus(ip, timeoutMs)] as const,
    ),
  );
  return new Map(
    responses.flatMap(([name, member]) => (member === undefined ? [] : [[name, member] as const])),
  );
}

export async function readClusterSnapshot(ref: ClusterRef): Promise<ClusterStateSnapshot> {
  const [cluster, pods, primary, replicas] = await Promise.all([
    readCluster(ref),
    readInstancePods(ref),
    readServiceEndpoints(ref, "primary"),
    readServiceEndpoints(ref, "replicas"),
  ]);
  return { cluster, pods, members: await readMemberStatuses(pods), primary, replicas };
}

export interface ClusterHealthWaitOptions {
  readonly deadlineMs: number;
  /** Defaults to 3. */
  readonly instances?: number;
  /** Receives each snapshot, for progress reporting. */
  readonly onSnapshot?: (view: ClusterStateSnapshot) => void;
}

/** Waits until `findClusterHealthProblem` finds nothing. @throws WaitTimeoutError */
export function waitForHealthyCluster(
  ref: ClusterRef,
  { deadlineMs, instances = 3, onSnapshot }: ClusterHealthWaitOptions,
): Promise<ClusterStateSnapshot> {
  return waitFor(
    `cluster ${formatClusterRef(ref)} to be healthy`,
    { deadlineMs, intervalMs: 250 },
    async () => {
      const view = await readClusterSnapshot(ref);
      onSnapshot?.(view);
      return findClusterHealthProblem(view, instances) ?? { value: view };
    },
  );
}

interface Secret extends KubeObject {
  readonly data?: Readonly<Record<string, string>>;
}

/** Returns a Secret's decoded values. Throws if the Secret does not exist. */
export async function readSecret(namespace: string, name: string): Promise<Record<string, string>> {
  const secret = await getSandboxKubeClient().get<Secret>({
    apiVersion: "v1",
    kind: "Secret",
    namespace,
    name,
  });
  if (!secret) throw new Error(`Secret ${namespace}/${name} does not exist`);
  const decode = (text: string): string => Buffer.from(text, "base64").toString("utf8");
  return Object.fromEntries(Object.entries(secret.data ?? {}).map(([key, value]) => [key, decode(value)]));
}

interface Service extends KubeObject {
  readonly spec?: { readonly clusterIP?: string };
}

/** Throws if the Service has no cluster IP. */
export async function readServiceIp(namespace: string, name: string): Promise<string> {
  const service = await getSandboxKubeClient().get<Service>({
    apiVersion: "v1",
    kind: "Service",
    namespace,
    name,
  });
  const ip = service?.spec?.clusterIP;
  if (ip === undefined || ip === "" || ip === "None")
    throw new Error(`Service ${namespace}/${name} has no cluster IP`);
  return ip;
}

interface KubeEvent extends KubeObject {
  readonly reason?: string;
  readonly message?: string;
  readonly note?: string;
  readonly lastTimestamp?: string;
  readonly eventTime?: string;
  readonly involvedObject?: { readonly name?: string };
}

/** Returns the events of the cluster and its pods from `since` (epoch milliseconds) onwards, oldest first. */
export async function readClusterEvents(
  { namespace, name }: ClusterRef,
  since: number,
): Promise<ClusterEventSummary[]> {
  const events = await awaitWithTimeout(
    5000,
    getSandboxKubeClient().list<KubeEvent>({ apiVersion: "v1", kind: "Event", namespace }),
  );
  return events
    .filter(
      ({ involvedObject }) => involvedObject?.name === name || involvedObject?.name?.startsWith(`${name}-`),
    )
    .map((event) => ({
      atMs: Date.parse(event.lastTimestamp ?? event.eventTime ?? ""),
      reason: event.reason ?? "",
      message: event.message ?? event.note ?? "",
    }))
    .filter(({ atMs }) => atMs >= since)
    .sort((a, b) => a.atMs - b.atMs);
}
