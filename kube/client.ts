/**
 * The API server, in our words. The narrow rim through which the controller reads and writes Kubernetes.
 *
 * Not kubernetes-fluent-client: its field manager is fixed, it has no time limit and no optimistic lock
 * (pepr.md, Client). Credentials come from @kubernetes/client-node; the requests are plain HTTPS over kept
 * connections, each with a time limit.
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

/** Plural of a kind in URLs, by Kubernetes' own rule; every kind we touch follows it. */
function plural(kind: string): string {
  const lower = kind.toLowerCase();
  if (lower.endsWith("s")) return `${lower}es`;
  return lower.endsWith("y") ? `${lower.slice(0, -1)}ies` : `${lower}s`;
}

/**
 * Path of a kind's collection, or of one object in it. Names come from people's objects, too.
 *
 * @throws KubeError when a name would lead elsewhere: `../../other/secrets/key` is another namespace's
 * Secret.
 */
export function pathOf({ apiVersion, kind, namespace, name }: Omit<Ref, "name"> & { name?: string }): string {
  const root = apiVersion.includes("/") ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  const segment = (text: string): string => `/${segmentOf(text, kind)}`;
  const scope = namespace === undefined || CLUSTER_SCOPED.has(kind) ? "" : `/namespaces${segment(namespace)}`;
  return `${root}${scope}/${plural(kind)}${name === undefined ? "" : segment(name)}`;
}

/** What Kubernetes takes as a name in a path, by its own rule; besides, `?` and `#` would end the path. */
function segmentOf(name: string, kind: string): string {
  if (name !== "" && name !== "." && name !== ".." && !/[/%?#\\\s]/.test(name))
    return encodeURIComponent(name);
  const message = `no object can have this name; got ${JSON.stringify(name)}`;
  throw new KubeError(UNPROCESSABLE, `path of ${kind}`, message);
}

interface Call {
  readonly method: "GET" | "POST" | "PATCH" | "DELETE";
  readonly path: string;
  readonly what: string;
  readonly contentType?: string;
  readonly accept?: string;
  /** Of the answer. */
  readonly mostBytes?: number;
  readonly timeoutMs?: number;
  readonly body?: object;
}

const MERGE = "application/merge-patch+json";
const BY_NAME = "application/strategic-merge-patch+json";
const APPLY = "application/apply-patch+yaml"; // JSON is YAML

const metadataOf = (kind: string): string => `application/json;as=${kind};g=meta.k8s.io;v=v1`;
/** HTTP's own status for it. */
const TOO_LARGE = 413;
const UNPROCESSABLE = 422;

/**
 * An overloaded server asks to be left alone: every call waits, and the refused one is sent again so often.
 */
const RETRIES = 3;
const RETRY_AFTER_MAX_MS = 30_000;
/**
 * A watch that says nothing for so long is opened anew where it was: it may be dead. Mostly it is not:
 * bookmarks come as etcd tells its progress, on some clusters every ten minutes, and nobody promises any.
 */
const WATCH_SILENCE_MS = 90_000;

/** Where a person asks, and no controller. */
export interface Manners {
  /** For each call; 0 = no limit. */
  readonly timeoutMs?: number;
  /** Hears what admission says to a change that it lets pass. */
  readonly warned?: (text: string) => void;
  /** Called with the method and path of each request. */
  readonly onRequest?: (request: string) => void;
  /** Called for each response, except those of watches and log streams. */
  readonly onResponse?: (request: string, status: number, elapsedMs: number) => void;
}

export class HttpKube implements Kube, Watchable {
  private agents = new Map<string, https.Agent>();
  /** ms since 1970. */
  private pausedUntilMs = 0;

  /** @param config credentials; in a pod, its service account's. */
  constructor(
    private readonly config: KubeConfig,
    private readonly fieldManager: string = MANAGER,
    private readonly manners: Manners = {},
  ) {}

  /** From KUBECONFIG, else ~/.kube/config, else the pod's service account. */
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
    return (await this.send({ method: "POST", path, body: object, what: `try ${describeRef(ref)}` })) as T;
  }

  /** @param mostBytes a larger object fails */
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
    // By their names: a merge patch would replace the whole list of containers.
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
    // 409: the precondition does not hold, the object that was meant is gone.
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
    // Items of a list carry neither apiVersion nor kind; where they do, it is that of their metadata.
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

  /** Lines of a pod's log; `query` is Kubernetes' own, as { container: "mysql", follow: "true" }. */
  async log(pod: Ref, query: Readonly<Record<string, string>>, heard: TextListener): Promise<void> {
    const what = `read the log of ${describeRef(pod)}`;
    const path = `${pathOf(pod)}/log?${new URLSearchParams(query)}`;
    const { url, options } = await this.prepare({ method: "GET", path, what, accept: "*/*" });
    const refused = (status: number, body: string): KubeError =>
      new KubeError(status, what, refusal({ status, body }));
    await alone(options, (own) => readText(url, own, { heard, refused }));
  }

  /** What is no object of a kind, as /version. */
  read(path: string, timeoutMs?: number): Promise<unknown> {
    return this.send({ method: "GET", path, what: `read ${path}`, timeoutMs });
  }

  /** What is no JSON, as the metrics of a pod. */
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
        // A call that is refused so was not carried out: it may be sent again whatever it is.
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
      throw new KubeError(0, call.what, `no answer: ${errorText(cause)}`, { cause });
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
    if (server === undefined) throw new KubeError(0, call.what, "no cluster in the Kubernetes configuration");
    this.manners.onRequest?.(`${call.method} ${call.path}`);
    const isPlain = server.startsWith("http:");
    const credentials: https.RequestOptions = {};
    // As kubectl does: without TLS nobody is shown who asks.
    if (!isPlain) await this.config.applyToHTTPSOptions(credentials);
    const { ca, cert, key, headers, auth, rejectUnauthorized, servername } = credentials;
    // The library's own agent finds the way through a proxy; it is new for each call.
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

  /** One kept pool of connections for each set of credentials. */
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

/** With a connection that is not from the pool: it would hold a place there for minutes. */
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

/** The server's own sentence; a Status never repeats the object that was sent. */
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
