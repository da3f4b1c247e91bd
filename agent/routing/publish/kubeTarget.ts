/**
 * The Kubernetes publish target: five kinds of API request, made with the pod's service account over a
 * persistent connection.
 *
 * Unlike the controller, it uses plain HTTPS, because @kubernetes/client-node 1.4.0 would add 27 MB of
 * resident memory to every MySQL pod (78.8 instead of 51.3 MB on Node 24).
 */
import * as https from "node:https";
import { isIPv6 } from "node:net";
import type { MemberRole } from "../../../api/wire/memberStatus";
import type { PublishedEndpoint } from "../../../api/wire/publish";
import { LABEL } from "../../../api/kinds/labels";
import { API_VERSION, API_GROUP } from "../../../api/kinds/names";
import type { HttpsResponse } from "../../../utils/httpRequest";
import { createHttpsClient, type HttpsClient, type HttpsRequestOptions } from "../../runtime/httpsClient";
import type { KubernetesEventText } from "../../topology/dependencies";
import { withTimeout } from "../../runtime/timeout";
import { getDeletionGraceMs, getEvictionGraceMs, hasReadyCondition, type AgentPodFields } from "./storedPod";
import type { EndpointPublishTarget } from "./target";
import type { PublishedServiceName, EndpointSliceStore } from "./conditionalWrite";
import { ServiceAccountCredentials } from "./credentials";
import {
  buildEndpointSlice,
  getSliceOwners,
  getEndpointSliceName,
  parseEndpointSlice,
  type SliceOwnerReference,
} from "./endpointSlice";

export interface KubePublishTargetOptions {
  readonly cluster: string;
  readonly namespace: string;
  readonly pod: string;
  readonly podIp: string;
  readonly instance: string;
  /** Address and port of the API server (KUBERNETES_SERVICE_HOST, _PORT). */
  readonly host: string;
  readonly port: number;
  /** The directory that contains `token` and `ca.crt`. */
  readonly serviceAccountDirectory: string;
  /** The request timeout for an API server of normal speed. */
  readonly timeoutMs: number;
}

/** The timeout grows by up to this factor for a slow API server. Otherwise no request would ever finish. */
const MAX_TIMEOUT_FACTOR = 8;

export const SERVICE_ACCOUNT_DIRECTORY = "/var/run/secrets/kubernetes.io/serviceaccount";

/** kube-proxy's default. A change that follows another within this time is applied that much later. */
const PROXY_SYNC_MS = 1_000;
/** Kept short because a force-deleted pod has only two seconds to shut down. */
const SHUTDOWN_REQUEST_TIMEOUT_MS = 500;

/** Creates the target for the pod's own namespace. @throws if the service account's files cannot be read. */
export async function createKubePublishTarget(
  options: KubePublishTargetOptions,
): Promise<EndpointPublishTarget> {
  const credentials = await ServiceAccountCredentials.open(options.serviceAccountDirectory);
  const createHttpsAgent = (): https.Agent =>
    new https.Agent({ keepAlive: true, ca: credentials.ca, maxSockets: 4, scheduling: "lifo" });
  const client = createHttpsClient({ port: options.port, createHttpsAgent, resetOnFailure: true });
  return new KubeTarget(options, credentials, client);
}

class KubeTarget implements EndpointPublishTarget {
  readonly proxySyncMs = PROXY_SYNC_MS;
  slices: EndpointSliceStore;
  private clusterUid: string | undefined;
  private readonly owners = new Map<PublishedServiceName, readonly SliceOwnerReference[]>();
  private timeoutMs: number;

  constructor(
    private readonly options: KubePublishTargetOptions,
    private readonly credentials: ServiceAccountCredentials,
    private readonly client: HttpsClient,
  ) {
    this.timeoutMs = options.timeoutMs;
    this.slices = { read: (service) => this.read(service), write: (...args) => this.write(...args) };
  }

  close(): void {
    this.client.close();
  }

  async secondAddress({ pod, ip }: PublishedEndpoint): Promise<string | undefined> {
    const { status } = await this.readPod(pod);
    const all = (status?.podIPs ?? []).map((one) => one.ip);
    // The kubelet reports a new pod's addresses with a delay.
    if (!all.includes(ip)) throw new Error(`the status of pod ${pod} does not list the address ${ip} yet`);
    return all.find((other) => isIPv6(other) !== isIPv6(ip));
  }

  isPodReady(pod: string): Promise<boolean> {
    return this.readPod(pod).then(hasReadyCondition);
  }

  drainGraceMs(): Promise<number | undefined> {
    return this.readGraceMs(getEvictionGraceMs);
  }

  deletionGraceMs(): Promise<number | undefined> {
    return this.readGraceMs(getDeletionGraceMs);
  }

  private readGraceMs(select: (pod: AgentPodFields) => number): Promise<number | undefined> {
    const reading = withTimeout(
      this.readPod(this.options.pod),
      SHUTDOWN_REQUEST_TIMEOUT_MS,
      () => new Error("the API server did not respond"),
    );
    return reading.then(select, () => undefined);
  }

  /** Returns an empty object if the pod does not exist. */
  private async readPod(pod: string): Promise<AgentPodFields> {
    const reply = await this.call("GET", `/api/v1/namespaces/${this.options.namespace}/pods/${pod}`);
    return reply.status === 404 ? {} : (JSON.parse(expectOk(reply, `pod ${pod}`)) as AgentPodFields);
  }

  async setRole(role: MemberRole): Promise<void> {
    const { namespace, pod } = this.options;
    const labels = { [LABEL.role]: role === "unknown" ? null : role };
    const reply = await this.call("PATCH", `/api/v1/namespaces/${namespace}/pods/${pod}`, {
      metadata: { labels },
    });
    expectOk(reply, `label of pod ${pod}`);
  }

