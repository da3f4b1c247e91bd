/**
 * Tests against a real API server that the webhook certificate is renewed under load, and that stalled
 * watches fail the controller's liveness probe.
 */
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import http from "node:http";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { afterEach, beforeEach, expect, test } from "vitest";
import { LABEL } from "../../api/kinds/labels";
import { joinPemCertificates } from "../../capabilities/core/startup/certificates";
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  WEBHOOK_SERVICE_HOST,
  WEBHOOK_TLS_SECRET,
  WEBHOOK_KINDS,
} from "../../api/kinds/installationNames";
import {
  CERTIFICATE_FIELD_MANAGER,
  WebhookCertificateRenewer,
  createWebhookCertificate,
} from "../../capabilities/core/startup/renewal";
import type { HttpKubeClient } from "../../lib/kube/client";
import { type KubeObject, toObjectRef, type Secret } from "../../lib/kube/objects";
import { decodeSecretValue } from "../../capabilities/core/cluster/secrets/secrets";
import { getPkiFilePaths } from "../../sandbox/pki";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, createKubeClientFromFile, type TestApiServer } from "../kit/apiserver/start";
import { startAdmissionProbe } from "../kit/apiserver/admissionProbe";
import { waitUntil, sleep } from "../kit/waits";

const DAY_MS = 86_400_000;

let api: TestApiServer;
let kube: HttpKubeClient;
let porpoise: OperatorProcesses | undefined;
const cleanups: (() => void)[] = [];

beforeEach(async () => {
  api = await startApiServerWithCrds();
  kube = api.createClient();
});

afterEach(async () => {
  cleanups.splice(0).forEach((end) => end());
  await porpoise?.stop();
  await api?.stop();
});

const storedSecret = () =>
  kube.get<Secret>({
    apiVersion: "v1",
    kind: "Secret",
    namespace: OPERATOR_NAMESPACE,
    name: WEBHOOK_TLS_SECRET,
  });

/** Mounts the Secret as the kubelet does, with atomic updates. Returns the directory. */
function mountSecret(first: { readonly certificate: string; readonly key: string }): string {
  const directory = mkdtempSync(join(tmpdir(), "porpoise-mount-"));
  let version = 0;
  const put = (certificate: string, key: string) => {
    const target = join(directory, `..${++version}`);
    mkdirSync(target);
    writeFileSync(join(target, "tls.crt"), certificate);
    writeFileSync(join(target, "tls.key"), key);
    symlinkSync(target, join(directory, "..next"));
    renameSync(join(directory, "..next"), join(directory, "..data"));
  };
  put(first.certificate, first.key);
  let last = "";
  const timer = setInterval(() => {
    storedSecret().then(
      (secret) => {
        const [certificate, key] = [
          decodeSecretValue(secret, "tls.crt"),
          decodeSecretValue(secret, "tls.key"),
        ];
        if (certificate === "" || certificate === last) return;
        put(certificate, key);
        last = certificate;
      },
      () => undefined,
    );
  }, 500);
  cleanups.push(() => {
    clearInterval(timer);
    rmSync(directory, { recursive: true, force: true });
  });
  return join(directory, "..data");
}

async function storeCertificate(certificate: string, key: string, authority: string): Promise<void> {
  const values = { "tls.crt": certificate, "tls.key": key, "ca.crt": authority };
  const data = Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, Buffer.from(value).toString("base64")]),
  );
  const metadata = { name: WEBHOOK_TLS_SECRET, namespace: OPERATOR_NAMESPACE };
  await kube.apply({
    apiVersion: "v1",
    kind: "Secret",
    metadata,
    type: "kubernetes.io/tls",
    data,
  } as KubeObject);
}

interface Configuration extends KubeObject {
  readonly webhooks: readonly {
    readonly name: string;
    readonly clientConfig: { readonly url: string; readonly caBundle: string };
  }[];
}

const configurations = async () => {
  const apiVersion = "admissionregistration.k8s.io/v1";
  const found = await Promise.all(
    WEBHOOK_KINDS.map((kind) => kube.get<Configuration>({ apiVersion, kind, name: PEPR_MODULE_NAME })),
  );
  return found.flatMap((one) => one ?? []);
};

async function trust(...authorities: string[]): Promise<void> {
  const caBundle = Buffer.from(joinPemCertificates(authorities)).toString("base64");
  const manager = api.createClient(CERTIFICATE_FIELD_MANAGER);
  for (const { apiVersion, kind, webhooks } of await configurations()) {
    const ours = webhooks.map(({ name }) => ({ name, clientConfig: { caBundle } }));
    await manager.apply({
      apiVersion,
      kind,
      metadata: { name: PEPR_MODULE_NAME },
      webhooks: ours,
    } as KubeObject);
  }
}

