/**
 * Cross-namespace access against a real API server with RBAC, admission and the controller. No pod runs: what
 * counts is which objects are accepted and which Secrets the controller hands out.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import type { HttpKubeClient } from "../../lib/kube/client";
import type { Secret } from "../../lib/kube/objects";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, runKubectlWithConfig, type TestApiServer } from "../kit/apiserver/start";
import { waitUntil } from "../kit/waits";

const TIMEOUT_MS = 60_000;
const eventually = (description: string, condition: () => boolean | Promise<boolean>) =>
  waitUntil(description, condition, TIMEOUT_MS);
const APPROVAL = "porpoise.dev/approval";
/** The tenant may edit Porpoise's kinds in west; the group admins may in both namespaces. */
const TENANT = ["--as=tenant"];
const DBA = ["--as=ada", "--as-group=admins"];

let api: TestApiServer;
let porpoise: OperatorProcesses;
let kube: HttpKubeClient;

function buildRef(key: string, kind = "MySQLCluster") {
  const [namespace = "", name = ""] = key.split("/");
  return { apiVersion: kind === "Secret" ? "v1" : API_VERSION, kind, namespace, name };
}

function cluster(key: string, spec: object, annotations = {}) {
  const { apiVersion, kind, namespace, name } = buildRef(key);
  return { apiVersion, kind, metadata: { name, namespace, annotations }, spec: { instances: 1, ...spec } };
}

const inEast = (name: string) => ({ cluster: name, namespace: "east" });
const apply = (user: readonly string[], object: object, ...flags: string[]) =>
  runKubectlWithConfig(
    api.kubeconfig,
    [...user, "apply", "--validate=false", ...flags, "-f", "-"],
    JSON.stringify(object),
  );
const dryRun = (user: readonly string[], object: object) => apply(user, object, "--dry-run=server");
const read = (key: string) => kube.get<MySQLCluster>(buildRef(key));
const secret = (key: string) => kube.get<Secret>(buildRef(key, "Secret"));
const rootPassword = async (key: string) => (await secret(`${key}-root`))?.data?.["password"];
const untilLinked = (key: string) =>
  eventually(`the link Secret of ${key}`, async () => Boolean(await secret(`${key}-link`)));

async function expectNoAccess(key: string, source: string): Promise<void> {
  const isDecided = async () =>
    Boolean(await secret(`${key}-link`)) ||
    (await read(key))?.status?.replicaOf?.message?.includes(`${source} to trust namespace west`) === true;
  await eventually(`the decision about ${key}`, isDecided);
  expect((await secret(`${key}-link`))?.metadata.name).toBeUndefined();
  expect(await rootPassword(key)).not.toBe(await rootPassword(source));
}

beforeAll(async () => {
  api = await startApiServerWithCrds();
  kube = api.createClient();
  await api.kubectl("create", "clusterrole", "mysql", "--verb=*", "--resource=mysqlclusters,mysqloperations");
  for (const [namespace, ...users] of [["east"], ["west", "--user=tenant"]] as const) {
    await api.kubectl("create", "namespace", namespace);
    await api.kubectl(
      "-n",
      namespace,
      "create",
      "rolebinding",
      "mysql",
      "--clusterrole=mysql",
      "--group=admins",
      ...users,
    );
  }
  // These objects predate this release: its webhooks have never seen them.
  await kube.create(cluster("east/shop", { allowedNamespaces: ["west"] }));
  await kube.create(cluster("east/open", { trustedNamespaces: ["west"] }));
  await kube.create(cluster("west/existing", { replicaOf: inEast("shop") }));
  await kube.patchStatus(buildRef("west/existing"), {
    replicaOf: { state: "Following", source: "east/shop" },
  });
  const claim = JSON.stringify([{ action: "replicate", cluster: "east/shop", approvedBy: "ada" }]);
  const unsigned = { [APPROVAL]: `${"0".repeat(64)} ${claim}` };
  await kube.create(cluster("west/unsigned", { replicaOf: inEast("shop") }, unsigned));
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true, startsController: true });
});

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

test.each([
  ["replicaOf", { replicaOf: inEast("shop") }],
  ["bootstrap.clone", { bootstrap: { clone: inEast("shop") } }],
])(
  "refuses %s from a tenant whose namespace is only allowed, and accepts it from a DBA",
  async (field, spec) => {
    await expect(dryRun(TENANT, cluster("west/copy", spec))).rejects.toThrow(
      `spec.${field}.namespace: east/shop does not trust namespace west`,
    );
    await dryRun(DBA, cluster("west/copy", spec));
  },
);

test("links a replica cluster in a namespace that is only trusted", async () => {
  await apply(TENANT, cluster("west/trusted", { replicaOf: inEast("open") }));
  await untilLinked("west/trusted");
});

