/** Tests how `make doctor` diagnoses the errors of a real API server that cannot call the webhooks. */
import { readFileSync } from "node:fs";
import { createServer, type AddressInfo, type Server } from "node:net";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { KubeObject } from "../../lib/kube/objects";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { writeFileWithParents, runHostCommand } from "../../scripts/lib/run";
import { diagnoseWebhooks } from "../../cli/porpoise/installation/doctor";
import { findFreePorts } from "../kit/apiserver/backgroundProcess";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, type TestApiServer } from "../kit/apiserver/start";
import { createTestCa } from "../kit/certificates";
import { buildSampleManifests } from "./support";

let api: TestApiServer;
let porpoise: OperatorProcesses;
/** Accepts connections but never responds, like a firewall that drops packets. */
let unresponsiveServer: Server;

/** The tests patch this configuration to misdirect the API server. */
const CONFIGURATION = {
  apiVersion: "admissionregistration.k8s.io/v1",
  kind: "MutatingWebhookConfiguration",
  name: "pepr-porpoise",
};

interface Configuration extends KubeObject {
  readonly webhooks: readonly {
    readonly clientConfig: { readonly url: string; readonly caBundle: string };
  }[];
}
let installed: Configuration;

beforeAll(async () => {
  api = await startApiServerWithCrds();
  // The webhook port is an installation option.
  const manifests = buildSampleManifests();
  const env = { PORPOISE_WEBHOOK_PORT: "10250" };
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true, manifests, env });
  installed = (await api.createClient().get<Configuration>(CONFIGURATION))!;
  // Give the Service an endpoint, or the doctor would always report that it has none.
  await api.createClient().apply({
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      name: "pepr-porpoise",
      namespace: "pepr-system",
      labels: { "kubernetes.io/service-name": "pepr-porpoise" },
    },
    addressType: "IPv4",
    ports: [{ name: "https", port: 3000 }],
    endpoints: [{ addresses: ["192.0.2.1"], conditions: { ready: true } }],
  } as KubeObject);
  unresponsiveServer = createServer();
  await new Promise<void>((up) => unresponsiveServer.listen(0, "127.0.0.1", up));
});

afterAll(async () => {
  unresponsiveServer?.close();
  await porpoise?.stop();
  await api?.stop();
});

async function patchWebhookClientConfig(change: {
  readonly url?: string;
  readonly caBundle?: string;
}): Promise<void> {
  const webhooks = installed.webhooks.map((webhook) => ({
    ...webhook,
    timeoutSeconds: 1,
    clientConfig: { ...webhook.clientConfig, ...change },
  }));
  await api.createClient().patch(CONFIGURATION, { webhooks });
}

const doctor = (kubeconfig = api.kubeconfig): Promise<string> =>
  runHostCommand(process.execPath, ["--import", "tsx", "scripts/porpoise.ts", "doctor"], {
    cwd: CHECKOUT_ROOT,
    env: { KUBECONFIG: kubeconfig },
    timeoutMs: 120_000,
  });

test("doctor passes a MySQLCluster through the webhooks without creating it", async () => {
  expect(await doctor()).toContain("a test MySQLCluster passed a dry run");
  expect(await api.kubectl("get", "mysqlclusters", "-A", "-o", "name")).toBe("");
});

test("doctor reports a missing permission to create MySQLClusters", async () => {
  const token = await api.kubectl("-n", "pepr-system", "create", "token", "pepr-porpoise");
  const own = JSON.parse(readFileSync(api.kubeconfig, "utf8")) as { users: { user: object }[] };
  const file = join(dirname(api.kubeconfig), "nobody.kubeconfig");
  const users = own.users.map((user) => ({ ...user, user: { token: token.trim() } }));
  writeFileWithParents(file, JSON.stringify({ ...own, users }), 0o600);
  await expect(doctor(file)).rejects.toThrow(
    /the dry run of a MySQLCluster was rejected: .*cannot create resource/,
  );
});

describe("doctor reports", () => {
  test.each<[string, () => Promise<{ readonly url?: string; readonly caBundle?: string }>, string]>([
    [
      "a blocked webhook port",
      async () => ({ url: `https://127.0.0.1:${(unresponsiveServer.address() as AddressInfo).port}/mutate` }),
      "port 3000 of the admission pods is closed to the API server",
    ],
    [
      "no pod behind the Service",
      async () => ({ url: `https://127.0.0.1:${(await findFreePorts(1))[0]}/mutate` }),
      "the webhook Service does not reach any admission pod",
    ],
    [
      "a certificate from an unknown CA",
      async () => ({ caBundle: await createUntrustedCaBundle() }),
      "the API server does not trust the webhooks' certificate",
    ],
  ])("%s", async (_what, buildChange, expected) => {
    await patchWebhookClientConfig(await buildChange());
    const output: string[] = [];
    const blocker = await diagnoseWebhooks(api.createClient(), (line) => void output.push(line), 4_000);
    expect(blocker?.problem).toContain(expected);
    expect(output.join("\n")).toContain(`waiting for the webhooks: ${expected}`);
  });

  test("no problem once the webhook configuration is restored", async () => {
    await patchWebhookClientConfig({});
    expect(await diagnoseWebhooks(api.createClient(), () => undefined)).toBeUndefined();
  });
});

async function createUntrustedCaBundle(): Promise<string> {
  const other = await createTestCa("somebody else");
  return Buffer.from(other.certificate).toString("base64");
}
