/**
 * Checks every message in the tables of docs/admission.md against a real API server, first with only the
 * schemas and then with the webhooks. These requests are dry runs.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startModule, type Module } from "../../testkit/apiserver/module";
import { installCrds, kubectl, startApiServer, type ApiServer } from "../../testkit/apiserver/start";
import { BESIDE } from "../samples/admission/beside";
import { BY_SCHEMA } from "../samples/admission/bySchema";
import { BY_WEBHOOK } from "../samples/admission/byWebhook";
import { manifestOf, pathOf, type Case, type Thing } from "../samples/admission/things";
import { WARNED } from "../samples/admission/warned";
import { EXAMPLES } from "../samples/examples";
import { asker, type Ask, type Reply } from "../samples/ask";

let api: ApiServer;
let ask: Ask;
let porpoise: Module | undefined;

const ALL = [...BY_SCHEMA, ...BY_WEBHOOK, ...WARNED, ...BESIDE];
const namespaceOf = (one: Case): string => one.namespace ?? `case-${ALL.indexOf(one)}`;

async function stored(what: string, reply: Promise<Reply>): Promise<void> {
  const { code, denied } = await reply;
  if (code >= 300 && code !== 409) throw new Error(`${what}: ${code} ${denied.join("\n")}`);
}

/** Creates a resource with its status, as if it had already been reconciled. */
async function put(thing: Thing, namespace: string): Promise<void> {
  const here = thing.namespace ?? namespace;
  const create = { method: "POST", path: pathOf(thing, here), body: manifestOf(thing) } as const;
  await stored(thing.name, ask({ ...create, manager: thing.manager }));
  if (thing.status === undefined) return;
  const path = `${pathOf(thing, here, thing.name)}/status`;
  await stored(`${thing.name}'s status`, ask({ method: "PATCH", path, body: { status: thing.status } }));
}

async function answer(one: Case): Promise<Reply> {
  const namespace = namespaceOf(one);
  const { create, there: [first] = [], patch, remove } = one;
  if (create !== undefined)
    return ask({ method: "POST", path: pathOf(create, namespace), body: manifestOf(create), dryRun: true });
  if (first === undefined) throw new Error(`the case "${one.says}" defines no request`);
  const path = pathOf(first, namespace, first.name);
  return remove === true
    ? ask({ method: "DELETE", path, dryRun: true })
    : ask({ method: "PATCH", path, body: patch ?? {}, dryRun: true });
}

beforeAll(async () => {
  api = await startApiServer();
  ask = asker(api.kubeconfig);
  await installCrds(api.kubeconfig);
  const namespaces = new Set([...ALL.map(namespaceOf), "platform"]);
  for (const name of namespaces) {
    const body = { apiVersion: "v1", kind: "Namespace", metadata: { name } };
    await stored(name, ask({ method: "POST", path: "/api/v1/namespaces", body }));
  }
  // Create these before the webhooks start, because a resource that they would reject may already exist.
  for (const one of ALL) for (const thing of one.there ?? []) await put(thing, namespaceOf(one));
}, 180_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

const titled = (cases: readonly Case[]) => cases.map((one) => ({ ...one, one, title: one.says }));

describe("schema validation without webhooks", () => {
  test.each(titled([...BY_SCHEMA, ...BESIDE]))("$title", async ({ one, says }) => {
    const { code, denied } = await answer(one);
    expect(denied, denied.join("\n")).toContain(says);
    expect(code).toBe(422);
  });
});

describe("with the webhooks", () => {
  beforeAll(async () => {
    porpoise = await startModule(api.kubeconfig, { webhooks: true });
  }, 120_000);

  test.each(titled(BY_SCHEMA))("$title", async ({ one, says }) => {
    const { denied } = await answer(one);
    expect(denied, denied.join("\n")).toContain(says);
  });

  test.each(titled(BY_WEBHOOK))("$title", async ({ one, says }) => {
    const { code, denied } = await answer(one);
    expect(denied, denied.join("\n")).toContain(says);
    expect(code).toBe(422);
  });

  test.each(titled(WARNED))("$title", async ({ one, says }) => {
    const { warnings } = await answer(one);
    expect(warnings, warnings.join("\n")).toContain(says);
  });

  test("requested-by is set to the authenticated user, overriding a supplied value", async () => {
    const thing: Thing = {
      kind: "MySQLOperation",
      name: "signed",
      spec: { cluster: "shop", type: "restart" },
      annotations: { "porpoise.dev/requested-by": "bob" },
    };
    const path = pathOf(thing, "default");
    const { body } = await ask({ method: "POST", path, body: manifestOf(thing), dryRun: true });
    expect((body as { metadata?: object }).metadata).toMatchObject({
      annotations: { "porpoise.dev/requested-by": "test-admin" },
      labels: { "porpoise.dev/cluster": "shop" },
    });
  });

  test("the dry-run requests created no cluster", async () => {
    const { body } = await ask({ method: "GET", path: "/apis/porpoise.dev/v1/mysqlclusters" });
    const names = (body as { items: { metadata: { name: string } }[] }).items.map((one) => one.metadata.name);
    const before = ALL.flatMap(({ there = [] }) => there).map(({ name }) => name);
    expect(names.filter((name) => !before.includes(name))).toEqual([]);
  });

  // These tests store resources, so they run last.
  describe("applying an example twice changes nothing", () => {
    const asked = async (namespace: string, objects: readonly object[]) => {
      await kubectl(api.kubeconfig, ["create", "namespace", namespace]);
      const input = JSON.stringify({ apiVersion: "v1", kind: "List", items: objects });
      return (...words: string[]) => kubectl(api.kubeconfig, ["-n", namespace, ...words, "-f", "-"], input);
    };

    test.each(EXAMPLES.map((one, at) => ({ ...one, at })))(
      "with client-side apply: $name",
      async ({ objects, at }) => {
        const run = await asked(`merged-${at}`, objects);
        await run("apply");
        const again = (await run("apply")).trim().split("\n");
        expect(again).toEqual(objects.map(() => expect.stringMatching(/ unchanged$/)));
      },
    );

    test.each(EXAMPLES.map((one, at) => ({ ...one, at })))(
      "with server-side apply: $name",
      async ({ objects, at }) => {
        const run = await asked(`owned-${at}`, objects);
        const asTool = ["--server-side", "--field-manager=argocd-controller"];
        await run("apply", ...asTool);
        // kubectl diff exits with code 1 when there is a difference.
        expect(await run("diff", ...asTool)).toBe("");
      },
    );
  });
});
