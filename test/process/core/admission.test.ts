/**
 * Checks every message in the tables of docs/admission.md against a real API server, first with only the
 * schemas and then with the webhooks. These requests are dry runs.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startOperatorProcesses, type OperatorProcesses } from "../../kit/apiserver/module";
import {
  installCrds,
  runKubectlWithConfig,
  startApiServer,
  type TestApiServer,
} from "../../kit/apiserver/start";
import { UNLISTED_SCHEMA_CASES } from "../../samples/admission/unlistedSchemaCases";
import { SCHEMA_REJECTION_CASES } from "../../samples/admission/schemaCases";
import { WEBHOOK_REJECTION_CASES } from "../../samples/admission/webhookCases";
import {
  buildFixtureManifest,
  buildFixtureApiPath,
  type AdmissionCase,
  type ResourceFixture,
} from "../../samples/admission/fixtures";
import { ADMISSION_WARNING_CASES } from "../../samples/admission/warningCases";
import { EXAMPLE_MANIFESTS } from "../../samples/examples";
import {
  createApiRequestSender,
  type SendApiServerRequest,
  type ApiServerReply,
} from "../../samples/apiRequest";

let api: TestApiServer;
let sendRequest: SendApiServerRequest;
let porpoise: OperatorProcesses | undefined;

const ALL = [
  ...SCHEMA_REJECTION_CASES,
  ...WEBHOOK_REJECTION_CASES,
  ...ADMISSION_WARNING_CASES,
  ...UNLISTED_SCHEMA_CASES,
];
const getNamespace = (one: AdmissionCase): string => one.namespace ?? `case-${ALL.indexOf(one)}`;

async function expectStored(description: string, reply: Promise<ApiServerReply>): Promise<void> {
  const { code, denialReasons } = await reply;
  if (code >= 300 && code !== 409) throw new Error(`${description}: ${code} ${denialReasons.join("\n")}`);
}

/** Creates a resource with its status, as if it had already been reconciled. */
async function put(resource: ResourceFixture, namespace: string): Promise<void> {
  const targetNamespace = resource.namespace ?? namespace;
  const create = {
    method: "POST",
    path: buildFixtureApiPath(resource, targetNamespace),
    body: buildFixtureManifest(resource),
  } as const;
  await expectStored(resource.name, sendRequest({ ...create, fieldManager: resource.fieldManager }));
  if (resource.status === undefined) return;
  const path = `${buildFixtureApiPath(resource, targetNamespace, resource.name)}/status`;
  await expectStored(
    `${resource.name}'s status`,
    sendRequest({ method: "PATCH", path, body: { status: resource.status } }),
  );
}

async function submitCase(one: AdmissionCase): Promise<ApiServerReply> {
  const namespace = getNamespace(one);
  const { create, existing: [first] = [], patch, remove } = one;
  if (create !== undefined)
    return sendRequest({
      method: "POST",
      path: buildFixtureApiPath(create, namespace),
      body: buildFixtureManifest(create),
      dryRun: true,
    });
  if (first === undefined) throw new Error(`the case "${one.expectedMessage}" defines no request`);
  const path = buildFixtureApiPath(first, namespace, first.name);
  return remove === true
    ? sendRequest({ method: "DELETE", path, dryRun: true })
    : sendRequest({ method: "PATCH", path, body: patch ?? {}, dryRun: true });
}