/** Returns the PEM certificate that the webhook port serves. */
async function readServedCertificate(): Promise<string> {
  const [configuration] = await configurations();
  const { port, hostname: host } = new URL(configuration?.webhooks[0]?.clientConfig.url ?? "");
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port: Number(port), rejectUnauthorized: false }, () => {
      resolve(socket.getPeerX509Certificate()?.toString() ?? "");
      socket.destroy();
    });
    socket.on("error", reject);
  });
}

test("an expiring webhook certificate is renewed without failing any admission request", async () => {
  const files = getPkiFilePaths(api.directory);
  const first = {
    certificate: readFileSync(files.cert("webhooks"), "utf8"),
    key: readFileSync(files.key("webhooks"), "utf8"),
  };
  const mounted = mountSecret(first);
  const env = { SSL_CERT_PATH: join(mounted, "tls.crt"), SSL_KEY_PATH: join(mounted, "tls.key") };
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true, env });
  // Start from a certificate that was issued two months ago.
  const old = await createWebhookCertificate(new Date(Date.now() - 61 * DAY_MS), [
    WEBHOOK_SERVICE_HOST,
    "127.0.0.1",
  ]);
  const harness = readFileSync(files.cert("ca"), "utf8");
  await trust(harness, old.authority);
  await storeCertificate(old.leaf.certificate, old.leaf.key, old.authority);
  await waitUntil(
    "the old certificate to be served",
    async () => (await readServedCertificate()).trim() === old.leaf.certificate.trim(),
    30_000,
  );
  await trust(old.authority);

  const writes = startAdmissionProbe(api.kubeconfig);
  // Run the renewal with the controller's permissions.
  const lines: string[] = [];
  const line = (_details: object, message: string) => void lines.push(message);
  const certificates = new WebhookCertificateRenewer({
    kube: createKubeClientFromFile(porpoise.kubeconfig, CERTIFICATE_FIELD_MANAGER),
    log: { info: line, warn: line, error: line },
    now: () => new Date(),
    sleep,
    onCertificate: () => undefined,
  });
  certificates.start();
  cleanups.push(() => certificates.stop());
  await waitUntil(
    "a new certificate to be served",
    async () => (await readServedCertificate()).trim() !== old.leaf.certificate.trim(),
    90_000,
  );
  const stored = await storedSecret();
  expect((await readServedCertificate()).trim()).toBe(decodeSecretValue(stored, "tls.crt").trim());
  expect(lines).toEqual(["issued a new webhook certificate"]);
  // A day later only the new CA is trusted, so new connections must work without the old CA.
  await trust(decodeSecretValue(stored, "ca.crt"));
  await sleep(3_000);
  const { expectedCount, unexpectedResponses } = await writes.stop();
  expect(unexpectedResponses).toEqual([]);
  expect(expectedCount).toBeGreaterThan(50);
});

/** Starts an API proxy that, after `cut()`, stops responding to watches and their list requests. */
async function startWatchStallingProxy(): Promise<{ readonly url: string; cut(): void }> {
  const files = getPkiFilePaths(api.directory);
  const ca = readFileSync(files.cert("ca"));
  const agent = new https.Agent({ keepAlive: true, ca });
  let isCut = false;
  // Pepr's watches are identified by their user agent, and the informers' lists by their page size of 50.
  const isWatchRequest = ({ headers, url = "" }: http.IncomingMessage): boolean => {
    const { searchParams } = new URL(url, "https://x");
    const isPeprs = headers["user-agent"] === "kubernetes-fluent-client";
    return isPeprs || searchParams.has("watch") || searchParams.get("limit") === "50";
  };
  const proxy = https.createServer(
    { cert: readFileSync(files.cert("apiserver")), key: readFileSync(files.key("apiserver")) },
    (request, response) => {
      const hang = isWatchRequest(request);
      if (hang && isCut) return;
      const upstream = https.request(
        new URL(request.url ?? "/", api.url),
        { agent, method: request.method, headers: request.headers },
        (answer) => {
          response.writeHead(answer.statusCode ?? 502, answer.headers);
          // Do not pipe: a stalled response must stay open without sending data.
          answer.on("data", (chunk: Buffer) => (isCut && hang ? undefined : response.write(chunk)));
          answer.on("end", () => (isCut && hang ? undefined : response.end()));
        },
      );
      upstream.on("error", () => response.destroy());
      response.on("close", () => upstream.destroy());
      request.pipe(upstream);
    },
  );
  await new Promise<void>((up) => proxy.listen(0, "127.0.0.1", up));
  cleanups.push(() => {
    proxy.closeAllConnections();
    proxy.close();
    agent.destroy();
  });
  const { port } = proxy.address() as AddressInfo;
  return { url: `https://127.0.0.1:${port}`, cut: () => void (isCut = true) };
}

