/** Tests how `make doctor` diagnoses the errors of a real API server that cannot call the webhooks. */
import { readFileSync } from "node:fs";
import { createServer, type AddressInfo, type Server } from "node:net";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { KubeObject } from "../../kube/objects";
import config from "../../package.json";
import { CHECKOUT } from "../../scripts/lib/directories";
import { put, run } from "../../sandbox/run";
import { examine } from "../../cli/porpoise/installation/doctor";
import { readOptions } from "../../scripts/install/options";
import { installManifests } from "../../scripts/manifests";
import { freePorts } from "../../testkit/apiserver/children";
import { startModule, type Module } from "../../testkit/apiserver/module";
import { installCrds, kubectl, kubeOf, startApiServer, type ApiServer } from "../../testkit/apiserver/start";
import { testAuthority } from "../../testkit/certificates";
import { generatedSample } from "../samples/peprBuild";

let api: ApiServer;
let porpoise: Module;
/** Accepts connections but never responds, like a firewall that drops packets. */
let silent: Server;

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
  api = await startApiServer();
  await installCrds(api.kubeconfig);
  // The webhook port is an installation option.
  const manifests = installManifests({
    generated: generatedSample(),
    crds: [],
    rbac: config.pepr,
    revision: "",
    options: readOptions({}),
  });
  const env = { PORPOISE_WEBHOOK_PORT: "10250" };
  porpoise = await startModule(api.kubeconfig, { webhooks: true, manifests, env });
  installed = (await kubeOf(api.kubeconfig).get<Configuration>(CONFIGURATION))!;
  // Give the Service an endpoint, or the doctor would always report that it has none.
  await kubeOf(api.kubeconfig).apply({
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
  silent = createServer();
  await new Promise<void>((up) => silent.listen(0, "127.0.0.1", up));
});

afterAll(async () => {
  silent?.close();
  await porpoise?.stop();
  await api?.stop();
});

async function lead(change: { readonly url?: string; readonly caBundle?: string }): Promise<void> {
  const webhooks = installed.webhooks.map((webhook) => ({
    ...webhook,
    timeoutSeconds: 1,
    clientConfig: { ...webhook.clientConfig, ...change },
  }));
  await kubeOf(api.kubeconfig).patch(CONFIGURATION, { webhooks });
}

const doctor = (kubeconfig = api.kubeconfig): Promise<string> =>
  run(process.execPath, ["--import", "tsx", "scripts/porpoise.ts", "doctor"], {
    cwd: CHECKOUT,
    env: { KUBECONFIG: kubeconfig },
    timeoutMs: 120_000,
  });

test("doctor passes a MySQLCluster through the webhooks without creating it", async () => {
  expect(await doctor()).toContain("a test MySQLCluster passed a dry run");
  expect(await kubectl(api.kubeconfig, ["get", "mysqlclusters", "-A", "-o", "name"])).toBe("");
});

test("doctor reports a missing permission to create MySQLClusters", async () => {
  const token = await kubectl(api.kubeconfig, ["-n", "pepr-system", "create", "token", "pepr-porpoise"]);
  const own = JSON.parse(readFileSync(api.kubeconfig, "utf8")) as { users: { user: object }[] };
  const file = join(dirname(api.kubeconfig), "nobody.kubeconfig");
  const users = own.users.map((user) => ({ ...user, user: { token: token.trim() } }));
  put(file, JSON.stringify({ ...own, users }), 0o600);
  await expect(doctor(file)).rejects.toThrow(
    /the dry run of a MySQLCluster was rejected: .*cannot create resource/,
  );
});

describe("doctor reports", () => {
  test.each<[string, () => Promise<{ readonly url?: string; readonly caBundle?: string }>, string]>([
    [
      "a blocked webhook port",
      async () => ({ url: `https://127.0.0.1:${(silent.address() as AddressInfo).port}/mutate` }),
      "port 3000 of the admission pods is closed to the API server",
    ],
    [
      "no pod behind the Service",
      async () => ({ url: `https://127.0.0.1:${(await freePorts(1))[0]}/mutate` }),
      "the webhook Service does not reach any admission pod",
    ],
    [
      "a certificate from an unknown CA",
      async () => ({ caBundle: await strangersCa() }),
      "the API server does not trust the webhooks' certificate",
    ],
  ])("%s", async (_what, changeOf, wanted) => {
    await lead(await changeOf());
    const said: string[] = [];
    const obstacle = await examine(kubeOf(api.kubeconfig), (line) => void said.push(line), 4_000);
    expect(obstacle?.what).toContain(wanted);
    expect(said.join("\n")).toContain(`waiting for the webhooks: ${wanted}`);
  });

  test("no problem once the webhook configuration is restored", async () => {
    await lead({});
    expect(await examine(kubeOf(api.kubeconfig), () => undefined)).toBeUndefined();
  });
});

async function strangersCa(): Promise<string> {
  const other = await testAuthority("somebody else");
  return Buffer.from(other.certificate).toString("base64");
}
