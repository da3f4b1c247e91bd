/**
 * Simulates nodes in one process, without containers or mysqld. Every pod becomes Ready immediately and gets
 * its own address in 127.0.0.0/8. A fake agent serves the real protocol there, using mutual TLS with the
 * certificate from its cluster's Secret. installation.ts passes two arguments: the kubeconfig and the first
 * pod address.
 */
import { createServer as createHttps } from "node:https";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:net";
import { createSecureContext, type SecureContext } from "node:tls";
import type { AccountsReport, DeclaredState } from "../../api/wire/accountsReport";
import type { WantedAccounts, WantedDatabase, WantedUser } from "../../api/wire/users";
import { AGENT_PORT, MYSQL_PORT } from "../../api/wire/agent";
import type { Intent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { SAFETY_LEVEL } from "../../api/wire/safetyFixes";
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { Informer } from "../../kube/informer";
import type { KubeObject } from "../../kube/objects";
import { rfc3339 } from "../../kube/time";
import { kubeOf } from "./start";
import type { KubeletMessage } from "./fakeKubeletMessage";

const [kubeconfig = "", first = "127.64.0.1"] = process.argv.slice(2);
const kube = kubeOf(kubeconfig, "fake-kubelet");
const started = Date.now();

/** The intents that the agents received, by host name, `<pod>.<cluster>-instances.<namespace>.svc`. */
const intents = new Map<string, Intent>();
const contexts = new Map<string, Promise<SecureContext>>();
const tell = (message: KubeletMessage): void => void process.send?.(message);

let requests = 0;
setInterval(() => tell({ what: "requests", count: requests }), 500);

let next = first.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
const address = (): string => {
  if (next % 256 === 255) next += 2;
  const value = next++;
  return [24, 16, 8, 0].map((bits) => (value >>> bits) & 255).join(".");
};

// ---- agents

const server = createHttps(
  {
    requestCert: true,
    rejectUnauthorized: true,
    SNICallback: (host, done) => {
      contextOf(host).then(
        (context) => done(null, context),
        (error: Error) => done(error),
      );
    },
  },
  (request, response) => {
    answer(request, response).catch((error: unknown) => response.writeHead(500).end(String(error)));
  },
);
// These timeouts match the real agent's.
server.keepAliveTimeout = 90_000;
server.headersTimeout = 95_000;

/** shop-0-0.shop-instances.retail.svc → shop-0, shop, retail. */
function partsOf(host: string): { instance: string; cluster: string; namespace: string } {
  const [pod = "", service = "", namespace = ""] = host.split(".");
  return { instance: pod.replace(/-0$/, ""), cluster: service.replace(/-instances$/, ""), namespace };
}

function contextOf(host: string): Promise<SecureContext> {
  const { cluster, namespace } = partsOf(host);
  const key = `${namespace}/${cluster}`;
  const known = contexts.get(key) ?? readContext(namespace, cluster);
  contexts.set(key, known);
  known.catch(() => contexts.delete(key));
  return known;
}

async function readContext(namespace: string, cluster: string): Promise<SecureContext> {
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: names.agentSecret(cluster) };
  const secret = await kube.get<KubeObject & { data: Record<string, string> }>(ref);
  const text = (name: string): string => Buffer.from(secret?.data[name] ?? "", "base64").toString();
  return createSecureContext({ cert: text("tls.crt"), key: text("tls.key"), ca: text("ca.crt") });
}

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const host = (request.socket as unknown as { servername: string }).servername;
  requests += 1;
  const say = (body: object): void => void response.end(JSON.stringify(body));
  if (request.method === "GET" && request.url === "/v1/status") return say(statusOf(host));
  if (request.method === "PUT" && request.url === "/v1/intent") {
    const intent = JSON.parse(await bodyOf(request)) as Intent;
    intents.set(host, intent);
    await publish(host, request.socket.localAddress ?? "");
    const { cluster, namespace } = partsOf(host);
    tell({ what: "intent", at: Date.now(), key: `${namespace}/${cluster}`, generation: intent.generation });
    return say({ generation: intent.generation });
  }
  if (request.url === "/v1/accounts") {
    if (request.method === "PUT") accounts.set(host, JSON.parse(await bodyOf(request)) as WantedAccounts);
    return say(reportOf(accounts.get(host)));
  }
  response.writeHead(404).end("{}");
}

/** The accounts sent to each primary. They are reported as applied immediately. */
const accounts = new Map<string, WantedAccounts>();

function reportOf(wanted: WantedAccounts | undefined): AccountsReport {
  const { revision, users = [], databases = [] } = wanted ?? {};
  const state = ({ owner, present }: WantedUser | WantedDatabase): DeclaredState => ({
    owner,
    state: present ? "applied" : "absent",
  });
  return { revision, isComplete: true, users: users.map(state), databases: databases.map(state) };
}