function httpGet(url: string): Promise<{ readonly status: number; readonly body: string }> {
  return new Promise((resolve, reject) => {
    http
      .get(url, { agent: false }, (response) => {
        let body = "";
        response.on("data", (chunk: Buffer) => (body += chunk.toString()));
        response.on("end", () => resolve({ status: response.statusCode ?? 0, body }));
      })
      .on("error", reject);
  });
}

/** Changes an object of every watched kind each second, so that every working watch receives events. */
async function generateWatchEvents(): Promise<void> {
  const cluster = {
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLCluster",
    metadata: { name: "shop", namespace: "default" },
    spec: {},
  };
  await kube.apply(cluster);
  // The label names no existing cluster, so that no reconcile deletes these objects as obsolete.
  const labels = { [LABEL.cluster]: "absent", [LABEL.managedBy]: "porpoise" };
  const metadata = { name: "commotion", namespace: "default", labels };
  const containers = [{ name: "x", image: "x" }];
  const workload = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  await kube.apply({
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: { name: "default", namespace: "default" },
  });
  const objects: readonly object[] = [
    { apiVersion: "v1", kind: "Pod", metadata, spec: { containers } },
    { apiVersion: "v1", kind: "Secret", metadata },
    { apiVersion: "v1", kind: "ConfigMap", metadata },
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    { apiVersion: "v1", kind: "Service", metadata, spec: { ports: [{ port: 80 }] } },
    {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata,
      addressType: "IPv4",
      endpoints: [],
    },
    {
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata,
      spec: { selector: { matchLabels: { a: "b" } } },
    },
    { apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", metadata, rules: [] },
    {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "RoleBinding",
      metadata,
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "commotion" },
    },
    { apiVersion: "apps/v1", kind: "StatefulSet", metadata, spec: { ...workload, serviceName: "x" } },
    { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: workload },
    { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata, spec: { podSelector: {} } },
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata,
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    },
  ];
  const about = (kind: string, spec: object = {}) => ({
    apiVersion: "porpoise.dev/v1",
    kind,
    metadata,
    spec: { cluster: "shop", ...spec },
  });
  const ofOurKinds: readonly object[] = [
    about("MySQLOperation", { type: "switchover" }),
    ...["MySQLUser", "MySQLDatabase", "MySQLBackup"].map((kind) => about(kind)),
    about("MySQLBackupSchedule", { schedule: "30 2 * * *", template: {} }),
    about("MySQLReadPool", { pool: "reports" }),
    about("MySQLRestore", { backup: "nightly", confirm: "shop" }),
    { apiVersion: "porpoise.dev/v1", kind: "MySQLBackupStore", metadata, spec: { gcs: { bucket: "mysql" } } },
  ];
  const all = [...objects, ...ofOurKinds];
  const applied = [cluster, ...(await Promise.all(all.map((object) => kube.apply(object as KubeObject))))];
  let count = 0;
  const timer = setInterval(() => {
    count += 1;
    const change = { metadata: { annotations: { "example.com/count": String(count) } } };
    for (const object of applied) kube.patch(toObjectRef(object), change).catch(() => undefined);
  }, 1_000);
  cleanups.push(() => clearInterval(timer));
}

test("stalled watches fail the liveness probe although other API requests succeed", async () => {
  const proxy = await startWatchStallingProxy();
  const env = { PORPOISE_WATCH_LIMIT_SECONDS: "12" };
  porpoise = await startOperatorProcesses(api.kubeconfig, {
    startsController: true,
    serverUrl: proxy.url,
    env,
  });
  const healthz = porpoise.metricsUrl.replace(/metrics$/, "healthz");
  await generateWatchEvents();
  await sleep(20_000);
  expect(await httpGet(healthz)).toEqual({ status: 200, body: "ok\n" });
  proxy.cut();
  const reason = "cache of MySQLCluster has been inactive for";
  await waitUntil("the probe to fail", async () => (await httpGet(healthz)).body.includes(reason));
  const { status, body } = await httpGet(healthz);
  expect(status).toBe(503);
  expect(body).toContain("although the API server is available");
  expect((await httpGet(porpoise.metricsUrl)).body).toMatch(
    /porpoise_watch_silent_seconds\{watch="[^"]+"\} [1-9]\d/,
  );
});
