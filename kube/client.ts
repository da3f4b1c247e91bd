/**
 * The Kubernetes API client through which the controller does all its reads and writes.
 *
 * kubernetes-fluent-client is not used, because it has a fixed field manager, no timeouts and no optimistic
 * locking (pepr.md, Client). Credentials come from @kubernetes/client-node, and requests are plain HTTPS over
 * persistent connections, each with a timeout.
 */
import { createHash } from "node:crypto";
import https from "node:https";
import { KubeConfig } from "@kubernetes/client-node";
import { MANAGER } from "../api/kinds/labels";
import { apart, urlOf, useProxy } from "./connection";
import { exchange, TooLong, type Answer } from "./exchange";
import { readAll, readFitting, TooMuch, type ReadPart } from "./lists";
import { describeRef, refOf, type KubeObject, type Ref } from "./objects";
import {
  KubeError,
  type ContainerSize,
  type Kube,
  type Page,
  type Query,
  type Watchable,
  type WatchListener,
} from "./port";
import { follow, readText, type TextListener } from "./stream";
import { errorText } from "../api/kinds/errorText";

const CLUSTER_SCOPED = new Set([
  "Namespace",
  "CustomResourceDefinition",
  "ClusterRole",
  "ClusterRoleBinding",
  "MutatingWebhookConfiguration",
  "ValidatingWebhookConfiguration",
  "PriorityClass",
  "StorageClass",
  "Node",
]);

/** Pluralises a kind by Kubernetes' default rule, which every kind used here follows. */
function plural(kind: string): string {
  const lower = kind.toLowerCase();
  if (lower.endsWith("s")) return `${lower}es`;
  return lower.endsWith("y") ? `${lower.slice(0, -1)}ies` : `${lower}s`;
}

/**
 * Returns the API path of a collection or an object. Names may come from users' resources.
 *
 * @throws KubeError if a name would escape its path segment, as `../../other/secrets/key` would.
 */
export function pathOf({ apiVersion, kind, namespace, name }: Omit<Ref, "name"> & { name?: string }): string {
  const root = apiVersion.includes("/") ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  const segment = (text: string): string => `/${segmentOf(text, kind)}`;
  const scope = namespace === undefined || CLUSTER_SCOPED.has(kind) ? "" : `/namespaces${segment(namespace)}`;
  return `${root}${scope}/${plural(kind)}${name === undefined ? "" : segment(name)}`;
}

