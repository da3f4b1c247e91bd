/**
 * Simulates nodes in one process, without containers or mysqld. Every pod becomes Ready immediately and gets
 * its own address in 127.0.0.0/8. A fake agent serves the real protocol there, using mutual TLS with the
 * certificate from its cluster's Secret. installation.ts passes two arguments: the kubeconfig and the first
 * pod address.
 */
import { createServer as createHttps } from "node:https";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:net";
import { json } from "node:stream/consumers";
import { createSecureContext, type SecureContext } from "node:tls";
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import type { DesiredAccounts, DesiredDatabase, DesiredUser } from "../../../api/wire/users";
import { AGENT_PORT, MYSQL_PORT } from "../../../api/wire/agent";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { AGENT_SAFETY_LEVEL } from "../../../api/wire/safetyFixes";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { KubeInformer } from "../../../lib/kube/informer";
import type { KubeObject } from "../../../lib/kube/objects";
import { formatRfc3339 } from "../../../lib/kube/time";
import { createKubeClientFromFile } from "./start";
import type { FakeKubeletMessage } from "./fakeKubeletMessage";

const [kubeconfig = "", first = "127.64.0.1"] = process.argv.slice(2);
const kube = createKubeClientFromFile(kubeconfig, "fake-kubelet");
const started = Date.now();

/** The intents that the agents received, by host name, `<pod>.<cluster>-instances.<namespace>.svc`. */
const intents = new Map<string, ClusterIntent>();
const contexts = new Map<string, Promise<SecureContext>>();
const notifyParent = (message: FakeKubeletMessage): void => void process.send?.(message);

let requests = 0;
setInterval(() => notifyParent({ type: "requests", count: requests }), 500);

let nextAddress = first.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
const allocateAddress = (): string => {
  if (nextAddress % 256 === 255) nextAddress += 2;
  const value = nextAddress++;
  return [24, 16, 8, 0].map((bits) => (value >>> bits) & 255).join(".");
};

// ---- agents

const server = createHttps(
  {
    requestCert: true,
    rejectUnauthorized: true,
    SNICallback: (host, done) => {
      getTlsContext(host).then(
        (context) => done(null, context),
        (error: Error) => done(error),
      );
    },
  },
  (request, response) => {
    handleAgentRequest(request, response).catch((error: unknown) =>
      response.writeHead(500).end(String(error)),
    );
  },
);
// These timeouts match the real agent's.
server.keepAliveTimeout = 90_000;
server.headersTimeout = 95_000;

/** shop-0-0.shop-instances.retail.svc → shop-0, shop, retail. */
function parseHostName(host: string): { instance: string; cluster: string; namespace: string } {
  const [pod = "", service = "", namespace = ""] = host.split(".");
  return { instance: pod.replace(/-0$/, ""), cluster: service.replace(/-instances$/, ""), namespace };
}

function getTlsContext(host: string): Promise<SecureContext> {
  const { cluster, namespace } = parseHostName(host);
  const key = `${namespace}/${cluster}`;
  const known = contexts.get(key) ?? readTlsContext(namespace, cluster);
  contexts.set(key, known);
  known.catch(() => contexts.delete(key));
  return known;
}

async function readTlsContext(namespace: string, cluster: string): Promise<SecureContext> {
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: resourceNames.agentSecret(cluster) };
  const secret = await kube.get<KubeObject & { data: Record<string, string> }>(ref);
  const text = (name: string): string => Buffer.from(secret?.data[name] ?? "", "base64").toString();
  return createSecureContext({ cert: text("tls.crt"), key: text("tls.key"), ca: text("ca.crt") });
}

async function handleAgentRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const host = (request.socket as unknown as { servername: string }).servername;
  requests += 1;
  const respond = (body: object): void => void response.end(JSON.stringify(body));
  if (request.method === "GET" && request.url === "/v1/status") return respond(buildMemberStatus(host));
  if (request.method === "PUT" && request.url === "/v1/intent") {
    const intent = (await json(request)) as ClusterIntent;
    intents.set(host, intent);
    await publishPrimary(host, request.socket.localAddress ?? "");
    const { cluster, namespace } = parseHostName(host);
    notifyParent({
      type: "intent",
      atMs: Date.now(),
      key: `${namespace}/${cluster}`,
      generation: intent.generation,
    });
    return respond({ generation: intent.generation });
  }
  if (request.url === "/v1/accounts") {
    if (request.method === "PUT") accounts.set(host, (await json(request)) as DesiredAccounts);
    return respond(buildAccountsReport(accounts.get(host)));
  }
  response.writeHead(404).end("{}");
}

/** The accounts sent to each primary. They are reported as applied immediately. */
const accounts = new Map<string, DesiredAccounts>();

function buildAccountsReport(wanted: DesiredAccounts | undefined): AccountsReport {
  const { revision, users = [], usersWithoutPassword = [], databases = [] } = wanted ?? {};
  const state = ({ owner, present }: DesiredUser | DesiredDatabase): DeclaredObjectState => ({
    owner,
    state: present ? "applied" : "absent",
  });
  return {
    revision,
    isComplete: true,
    users: [...users, ...usersWithoutPassword].map(state),
    databases: databases.map(state),
  };
}

