/**
 * Triggers each controller and admission alert through its real cause. Both run as installed, against a real
 * API server behind a proxy that simulates overload, slow third-party webhooks and faulty gateways.
 * test/process/long/monitoring/operatorAlerts.test.ts and its neighbours cover the cluster alerts.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import config from "../../package.json";
import { API_VERSION } from "../../api/kinds/names";
import { issueCertificate } from "../../capabilities/core/cluster/secrets/certificates";
import type { HttpKubeClient } from "../../lib/kube/client";
import type { KubeObject } from "../../lib/kube/objects";
import { getPkiFilePaths } from "../../sandbox/pki";
import { buildOperatorRbac } from "../../cli/install/serviceAccounts";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, type TestApiServer } from "../kit/apiserver/start";
import { AlertTestHarness, type AlertTrigger } from "../kit/monitoring/alertHarness";
import { sleep } from "../kit/waits";
import { ChaosProxy } from "../chaos/chaosProxy";
import { buildSampleManifests } from "./support";

const SETUP_MS = 600_000;
const DAY_MS = 86_400_000;
const NAMESPACES = ["retail", "web"];
/** Some rules use a five-minute range. */
const RANGE_RULE_TIMEOUT_MS = 420_000;

let api: TestApiServer;
let kube: HttpKubeClient;
let proxy: ChaosProxy;
let porpoise: OperatorProcesses;
let harness: AlertTestHarness;
/** Alerts with a long range resolve slowly, so the last test checks that they have. */
const clearing: (() => Promise<void>)[] = [];

beforeAll(async () => {
  api = await startApiServerWithCrds();
  kube = api.createClient();
  for (const name of NAMESPACES)
    await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
  proxy = await ChaosProxy.start(api);
  const env = { PORPOISE_NAMESPACES: NAMESPACES.join(), PORPOISE_WEBHOOK_CERTIFICATE: "external" };
  const parts = { startsController: true, startsWebhooks: true, manifests: buildSampleManifests() };
  porpoise = await startOperatorProcesses(api.kubeconfig, { ...parts, env, serverUrl: proxy.url });
  const { metricsUrl, admissionMetricsUrl } = porpoise;
  const at = [metricsUrl, admissionMetricsUrl].map((url) => new URL(url).host);
  harness = await AlertTestHarness.start(29_211, async () => at);
}, SETUP_MS);

afterAll(async () => {
  await harness?.close();
  await porpoise?.stop();
  proxy?.close();
  await api?.stop();
}, SETUP_MS);

const applyCluster = (name: string): Promise<KubeObject> =>
  kube.apply({
    apiVersion: API_VERSION,
    kind: "MySQLCluster",
    spec: {},
    metadata: { name, namespace: "retail" },
  });

/** Installs a user-provided webhook certificate that expires in `days`, as the kubelet would mount it. */
async function serveCertificate(days: number): Promise<void> {
  const { cert, key } = getPkiFilePaths(api.directory);
  const authority = { certificate: readFileSync(cert("ca"), "utf8"), key: readFileSync(key("ca"), "utf8") };
  const pair = await issueCertificate(authority, {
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
function signalAdmission(signal: "SIGSTOP" | "SIGCONT"): void {
  if (porpoise.admission) process.kill(porpoise.admission.pid, signal);
}

const triggerAndResolveLater = async (name: string, cause: AlertTrigger): Promise<void> =>
  void clearing.push(await harness.expectFires(name, cause));
const clearProxyFault = async (): Promise<void> => void (proxy.chooseFault = () => undefined);

test("PorpoiseControllerFails fires when the API server fails every write to Services", () =>
  triggerAndResolveLater("PorpoiseControllerFails", {
    async inject() {
      proxy.chooseFault = ({ isFromController, method, path }) =>
        isFromController && method !== "GET" && path.includes("/services") ? { status: 500 } : undefined;
      await applyCluster("shop");
    },
    // In production the fault lasts ten minutes before the alert fires, so let more errors accumulate.
    async revert() {
      await sleep(60_000);
      await clearProxyFault();
      return Date.now();
    },
    limitMs: RANGE_RULE_TIMEOUT_MS,
  }));

test("PorpoiseAdmissionFails fires when admission hangs and a change is rejected", () =>
  triggerAndResolveLater("PorpoiseAdmissionFails", {
    async inject() {
      signalAdmission("SIGSTOP");
      await expect(applyCluster("refused")).rejects.toThrow("failed calling webhook");
    },
    revert: async () => signalAdmission("SIGCONT"),
    limitMs: RANGE_RULE_TIMEOUT_MS,
  }));

test("PorpoiseChangesWait fires when every write is delayed by ten seconds", () =>
  harness.expectFiresAndResolves("PorpoiseChangesWait", {
    async inject() {
      proxy.chooseFault = ({ isFromController, method }) =>
        isFromController && method !== "GET" ? { delayMs: 10_000 } : undefined;
      await applyCluster("other");
    },
    revert: clearProxyFault,
    limitMs: RANGE_RULE_TIMEOUT_MS,
  }));

test("PorpoiseNamespaceRefused fires when a namespace's RoleBinding is deleted", () =>
  harness.expectFiresAndResolves("PorpoiseNamespaceRefused", {
    inject: () =>
      kube.delete({
        apiVersion: "rbac.authorization.k8s.io/v1",
        kind: "RoleBinding",
        namespace: "web",
        name: "pepr-porpoise-watcher",
      }),
    async revert() {
      for (const object of buildOperatorRbac(config.pepr, NAMESPACES)) await kube.apply(object);
    },
  }));

test("PorpoiseWebhookCertificateEnds fires when the certificate is not renewed", () =>
  harness.expectFiresAndResolves("PorpoiseWebhookCertificateEnds", {
    inject: () => serveCertificate(15),
    revert: () => serveCertificate(90),
  }));

test("PorpoiseControllerDeaf fires when a gateway drops every watch", () =>
  harness.expectFiresAndResolves("PorpoiseControllerDeaf", {
    async inject() {
      proxy.chooseFault = ({ isWatch }) => (isWatch ? { cut: true } : undefined);
      proxy.dropWatches();
    },
    revert: clearProxyFault,
    limitMs: RANGE_RULE_TIMEOUT_MS,
  }));

test("alerts with a five-minute range also resolve", async () => {
  for (const clears of clearing) await clears();
});