  async recordEvent(eventText: KubernetesEventText, id: string): Promise<void> {
    const { cluster, namespace, instance } = this.options;
    const uid = await this.readClusterUid();
    const at = new Date().toISOString();
    const event = {
      apiVersion: "v1",
      kind: "Event",
      metadata: { name: `${cluster}.${id}`, namespace },
      involvedObject: { apiVersion: API_VERSION, kind: "MySQLCluster", name: cluster, namespace, uid },
      reason: eventText.reason,
      message: eventText.message.slice(0, 1024),
      type: eventText.type,
      count: 1,
      firstTimestamp: at,
      lastTimestamp: at,
      source: { component: "porpoise-agent", host: this.options.pod },
      reportingComponent: "porpoise-agent",
      reportingInstance: instance,
    };
    const reply = await this.call("POST", `/api/v1/namespaces/${namespace}/events`, event);
    if (reply.status === 409) return; // An earlier attempt succeeded after it had timed out.
    expectOk(reply, `event ${eventText.reason}`);
  }

  private async read(service: PublishedServiceName): ReturnType<EndpointSliceStore["read"]> {
    if (this.clusterUid === undefined) await this.readClusterUid(); // Read it now to save time in a failover.
    const reply = await this.call("GET", this.slicePath(service));
    if (reply.status === 404) return undefined;
    return this.parseSliceResponse(service, reply);
  }

  /** Also remembers the slice's owners. @throws if the API server rejected the request. */
  private parseSliceResponse(
    service: PublishedServiceName,
    reply: HttpsResponse,
  ): ReturnType<typeof parseEndpointSlice> {
    const object: unknown = JSON.parse(expectOk(reply, `${service} EndpointSlice`));
    this.owners.set(service, getSliceOwners(object));
    return parseEndpointSlice(object, this.options.cluster);
  }

  private async write(
    ...[request, version]: Parameters<EndpointSliceStore["write"]>
  ): ReturnType<EndpointSliceStore["write"]> {
    const { cluster, namespace, podIp } = this.options;
    // A slice without an owner would never be garbage-collected, and adding an owner later requires
    // permission to delete the slice.
    if (version === undefined) await this.requireClusterUid();
    const owners = version === undefined ? [] : this.owners.get(request.service);
    const context = { cluster, namespace, podIp, clusterUid: this.clusterUid, owners };
    const object = buildEndpointSlice(request, context, version);
    const path = version === undefined ? this.slicesPath() : this.slicePath(request.service);
    const reply = await this.call(version === undefined ? "POST" : "PUT", path, object);
    // 409 means that the slice has changed or been created, and 404 that it has been deleted. Both require a
    // reread.
    if (reply.status === 409 || (reply.status === 404 && version !== undefined)) return "conflict";
    return this.parseSliceResponse(request.service, reply);
  }

  /** Returns the UID for owner references and events, or undefined if the API server denies the read. */
  private async readClusterUid(): Promise<string | undefined> {
    if (this.clusterUid === undefined) await this.readCluster();
    return this.clusterUid;
  }

  /** @throws with the API server's message if the UID cannot be read. */
  private async requireClusterUid(): Promise<void> {
    if (this.clusterUid === undefined)
      expectOk(await this.readCluster(), `MySQLCluster ${this.options.cluster}`);
  }

  private async readCluster(): Promise<HttpsResponse> {
    const { cluster, namespace } = this.options;
    const reply = await this.call(
      "GET",
      `/apis/${API_GROUP}/v1/namespaces/${namespace}/mysqlclusters/${cluster}`,
    );
    if (reply.status === 200)
      this.clusterUid = (JSON.parse(reply.body) as { metadata?: { uid?: string } }).metadata?.uid;
    return reply;
  }

  private async call(
    method: HttpsRequestOptions["method"],
    path: string,
    body?: object,
  ): Promise<HttpsResponse> {
    const token = await this.credentials.token(() => this.client.reset());
    const authorization = { authorization: `Bearer ${token}` };
    const patch: Record<string, string> =
      method === "PATCH" ? { "content-type": "application/merge-patch+json" } : {};
    const since = performance.now();
    const headers = { accept: "application/json", ...authorization, ...patch };
    const request = { method, path, body: body && JSON.stringify(body), timeoutMs: this.timeoutMs, headers };
    try {
      const reply = await this.client.request(this.options.host, request);
      if (reply.status === 401) this.credentials.invalidate();
      return reply;
    } catch (error) {
      this.credentials.invalidate();
      throw error;
    } finally {
      // The next timeout is twice the duration of this request, whether or not it succeeded.
      const { timeoutMs } = this.options;
      const elapsedMs = performance.now() - since;
      this.timeoutMs = Math.min(Math.max(timeoutMs, 2 * elapsedMs), MAX_TIMEOUT_FACTOR * timeoutMs);
    }
  }

  private slicesPath(): string {
    return `/apis/discovery.k8s.io/v1/namespaces/${this.options.namespace}/endpointslices`;
  }

  private slicePath(service: PublishedServiceName): string {
    return `${this.slicesPath()}/${getEndpointSliceName(this.options.cluster, service)}`;
  }
}

/** Returns the body of a successful response. @throws with the API server's message. */
function expectOk({ status, body }: HttpsResponse, action: string): string {
  if (status >= 200 && status < 300) return body;
  throw new Error(`${action}: the API server returned HTTP ${status}: ${parseErrorMessage(body)}`);
}

function parseErrorMessage(body: string): string {
  try {
    return String((JSON.parse(body) as { message?: unknown }).message).slice(0, 300);
  } catch {
    return body.slice(0, 300);
  }
}