/** Applies Kubernetes' rule for names in paths, and also rejects `?` and `#`, which would end the path. */
function segmentOf(name: string, kind: string): string {
  if (name !== "" && name !== "." && name !== ".." && !/[/%?#\\\s]/.test(name))
    return encodeURIComponent(name);
  const message = `${JSON.stringify(name)} is not a valid Kubernetes object name`;
  throw new KubeError(UNPROCESSABLE, `look up ${kind}`, message);
}

interface Call {
  readonly method: "GET" | "POST" | "PATCH" | "DELETE";
  readonly path: string;
  readonly what: string;
  readonly contentType?: string;
  readonly accept?: string;
  /** The maximum response size. */
  readonly mostBytes?: number;
  readonly timeoutMs?: number;
  readonly body?: object;
}

const MERGE = "application/merge-patch+json";
const BY_NAME = "application/strategic-merge-patch+json";
const APPLY = "application/apply-patch+yaml"; // JSON is YAML

const metadataOf = (kind: string): string => `application/json;as=${kind};g=meta.k8s.io;v=v1`;
const TOO_LARGE = 413;
const UNPROCESSABLE = 422;

/**
 * When an overloaded server sends Retry-After, all requests pause, and the rejected one is retried up to this
 * many times.
 */
const RETRIES = 3;
const RETRY_AFTER_MAX_MS = 30_000;
/**
 * A watch that is idle for this long may be dead, so it is reopened at its last resourceVersion. Usually it
 * is not dead: bookmarks depend on etcd's progress notifications, which come every ten minutes on some
 * clusters and are not guaranteed.
 */
const WATCH_SILENCE_MS = 90_000;

/** Options for interactive clients such as the kubectl plugin. */
export interface Manners {
  /** The timeout of each request. 0 disables it. */
  readonly timeoutMs?: number;
  /** Called with each admission warning for an accepted change. */
  readonly warned?: (text: string) => void;
  /** Called with the method and path of each request. */
  readonly onRequest?: (request: string) => void;
  /** Called for each response, except those of watches and log streams. */
  readonly onResponse?: (request: string, status: number, elapsedMs: number) => void;
}

export class HttpKube implements Kube, Watchable {
  private agents = new Map<string, https.Agent>();
  /** Unix time in milliseconds. */
  private pausedUntilMs = 0;

  /** @param config the credentials, which in a pod are those of its service account */
  constructor(
    private readonly config: KubeConfig,
    private readonly fieldManager: string = MANAGER,
    private readonly manners: Manners = {},
  ) {}

  /** Loads KUBECONFIG, falling back to ~/.kube/config and then to the pod's service account. */
  static fromEnvironment(fieldManager?: string): HttpKube {
    const config = new KubeConfig();
    config.loadFromDefault();
    useProxy(config, process.env);
    return new HttpKube(config, fieldManager);
  }

  async apply<T extends KubeObject>(object: T): Promise<T> {
    const ref = refOf(object);
    const path = `${pathOf(ref)}?fieldManager=${this.fieldManager}&force=true&fieldValidation=Strict`;
    const call = { method: "PATCH", path, contentType: APPLY, body: object } as const;
    return (await this.send({ ...call, what: `apply ${describeRef(ref)}` })) as T;
  }

  async create(object: KubeObject): Promise<KubeObject | false> {
    const ref = refOf(object);
    const path = `${pathOf({ ...ref, name: undefined })}?fieldManager=${this.fieldManager}&fieldValidation=Strict`;
    const call: Call = { method: "POST", path, body: object, what: `create ${describeRef(ref)}` };
    return ((await absentOn(409, this.send(call))) as KubeObject | undefined) ?? false;
  }

  /** @returns what `create` would store, after all webhooks; nothing is stored. */
  async tryOut<T extends KubeObject>(object: T): Promise<T> {
    const ref = refOf(object);
    const path = `${pathOf({ ...ref, name: undefined })}?fieldManager=${this.fieldManager}&dryRun=All`;
    return (await this.send({
      method: "POST",
      path,
      body: object,
      what: `dry-run create ${describeRef(ref)}`,
    })) as T;
  }

  /** @param mostBytes the maximum size of the object */
  async get<T extends KubeObject>(ref: Ref, mostBytes?: number): Promise<T | undefined> {
    const call: Call = { method: "GET", path: pathOf(ref), what: `get ${describeRef(ref)}`, mostBytes };
    return (await absentOn(404, this.send(call))) as T | undefined;
  }

  async list<T extends KubeObject>(query: Query): Promise<T[]> {
    try {
      return (await readAll((part) => this.page(query, part), query, isStatus(410))) as T[];
    } catch (error) {
      if (!(error instanceof TooMuch)) throw error;
      throw new KubeError(TOO_LARGE, `list ${query.kind}`, error.message, { cause: error });
    }
  }

  async patch<T extends KubeObject>(ref: Ref, change: object): Promise<T> {
    return this.patchBy(ref, change, "");
  }

  /** @returns what `patch` would store, after all webhooks; nothing is stored. */
  async tryPatch<T extends KubeObject>(ref: Ref, change: object): Promise<T> {
    return this.patchBy(ref, change, "&dryRun=All");
  }

  private async patchBy<T extends KubeObject>(ref: Ref, change: object, how: string): Promise<T> {
    const path = `${pathOf(ref)}?fieldManager=${this.fieldManager}${how}`;
    const call = { method: "PATCH", path, contentType: MERGE, body: change } as const;
    return (await this.send({ ...call, what: `patch ${describeRef(ref)}` })) as T;
  }

  async resize(pod: Ref, container: ContainerSize): Promise<void> {
    const path = `${pathOf(pod)}/resize?fieldManager=${this.fieldManager}`;
    // A strategic merge patch matches containers by name, whereas a JSON merge patch would replace the list.
    const call = { method: "PATCH", path, contentType: BY_NAME } as const;
    await this.send({
      ...call,
      body: { spec: { containers: [container] } },
      what: `resize ${describeRef(pod)}`,
    });
  }

  async patchStatus(ref: Ref, status: object, read?: string): Promise<KubeObject> {
    const path = `${pathOf(ref)}/status?fieldManager=${this.fieldManager}`;
    const body = { ...(read !== undefined && { metadata: { resourceVersion: read } }), status };
    const call = { method: "PATCH", path, contentType: MERGE, body } as const;
    return (await this.send({ ...call, what: `patch status of ${describeRef(ref)}` })) as KubeObject;
  }

  async delete(ref: Ref, uid?: string, graceSeconds?: number): Promise<void> {
    const grace = graceSeconds === undefined ? {} : { gracePeriodSeconds: graceSeconds };
    return this.remove(ref, uid, { propagationPolicy: "Background", ...grace });
  }

  /** Checks that the deletion would be authorised and admitted, without deleting anything. */
  async tryDelete(ref: Ref): Promise<void> {
    return this.remove(ref, undefined, { dryRun: ["All"] });
  }

  async release(ref: Ref, uid?: string): Promise<void> {
    return this.remove(ref, uid, { propagationPolicy: "Orphan" });
  }

  private async remove(ref: Ref, uid: string | undefined, how: object): Promise<void> {
    const preconditions = uid === undefined ? {} : { preconditions: { uid } };
    const options = { ...how, ...preconditions };
    const body = { apiVersion: "v1", kind: "DeleteOptions", ...options };
    const call: Call = { method: "DELETE", path: pathOf(ref), body, what: `delete ${describeRef(ref)}` };
    const gone = absentOn(404, this.send(call));
    // 409 means that the UID precondition failed, so the intended object is already gone.
    await (uid === undefined ? gone : absentOn(409, gone));
  }

  page(query: Query, part: Parameters<ReadPart>[0]): Promise<Page> {
    const read: ReadPart = (one) => this.part(query, one);
    return query.mostBytes === undefined ? readFitting(read, part, isStatus(TOO_LARGE)) : read(part);
  }

  private async part(query: Query, { limit, next }: Parameters<ReadPart>[0]): Promise<Page> {
    const more = next === undefined ? "" : `&continue=${encodeURIComponent(next)}`;
    const path = `${pathOf(query)}?${selectorOf(query)}&limit=${limit}${more}`;
    const accept = query.metadataOnly && { accept: metadataOf("PartialObjectMetadataList") };
    const { kind: of, mostBytes } = query;
    const { body } = await this.ask({ method: "GET", path, what: `list ${of}`, mostBytes, ...accept });
    const list = JSON.parse(body) as {
      readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
      readonly items?: readonly KubeObject[];
    };
    const { resourceVersion, continue: rest } = list.metadata;
    const { apiVersion, kind } = query;
    // List items have no apiVersion or kind, or those of PartialObjectMetadata.
    const items = (list.items ?? []).map((item) => ({ ...item, apiVersion, kind }));
    const page = { items, resourceVersion, bytes: body.length };
    return { ...page, ...(rest !== undefined && rest !== "" && { next: rest }) };
  }

  async watch(query: Query, from: string, heard: WatchListener): Promise<void> {
    const what = `watch ${query.kind}`;
    // Between 4 and 8 minutes, so that the watches of one controller do not all end together.
    const seconds = 240 + Math.floor(Math.random() * 240);
    const selector = `${selectorOf(query)}&watch=true&allowWatchBookmarks=true&timeoutSeconds=${seconds}`;
    const path = `${pathOf(query)}?${selector}&resourceVersion=${from}`;
    const accept = query.metadataOnly && { accept: metadataOf("PartialObjectMetadata") };
    const { url, options } = await this.prepare({ method: "GET", path, what, ...accept });
    await alone(options, (own) => follow(url, own, { what, heard, silenceMs: WATCH_SILENCE_MS }));
  }

  /**
   * Streams a pod's log. `query` has the API's parameters, for example { container: "mysql", follow: "true"
   * }.
   */
  async log(pod: Ref, query: Readonly<Record<string, string>>, heard: TextListener): Promise<void> {
    const what = `read the log of ${describeRef(pod)}`;
    const path = `${pathOf(pod)}/log?${new URLSearchParams(query)}`;
    const { url, options } = await this.prepare({ method: "GET", path, what, accept: "*/*" });
    const refused = (status: number, body: string): KubeError =>
      new KubeError(status, what, refusal({ status, body }));
    await alone(options, (own) => readText(url, own, { heard, refused }));
  }

  /** Reads a JSON endpoint that is not a resource, such as /version. */
  read(path: string, timeoutMs?: number): Promise<unknown> {
    return this.send({ method: "GET", path, what: `read ${path}`, timeoutMs });
  }

  /** Reads an endpoint that is not JSON, such as a pod's metrics. */
  async text(path: string, timeoutMs?: number): Promise<string> {
    const call: Call = { method: "GET", path, what: `read ${path}`, accept: "*/*", timeoutMs };
    return (await this.ask(call)).body;
  }

  private async send(call: Call): Promise<unknown> {
    return JSON.parse((await this.ask(call)).body) as unknown;
  }

  private async ask(call: Call): Promise<Answer> {
    for (let tries = 1; ; tries++) {
      await this.leftAlone();
      try {
        return await this.sendOnce(call);
      } catch (error) {
        // A request that is rejected with Retry-After was not executed, so it is safe to resend.
        const waitMs = error instanceof KubeError ? error.retryAfterMs : undefined;
        if (waitMs === undefined || tries > RETRIES) throw error;
        this.pausedUntilMs = Math.max(this.pausedUntilMs, Date.now() + Math.min(waitMs, RETRY_AFTER_MAX_MS));
      }
    }
  }

  private async leftAlone(): Promise<void> {
    for (let waitMs; (waitMs = this.pausedUntilMs - Date.now()) > 0;)
      await new Promise((wake) => setTimeout(wake, waitMs));
  }

  private async sendOnce(call: Call): Promise<Answer> {
    const { url, options, payload } = await this.prepare(call);
    const limits = { mostBytes: call.mostBytes, timeoutMs: call.timeoutMs ?? this.manners.timeoutMs };
    const startMs = Date.now();
    const answer = await exchange(url, payload, options, limits).catch((cause: unknown) => {
      if (cause instanceof TooLong) throw new KubeError(TOO_LARGE, call.what, cause.message, { cause });
      throw new KubeError(0, call.what, `no response: ${errorText(cause)}`, { cause });
    });
    this.manners.onResponse?.(`${call.method} ${call.path}`, answer.status, Date.now() - startMs);
    if (answer.status >= 300) {
      const { retryAfterMs } = answer;
      throw new KubeError(answer.status, call.what, refusal(answer), { retryAfterMs });
    }
    for (const warning of answer.warnings) this.manners.warned?.(warning);
    return answer;
  }

  private async prepare(call: Call): Promise<Prepared> {
    const { server, proxyUrl } = this.config.getCurrentCluster() ?? {};
    if (server === undefined) throw new KubeError(0, call.what, "the kubeconfig has no current cluster");
    this.manners.onRequest?.(`${call.method} ${call.path}`);
    const isPlain = server.startsWith("http:");
    const credentials: https.RequestOptions = {};
    // Like kubectl, send no credentials without TLS.
    if (!isPlain) await this.config.applyToHTTPSOptions(credentials);
    const { ca, cert, key, headers, auth, rejectUnauthorized, servername } = credentials;
    // With a proxy, use the library's agent, which is created for each request.
    const agent =
      (proxyUrl ?? "") === "" && !isPlain
        ? this.agentFor({ ca, cert, key, rejectUnauthorized, servername })
        : (credentials.agent as https.Agent | undefined);
    const payload = call.body === undefined ? undefined : JSON.stringify(call.body);
    const all = { ...headers, accept: call.accept ?? "application/json", ...contentHeaders(call, payload) };
    return {
      url: urlOf(server, call.path),
      payload,
      options: { agent, auth, method: call.method, headers: { "user-agent": this.fieldManager, ...all } },
    };
  }

  /** Keeps one connection pool per set of credentials. */
  private agentFor(options: https.AgentOptions): https.Agent {
    const key = createHash("sha256").update(JSON.stringify(options)).digest("hex");
    const agent = this.agents.get(key) ?? new https.Agent({ ...options, keepAlive: true, maxSockets: 16 });
    this.agents.set(key, agent);
    return agent;
  }
}

interface Prepared {
  readonly url: URL;
  readonly options: https.RequestOptions;
  readonly payload?: string;
}

/** Runs a long request outside the pool, where it would occupy a connection for minutes. */
async function alone(
  options: https.RequestOptions,
  act: (own: https.RequestOptions) => Promise<void>,
): Promise<void> {
  const own = options.agent ? apart(options.agent as https.Agent) : undefined;
  try {
    await act({ ...options, ...(own && { agent: own }) });
  } finally {
    own?.destroy();
  }
}

const isStatus =
  (status: number) =>
  (error: unknown): boolean =>
    error instanceof KubeError && error.status === status;

function selectorOf({ labels = {}, labelled = [], fields = {} }: Query): string {
  const equal = (pairs: Readonly<Record<string, string>>) =>
    Object.entries(pairs).map(([key, value]) => `${key}=${value}`);
  const byFields = equal(fields).join(",");
  const byLabels = `labelSelector=${encodeURIComponent([...equal(labels), ...labelled].join(","))}`;
  return byFields === "" ? byLabels : `${byLabels}&fieldSelector=${encodeURIComponent(byFields)}`;
}

function contentHeaders(call: Call, payload: string | undefined): Record<string, string> {
  if (payload === undefined) return {};
  return {
    "content-type": call.contentType ?? "application/json",
    "content-length": String(Buffer.byteLength(payload)),
  };
}

/** Returns the message of a Status response, which never includes the submitted object. */
function refusal({ status, body }: Pick<Answer, "status" | "body">): string {
  try {
    const { message } = JSON.parse(body) as { message?: string };
    return message ?? `HTTP ${status}`;
  } catch {
    return `HTTP ${status}`;
  }
}

async function absentOn<T>(status: number, answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof KubeError && error.status === status) return undefined;
    throw error;
  }
}