/** Derives a second pod address, because the API server rejects 127.0.0.0/8 in an EndpointSlice. */
const deriveIpv6Address = (ip: string): string => {
  const [a = 0, b = 0, c = 0, d = 0] = ip.split(".").map(Number);
  return `fd00::${(a * 256 + b).toString(16)}:${(c * 256 + d).toString(16)}`;
};

/** The published address of each cluster's primary, by the host name of its first instance. */
const published = new Map<string, string>();

/** Points the primary Service at the first instance, which is always the primary. */
async function publishPrimary(host: string, ip: string): Promise<void> {
  const { instance, cluster, namespace } = parseHostName(host);
  if (instance !== resourceNames.instance(cluster, 0) || published.get(host) === ip) return;
  published.set(host, ip);
  const name = resourceNames.primarySlice(cluster);
  const labels = { "kubernetes.io/service-name": name, [LABEL.cluster]: cluster };
  const slice = {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { name, namespace, labels, annotations: { [ANNOTATION.term]: "1" } },
    addressType: "IPv6",
    ports: [{ name: "mysql", port: MYSQL_PORT, protocol: "TCP" }],
    endpoints: [
      {
        addresses: [deriveIpv6Address(ip)],
        targetRef: { kind: "Pod", name: resourceNames.pod(instance), namespace },
      },
    ],
  };
  await kube.apply(slice);
}

/** Reports the first instance as the primary, and all members except learners as voters. */
function buildMemberStatus(host: string): MemberStatus {
  const { instance, cluster } = parseHostName(host);
  const intent = intents.get(host);
  const voters = (intent?.members ?? [])
    .filter(({ role }) => role !== "learner")
    .map(({ name }) => `${name}.1`);
  const isPrimary = intent !== undefined && instance === resourceNames.instance(cluster, 0);
  const needed = Math.floor(voters.length / 2) + 1;
  return {
    name: instance,
    memberId: `${instance}.1`,
    agentVersion: "0.1.0",
    generation: intent?.generation ?? 0,
    ...(intent && { epoch: intent.epoch, clusterId: intent.clusterId }),
    role: intent === undefined ? "unknown" : isPrimary ? "primary" : "replica",
    term: intent === undefined ? 0 : 1,
    leader: `${resourceNames.instance(cluster, 0)}.1`,
    configuration: { term: 1, version: 1, voters, witnesses: [], k: 1 },
    ready: intent !== undefined,
    phase: "following",
    mysqld: "running",
    mysqlVersion: "9.7.1",
    errant: "",
    safetyLevel: AGENT_SAFETY_LEVEL,
    executed: `3e11fa47-71ca-11e1-9e33-c80aa9429562:1-${1 + Math.floor((Date.now() - started) / 1_000)}`,
    ...(isPrimary ? { quorum: { voters: voters.length, needed, alive: voters.length } } : { lagMs: 3 }),
  };
}

function listen(ip: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const listener = createServer((socket) => void server.emit("connection", socket));
    listener.on("error", reject);
    listener.listen(AGENT_PORT, ip, resolve);
  });
}

// ---- kubelet

interface Pod extends KubeObject {
  readonly status?: { readonly podIP?: string };
}

const busy = new Set<string>();

async function syncPod({ metadata, status, ...rest }: Pod): Promise<void> {
  const uid = metadata.uid ?? "";
  const ref = { ...rest, name: metadata.name, namespace: metadata.namespace };
  if (metadata.deletionTimestamp !== undefined) return kube.delete(ref, uid);
  if (status?.podIP !== undefined || busy.has(uid)) return;
  busy.add(uid);
  const ip = allocateAddress();
  await listen(ip);
  const now = formatRfc3339(new Date());
  const conditions = ["PodScheduled", "Initialized", "ContainersReady", "Ready"].map((type) => ({
    type,
    status: "True",
    lastTransitionTime: now,
  }));
  const podIPs = [{ ip }, { ip: deriveIpv6Address(ip) }];
  await kube.patchStatus(ref, { phase: "Running", podIP: ip, podIPs, startTime: now, conditions });
  notifyParent({
    type: "pod",
    atMs: Date.now(),
    key: `${metadata.namespace}/${metadata.labels?.[LABEL.cluster]}`,
  });
}

/** Pods start a few at a time, because real nodes do not start thousands per second either. */
const waiting: Pod[] = [];
let running = 0;
function processQueue(): void {
  while (running < 8) {
    const pod = waiting.shift();
    if (!pod) return;
    running += 1;
    syncPod(pod)
      .catch((error: unknown) => console.error(pod.metadata.name, error))
      .finally(() => {
        running -= 1;
        processQueue();
      });
  }
}

const pods = new KubeInformer(
  kube,
  { apiVersion: "v1", kind: "Pod", requiredLabels: [LABEL.cluster] },
  {
    onChange: (pod) => {
      waiting.push(pod);
      processQueue();
    },
    onError: (_query, error) => console.error("pods:", error),
  },
);
pods.start();
process.on("disconnect", () => process.exit(0));
