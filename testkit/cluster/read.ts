/** Reads a sandbox cluster as an administrator could: from the API server and the agents' plain HTTP port. */
import { KubeConfig } from "@kubernetes/client-node";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { API_VERSION, names } from "../../api/kinds/names";
import { HttpKube } from "../../kube/client";
import type { KubeObject } from "../../kube/objects";
import { admin } from "../../sandbox/kube";
import { clientHost } from "../clients/host";
import { limit, waitFor } from "../waits";
import { unhealthy, type Endpoint, type EventView, type PodView, type View } from "./view";

export interface ClusterRef {
  readonly namespace: string;
  readonly name: string;
}

export const refText = ({ namespace, name }: ClusterRef): string => `${namespace}/${name}`;

let connected: HttpKube | undefined;

/** Returns an administrator's client for the sandbox's API server. */
export function kube(): HttpKube {
  if (!connected) {
    const config = new KubeConfig();
    config.loadFromFile(admin().kubeconfig);
    connected = new HttpKube(config, "porpoise-bench");
  }
  return connected;
}

/** Returns undefined if the cluster does not exist. */
export function readCluster({ namespace, name }: ClusterRef): Promise<MySQLCluster | undefined> {
  return kube().get<MySQLCluster & KubeObject>({
    apiVersion: API_VERSION,
    kind: MYSQLCLUSTER_KIND,
    namespace,
    name,
  });
}

interface Pod extends KubeObject {
  readonly spec?: { readonly nodeName?: string };
  readonly status?: {
    readonly podIP?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

/** Returns the instance pods, sorted by name. */
export async function readPods({ namespace, name }: ClusterRef): Promise<PodView[]> {
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const pods = await kube().list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  return pods.map(podView).sort((a, b) => a.name.localeCompare(b.name));
}

function podView({ metadata, spec, status }: Pod): PodView {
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

/** Returns undefined if the agent does not respond in time. */
export const readMember = (ip: string, timeoutMs = 2000): Promise<MemberStatus | undefined> =>
  clientHost().askAgent(ip, timeoutMs);

interface Slice extends KubeObject {
  readonly endpoints?: readonly { readonly addresses?: readonly string[] }[] | null;
}

export async function readEndpoint(ref: ClusterRef, service: "primary" | "replicas"): Promise<Endpoint> {
  const name = service === "primary" ? names.primarySlice(ref.name) : names.replicasSlice(ref.name);
  const slice = await kube().get<Slice>({
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    namespace: ref.namespace,
    name,
  });
  const term = slice?.metadata.annotations?.[ANNOTATION.term];
  return {
    term: term === undefined ? undefined : Number(term),
    addresses: (slice?.endpoints ?? []).flatMap(({ addresses }) => addresses ?? []),
  };
}

/** Queries all agents concurrently and returns their statuses by instance name. */
export async function readMembers(
  pods: readonly PodView[],
  timeoutMs?: number,
): Promise<Map<string, MemberStatus>> {
  const answers = await Promise.all(
    pods.map(
      async ({ instance, ip }) =>
        [instance, ip === undefined ? undefined : await readMember(ip, timeoutMs)] as const,
    ),
  );
  return new Map(
    answers.flatMap(([name, member]) => (member === undefined ? [] : [[name, member] as const])),
  );
}

export async function readView(ref: ClusterRef): Promise<View> {
  const [cluster, pods, primary, replicas] = await Promise.all([
    readCluster(ref),
    readPods(ref),
    readEndpoint(ref, "primary"),
    readEndpoint(ref, "replicas"),
  ]);
  return { cluster, pods, members: await readMembers(pods), primary, replicas };
}

export interface HealthWait {
  readonly deadlineMs: number;
  /** Defaults to 3. */
  readonly instances?: number;
  /** Receives each snapshot, for progress reporting. */
  readonly onView?: (view: View) => void;
}

/** Waits until `findClusterHealthProblem` finds nothing. @throws WaitTimeoutError */
export function awaitHealthy(
  ref: ClusterRef,
  { deadlineMs, instances = 3, onView }: HealthWait,
): Promise<View> {
  return waitFor(`cluster ${refText(ref)} to be healthy`, { deadlineMs, everyMs: 250 }, async () => {
    const view = await readView(ref);
    onView?.(view);
    return unhealthy(view, instances) ?? { value: view };
  });
}

interface Secret extends KubeObject {
  readonly data?: Readonly<Record<string, string>>;
}

/** Returns a Secret's decoded values. Throws if the Secret does not exist. */
export async function readSecret(namespace: string, name: string): Promise<Record<string, string>> {
  const secret = await kube().get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name });
  if (!secret) throw new Error(`Secret ${namespace}/${name} does not exist`);
  const decode = (text: string): string => Buffer.from(text, "base64").toString("utf8");
  return Object.fromEntries(Object.entries(secret.data ?? {}).map(([key, value]) => [key, decode(value)]));
}

interface Service extends KubeObject {
  readonly spec?: { readonly clusterIP?: string };
}

/** Throws if the Service has no cluster IP. */
export async function serviceIp(namespace: string, name: string): Promise<string> {
  const service = await kube().get<Service>({ apiVersion: "v1", kind: "Service", namespace, name });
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
export async function readEvents({ namespace, name }: ClusterRef, since: number): Promise<EventView[]> {
  const events = await limit(5000, kube().list<KubeEvent>({ apiVersion: "v1", kind: "Event", namespace }));
  return events
    .filter(
      ({ involvedObject }) => involvedObject?.name === name || involvedObject?.name?.startsWith(`${name}-`),
    )
    .map((event) => ({
      at: Date.parse(event.lastTimestamp ?? event.eventTime ?? ""),
      reason: event.reason ?? "",
      message: event.message ?? event.note ?? "",
    }))
    .filter(({ at }) => at >= since)
    .sort((a, b) => a.at - b.at);
}