beforeAll(async () => {
  api = await startApiServer();
  sendRequest = createApiRequestSender(api.kubeconfig);
  await installCrds(api.kubeconfig);
  const namespaces = new Set([...ALL.map(getNamespace), "platform"]);
  for (const name of namespaces) {
    const body = { apiVersion: "v1", kind: "Namespace", metadata: { name } };
    await expectStored(name, sendRequest({ method: "POST", path: "/api/v1/namespaces", body }));
  }
  // Create these before the webhooks start, because a resource that they would reject may already exist.
  for (const one of ALL) for (const resource of one.existing ?? []) await put(resource, getNamespace(one));
}, 180_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

const titled = (cases: readonly AdmissionCase[]) =>
  cases.map((one) => ({ ...one, one, title: one.expectedMessage }));

describe("schema validation without webhooks", () => {
  test.each(titled([...SCHEMA_REJECTION_CASES, ...UNLISTED_SCHEMA_CASES]))(
    "$title",
    async ({ one, expectedMessage }) => {
      const { code, denialReasons } = await submitCase(one);
      expect(denialReasons, denialReasons.join("\n")).toContain(expectedMessage);
      expect(code).toBe(422);
    },
  );
});

describe("with the webhooks", () => {
  beforeAll(async () => {
    porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true });
  }, 120_000);

  test.each(titled(SCHEMA_REJECTION_CASES))("$title", async ({ one, expectedMessage }) => {
    const { denialReasons } = await submitCase(one);
    expect(denialReasons, denialReasons.join("\n")).toContain(expectedMessage);
  });

  test.each(titled(WEBHOOK_REJECTION_CASES))("$title", async ({ one, expectedMessage }) => {
    const { code, denialReasons } = await submitCase(one);
    expect(denialReasons, denialReasons.join("\n")).toContain(expectedMessage);
    expect(code).toBe(422);
  });

  test.each(titled(ADMISSION_WARNING_CASES))("$title", async ({ one, expectedMessage }) => {
    const { warnings } = await submitCase(one);
    expect(warnings, warnings.join("\n")).toContain(expectedMessage);
  });

  test("requested-by is set to the authenticated user, overriding a supplied value", async () => {
    const resource: ResourceFixture = {
      kind: "MySQLOperation",
      name: "signed",
      spec: { cluster: "shop", type: "restart" },
      annotations: { "porpoise.dev/requested-by": "bob" },
    };
    const path = buildFixtureApiPath(resource, "default");
    const { body } = await sendRequest({
      method: "POST",
      path,
      body: buildFixtureManifest(resource),
      dryRun: true,
    });
    expect((body as { metadata?: object }).metadata).toMatchObject({
      annotations: { "porpoise.dev/requested-by": "test-admin" },
      labels: { "porpoise.dev/cluster": "shop" },
    });
  });

  test("the dry-run requests created no cluster", async () => {
    const { body } = await sendRequest({ method: "GET", path: "/apis/porpoise.dev/v1/mysqlclusters" });
    const names = (body as { items: { metadata: { name: string } }[] }).items.map((one) => one.metadata.name);
    const before = ALL.flatMap(({ existing = [] }) => existing).map(({ name }) => name);
    expect(names.filter((name) => !before.includes(name))).toEqual([]);
  });

  // These tests store resources, so they run last.
  describe("applying an example twice changes nothing", () => {
    const prepareKubectl = async (namespace: string, objects: readonly object[]) => {
      await runKubectlWithConfig(api.kubeconfig, ["create", "namespace", namespace]);
      const input = JSON.stringify({ apiVersion: "v1", kind: "List", items: objects });
      return (...args: string[]) =>
        runKubectlWithConfig(api.kubeconfig, ["-n", namespace, ...args, "-f", "-"], input);
    };

    test.each(EXAMPLE_MANIFESTS.map((one, at) => ({ ...one, at })))(
      "with client-side apply: $name",
      async ({ objects, at }) => {
        const run = await prepareKubectl(`merged-${at}`, objects);
        await run("apply");
        const again = (await run("apply")).trim().split("\n");
        expect(again).toEqual(objects.map(() => expect.stringMatching(/ unchanged$/)));
      },
    );

    test.each(EXAMPLE_MANIFESTS.map((one, at) => ({ ...one, at })))(
      "with server-side apply: $name",
      async ({ objects, at }) => {
        const run = await prepareKubectl(`owned-${at}`, objects);
        const asTool = ["--server-side", "--field-manager=argocd-controller"];
        await run("apply", ...asTool);
        // kubectl diff exits with code 1 when there is a difference.
        expect(await run("diff", ...asTool)).toBe("");
      },
    );
  });
});
