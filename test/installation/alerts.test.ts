/**
 * Triggers each controller and admission alert through its real cause. Both run as installed, against a real
 * API server behind a proxy that simulates overload, slow third-party webhooks and faulty gateways.
 * test/process/long/causes.test.ts and its neighbours cover the cluster alerts.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import config from "../../package.json";
import { API_VERSION } from "../../api/kinds/names";
import { issue } from "../../capabilities/cluster/certificates";
import type { HttpKube } from "../../kube/client";
import type { KubeObject } from "../../kube/objects";
import { pkiIn } from "../../sandbox/pki";
import { accounts } from "../../scripts/install/accounts";
import { readOptions } from "../../scripts/install/options";
import { installManifests } from "../../scripts/manifests";
import { startModule, type Module } from "../../testkit/apiserver/module";
import { installCrds, kubeOf, startApiServer, type ApiServer } from "../../testkit/apiserver/start";
import { Trial, type Cause } from "../../testkit/monitoring/trial";
import { sleep } from "../../testkit/waits";
import { ChaosProxy } from "../chaos/proxy";
import { generatedSample } from "../samples/peprBuild";

const SETUP_MS = 600_000;
const DAY_MS = 86_400_000;
const NAMESPACES = ["retail", "web"];
/** Some rules use a five-minute range. */
const LOOKS_BACK_MS = 420_000;

let api: ApiServer;
let kube: HttpKube;
let proxy: ChaosProxy;
let porpoise: Module;
let trial: Trial;
/** Alerts with a long range resolve slowly, so the last test checks that they have. */
const clearing: (() => Promise<void>)[] = [];

beforeAll(async () => {
  api = await startApiServer();
  kube = kubeOf(api.kubeconfig);
  await installCrds(api.kubeconfig);
  for (const name of NAMESPACES)
    await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
  proxy = await ChaosProxy.start(api);
  const options = readOptions({});
  const input = { generated: generatedSample(), crds: [], rbac: config.pepr, revision: "", options };
  const env = { PORPOISE_NAMESPACES: NAMESPACES.join(), PORPOISE_WEBHOOK_CERTIFICATE: "external" };
  const parts = { controller: true, webhooks: true, manifests: installManifests(input) };
  porpoise = await startModule(api.kubeconfig, { ...parts, env, server: proxy.url });
  const { metrics, admissionMetrics } = porpoise;
  const at = [metrics, admissionMetrics].map((url) => new URL(url).host);
  trial = await Trial.start(29_211, async () => at);
}, SETUP_MS);

afterAll(async () => {
  await trial?.close();
  await porpoise?.stop();
  proxy?.close();
  await api?.stop();
}, SETUP_MS);

const make = (name: string): Promise<KubeObject> =>
  kube.apply({
    apiVersion: API_VERSION,
    kind: "MySQLCluster",
    spec: {},
    metadata: { name, namespace: "retail" },
  });

/** Installs a user-provided webhook certificate that expires in `days`, as the kubelet would mount it. */
async function serveCertificate(days: number): Promise<void> {
  const { cert, key } = pkiIn(api.directory);
  const authority = { certificate: readFileSync(cert("ca"), "utf8"), key: readFileSync(key("ca"), "utf8") };
  const pair = await issue(authority, {
    commonName: "webhooks",
    dnsNames: ["localhost"],
    ipAddresses: ["127.0.0.1"],
    usages: ["server"],
    notBefore: new Date(Date.now() - DAY_MS),
    notAfter: new Date(Date.now() + days * DAY_MS),
  });
  writeFileSync(key("webhooks"), pair.key);
  writeFileSync(cert("webhooks"), pair.certificate);
}

/** Freezes or resumes the admission process to simulate a hung node. */
function tellAdmission(signal: "SIGSTOP" | "SIGCONT"): void {
  if (porpoise.admission) process.kill(porpoise.admission.pid, signal);
}

const play = async (name: string, cause: Cause): Promise<void> => trial.play(name, cause);
const playAndClearLater = async (name: string, cause: Cause): Promise<void> =>
  void clearing.push(await trial.wakes(name, cause));
const mendProxy = async (): Promise<void> => void (proxy.fault = () => undefined);

test("PorpoiseControllerFails fires when the API server fails every write to Services", () =>
  playAndClearLater("PorpoiseControllerFails", {
    async begins() {
      proxy.fault = ({ ours, method, path }) =>
        ours && method !== "GET" && path.includes("/services") ? { status: 500 } : undefined;
      await make("shop");
    },
    // In production the fault lasts ten minutes before the alert fires, so let more errors accumulate.
    async ends() {
      await sleep(60_000);
      await mendProxy();
      return Date.now();
    },
    limitMs: LOOKS_BACK_MS,
  }));

test("PorpoiseAdmissionFails fires when admission hangs and a change is rejected", () =>
  playAndClearLater("PorpoiseAdmissionFails", {
    async begins() {
      tellAdmission("SIGSTOP");
      await expect(make("refused")).rejects.toThrow("failed calling webhook");
    },
    ends: async () => tellAdmission("SIGCONT"),
    limitMs: LOOKS_BACK_MS,
  }));

test("PorpoiseChangesWait fires when every write is delayed by ten seconds", () =>
  play("PorpoiseChangesWait", {
    async begins() {
      proxy.fault = ({ ours, method }) => (ours && method !== "GET" ? { delayMs: 10_000 } : undefined);
      await make("other");
    },
    ends: mendProxy,
    limitMs: LOOKS_BACK_MS,
  }));

test("PorpoiseNamespaceRefused fires when a namespace's RoleBinding is deleted", () =>
  play("PorpoiseNamespaceRefused", {
    begins: () =>
      kube.delete({
        apiVersion: "rbac.authorization.k8s.io/v1",
        kind: "RoleBinding",
        namespace: "web",
        name: "pepr-porpoise-watcher",
      }),
    async ends() {
      for (const object of accounts(config.pepr, NAMESPACES)) await kube.apply(object);
    },
  }));

test("PorpoiseWebhookCertificateEnds fires when the certificate is not renewed", () =>
  play("PorpoiseWebhookCertificateEnds", {
    begins: () => serveCertificate(15),
    ends: () => serveCertificate(90),
  }));

test("PorpoiseControllerDeaf fires when a gateway drops every watch", () =>
  play("PorpoiseControllerDeaf", {
    async begins() {
      proxy.fault = ({ watch }) => (watch ? { cut: true } : undefined);
      proxy.dropWatches();
    },
    ends: mendProxy,
    limitMs: LOOKS_BACK_MS,
  }));

test("alerts with a five-minute range also resolve", async () => {
  for (const clears of clearing) await clears();
});