/** Derives a second pod address, because the API server rejects 127.0.0.0/8 in an EndpointSlice. */
const secondOf = (ip: string): string => {
  const [a = 0, b = 0, c = 0, d = 0] = ip.split(".").map(Number);
  return `fd00::${(a * 256 + b).toString(16)}:${(c * 256 + d).toString(16)}`;
};

/** The published address of each cluster's primary, by the host name of its first instance. */
const published = new Map<string, string>();

/** Points the primary Service at the first instance, which is always the primary. */
async function publish(host: string, ip: string): Promise<void> {
  const { instance, cluster, namespace } = partsOf(host);
  if (instance !== names.instance(cluster, 0) || published.get(host) === ip) return;
  published.set(host, ip);
  const name = names.primarySlice(cluster);
  const labels = { "kubernetes.io/service-name": name, [LABEL.cluster]: cluster };
  const slice = {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { name, namespace, labels, annotations: { [ANNOTATION.term]: "1" } },
    addressType: "IPv6",
    ports: [{ name: "mysql", port: MYSQL_PORT, protocol: "TCP" }],
    endpoints: [
      { addresses: [secondOf(ip)], targetRef: { kind: "Pod", name: names.pod(instance), namespace } },
    ],
  };
  await kube.apply(slice);
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}

/** Reports the first instance as the primary, and all members except learners as voters. */
function statusOf(host: string): MemberStatus {
  const { instance, cluster } = partsOf(host);
  const intent = intents.get(host);
  const voters = (intent?.members ?? [])
    .filter(({ role }) => role !== "learner")
    .map(({ name }) => `${name}.1`);
  const isPrimary = intent !== undefined && instance === names.instance(cluster, 0);
  const needed = Math.floor(voters.length / 2) + 1;
  return {
    name: instance,
    memberId: `${instance}.1`,
    agentVersion: "0.1.0",
    generation: intent?.generation ?? 0,
    ...(intent && { epoch: intent.epoch, clusterId: intent.clusterId }),
    role: intent === undefined ? "unknown" : isPrimary ? "primary" : "replica",
    term: intent === undefined ? 0 : 1,
    leader: `${names.instance(cluster, 0)}.1`,
    configuration: { term: 1, version: 1, voters, witnesses: [], k: 1 },
    ready: intent !== undefined,
    phase: "following",
    mysqld: "running",
    mysqlVersion: "9.7.1",
    errant: "",
    safetyLevel: SAFETY_LEVEL,
    executed: `3e11fa47-71ca-11e1-9e33-c80aa9429562:1-${1 + Math.floor((Date.now() - started) / 1_000)}`,
    ...(isPrimary ? { quorum: { voters: voters.length, needed, alive: voters.length } } : { lagMs: 3 }),
  };
}

function listen(ip: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const door = createServer((socket) => void server.emit("connection", socket));
    door.on("error", reject);
    door.listen(AGENT_PORT, ip, resolve);
  });
}

// ---- kubelet

interface Pod extends KubeObject {
  readonly status?: { readonly podIP?: string };
}

const busy = new Set<string>();

async function run({ metadata, status, ...rest }: Pod): Promise<void> {
  const uid = metadata.uid ?? "";
  const ref = { ...rest, name: metadata.name, namespace: metadata.namespace };
  if (metadata.deletionTimestamp !== undefined) return kube.delete(ref, uid);
  if (status?.podIP !== undefined || busy.has(uid)) return;
  busy.add(uid);
  const ip = address();
  await listen(ip);
  const now = rfc3339(new Date());
  const conditions = ["PodScheduled", "Initialized", "ContainersReady", "Ready"].map((type) => ({
    type,
    status: "True",
    lastTransitionTime: now,
  }));
  const podIPs = [{ ip }, { ip: secondOf(ip) }];
  await kube.patchStatus(ref, { phase: "Running", podIP: ip, podIPs, startTime: now, conditions });
  tell({ what: "pod", at: Date.now(), key: `${metadata.namespace}/${metadata.labels?.[LABEL.cluster]}` });
}

/** Pods start a few at a time, because real nodes do not start thousands per second either. */
const waiting: Pod[] = [];
let running = 0;
function work(): void {
  while (running < 8) {
    const pod = waiting.shift();
    if (!pod) return;
    running += 1;
    run(pod)
      .catch((error: unknown) => console.error(pod.metadata.name, error))
      .finally(() => {
        running -= 1;
        work();
      });
  }
}

const pods = new Informer(
  kube,
  { apiVersion: "v1", kind: "Pod", labelled: [LABEL.cluster] },
  {
    changed: (pod) => {
      waiting.push(pod);
      work();
    },
    failed: (_query, error) => console.error("pods:", error),
  },
);
pods.start();
process.on("disconnect", () => process.exit(0));