test("links the documented replica cluster when its author may edit both clusters", async () => {
  await apply(DBA, cluster("west/shop", { replicaOf: inEast("shop"), allowedNamespaces: ["east"] }));
  await untilLinked("west/shop");
  expect(await rootPassword("west/shop")).toBe(await rootPassword("east/shop"));
  const { metadata, status } = (await read("west/shop")) ?? {};
  expect(status?.access?.approvals).toMatchObject([
    { action: "replicate", cluster: "east/shop", approvedBy: "ada" },
  ]);
  expect(metadata?.annotations).not.toHaveProperty([APPROVAL]);
});

test("keeps an existing replica cluster linked and editable by its tenant", async () => {
  await untilLinked("west/existing");
  await apply(TENANT, cluster("west/existing", { replicaOf: { ...inEast("shop"), delay: "1h" } }));
});

test("ignores an approval that admission did not sign", async () => {
  await expectNoAccess("west/unsigned", "east/shop");
});

test("refuses a signed approval that a tenant submits", async () => {
  const spec = { replicaOf: inEast("shop") };
  const signed = await apply(DBA, cluster("west/again", spec), "--dry-run=server", "-o", "json");
  const token = (JSON.parse(signed) as MySQLCluster).metadata.annotations?.[APPROVAL];
  expect(token).toContain("ada");
  await expect(dryRun(TENANT, cluster("west/again", spec, { [APPROVAL]: token }))).rejects.toThrow(
    "does not trust namespace west",
  );
});

test("authorises a replica cluster that predates its source by its author, not by later editors", async () => {
  await apply(DBA, cluster("west/by-dba", { replicaOf: inEast("late") }));
  await apply(TENANT, cluster("west/by-tenant", { replicaOf: inEast("late") }));
  await api.kubectl(...DBA, "-n", "west", "label", "mysqlcluster", "by-tenant", "team=web");
  await apply(DBA, cluster("east/late", { allowedNamespaces: ["west"] }));
  await untilLinked("west/by-dba");
  await expectNoAccess("west/by-tenant", "east/late");
});

test("gives a revoked replica cluster nothing when its namespace is listed again, until a new approval", async () => {
  const list = (...allowedNamespaces: string[]) => apply(DBA, cluster("east/orders", { allowedNamespaces }));
  const renew = (user: readonly string[]) =>
    api.kubectl(...user, "-n", "west", "annotate", "mysqlcluster", "orders", "porpoise.dev/renew-approval=1");
  await list("west");
  await apply(DBA, cluster("west/orders", { replicaOf: inEast("orders") }));
  await untilLinked("west/orders");
  await eventually(
    "the approval is in use",
    async () => (await read("west/orders"))?.status?.access?.approvals?.[0]?.grants !== undefined,
  );

  await list();
  const password = Buffer.from("changed after the revocation").toString("base64");
  await kube.patch(buildRef("east/orders-root", "Secret"), { data: { password } });
  await list("*");
  await eventually(
    "the status asks for a new approval",
    async () => (await read("west/orders"))?.status?.replicaOf?.message?.includes("a new approval") === true,
  );
  expect((await secret("west/orders-link"))?.metadata.name).toBeUndefined();
  expect(await rootPassword("west/orders")).not.toBe(password);

  await expect(renew(TENANT)).rejects.toThrow("could not confirm that you may edit east/orders");
  await renew(DBA);
  await untilLinked("west/orders");
});

const operation = (name: string, spec: object) => ({
  apiVersion: API_VERSION,
  kind: "MySQLOperation",
  metadata: { name: "task", namespace: "west" },
  spec: { cluster: name, clusterNamespace: "east", ...spec },
});

test.each([
  { type: "upgrade", upgrade: { version: "9.7.5", image: "registry.example.com/mysql:9.7.5" } },
  { type: "reconfigure", reconfigure: { config: { init_connect: "DO 1" } } },
])("accepts $type from a trusted namespace only", async (spec) => {
  await expect(dryRun(TENANT, operation("shop", spec))).rejects.toThrow("trustedNamespaces of east/shop");
  await dryRun(TENANT, operation("open", spec));
});

test("still accepts stop from an allowed namespace", async () => {
  expect(await dryRun(TENANT, operation("shop", { type: "stop" }))).toContain("created");
});

test("lets only the controller change the deposed annotation", async () => {
  await apply(TENANT, cluster("west/lost", { paused: true }));
  const annotate = ["-n", "west", "annotate", "mysqlcluster", "lost"];
  const deposed = "porpoise.dev/deposed=east/shop 3e11fa47-71ca-41e1-9e33-c80aa9429562 1";
  await expect(api.kubectl(...TENANT, ...annotate, deposed)).rejects.toThrow("only the controller");
  await runKubectlWithConfig(porpoise.kubeconfig, [...annotate, deposed]);
  await api.kubectl(...TENANT, ...annotate, "porpoise.dev/deposed-");
  expect((await read("west/lost"))?.metadata.annotations).toHaveProperty(["porpoise.dev/deposed"]);
});
