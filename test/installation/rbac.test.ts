/**
 * Compares the permissions of both service accounts (package.json, docs/security.md) with the audit log of a
 * real API server while every feature is exercised. A denied request is a missing permission, and an unused
 * permission is excessive.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import config from "../../package.json";
import { FINALIZER, LABEL } from "../../api/kinds/labels";
import { API_VERSION } from "../../api/kinds/names";
import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import { TestInstallation } from "../../testkit/apiserver/installation";
import type { KubeObject } from "../../kube/objects";
import type { Declared } from "../../capabilities/users/kind";
import { accounts, scopesOf } from "../../scripts/install/accounts";
import type { Rule } from "../../scripts/install/rules";
import { startModule, type Module } from "../../testkit/apiserver/module";
import {
  installCrds,
  kubectl,
  startApiServer,
  type ApiServer,
  type AuditEvent,
} from "../../testkit/apiserver/start";
import { BY_WEBHOOK } from "../samples/admission/byWebhook";
import { manifestOf, pathOf, type Case } from "../samples/admission/things";
import { WARNED } from "../samples/admission/warned";
import { asker, type Ask } from "../samples/ask";
import { waitUntil } from "../../testkit/waits";
import { backUp } from "./backups";
import { HELD } from "./heldRights";

/** Generous enough for two busy cores. */
const PATIENCE_MS = 150_000;

/** Returns each permission as "group/resource[/subresource] verb". */
function granted(rules: readonly Rule[]): Set<string> {
  const all = rules.flatMap(({ apiGroups, resources, verbs }) =>
    apiGroups.flatMap((group) =>
      resources.flatMap((resource) => verbs.map((verb) => nameOf(group, resource, verb))),
    ),
  );
  return new Set(all);
}

const nameOf = (group: string, resource: string, verb: string): string =>
  `${group === "" ? "" : `${group}/`}${resource} ${verb}`;

/** Returns the permissions that a request needed. A server-side apply of a new object also needs `create`. */
function needed({ verb, objectRef, responseStatus }: AuditEvent): string[] {
  const { apiGroup = "", resource, subresource } = objectRef ?? {};
  if (resource === undefined) return [];
  const what = subresource === undefined ? resource : `${resource}/${subresource}`;
  const made = verb === "patch" && responseStatus?.code === 201 ? ["create"] : [];
  return [verb, ...made].map((one) => nameOf(apiGroup, what, one));
}

const ofAccount = (events: readonly AuditEvent[], account: string): AuditEvent[] =>
  events.filter(({ user }) => user.username === `system:serviceaccount:pepr-system:${account}`);
const refusals = (events: readonly AuditEvent[]): string[] => [
  ...new Set(
    events
      .filter(({ responseStatus }) => responseStatus?.code === 403)
      .map(({ verb, requestURI }) => `${verb} ${requestURI.split("?")[0]}`),
  ),
];

/** Returns an account's permissions in all scopes. */
function rightsOf(account: "admission" | "controller"): Set<string> {
  const { rbac, rbacAdmission } = config.pepr;
  const { cluster, watched, own } = scopesOf(account === "controller" ? rbac : rbacAdmission);
  return granted([...cluster, ...watched, ...own]);
}

/** Returns the permissions that no request used and that have no documented justification. */
function unused(rights: ReadonlySet<string>, uses: ReadonlySet<string>): string[] {
  return [...rights].filter((right) => !uses.has(right) && !(right in HELD)).sort();
}

describe("the controller", () => {
  let installation: TestInstallation;

  beforeAll(async () => {
    installation = await TestInstallation.start(1);
    await live(installation);
    await declare(installation);
    // The audit log records a watch only when it ends.
    await installation.module.stop();
  }, 600_000);

  afterAll(() => installation?.stop());

  test("has every permission that it needs", () => {
    const events = ofAccount(installation.api.audit(), "pepr-porpoise-watcher");
    expect(events.length).toBeGreaterThan(100);
    expect(refusals(events)).toEqual([]);
  });

  test("has only permissions that it uses or grants to a cluster's pods", () => {
    const events = ofAccount(installation.api.audit(), "pepr-porpoise-watcher");
    const uses = new Set([...events.flatMap(needed), ...handedOn]);
    expect(unused(rightsOf("controller"), uses)).toEqual([]);
  });
});

/** Kubernetes only lets an account create a Role whose permissions it holds itself. */
let handedOn: ReadonlySet<string> = new Set();

const CERT_MANAGER = "cert-manager.io/v1";

/** Builds a schemaless cert-manager CRD. cert-manager itself does not run, so nothing is issued. */
function buildCertManagerCrd(kind: string): KubeObject {
  const [group = "", version = ""] = CERT_MANAGER.split("/");
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: version, served: true, storage: true, schema }];
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: "Namespaced", names: { kind, plural }, versions },
  } as KubeObject;
}

const CLUSTER = { apiVersion: API_VERSION, kind: "MySQLCluster", namespace: "bench-0", name: "shop" };

/** Creates, changes, restarts and scales in a cluster, then deletes it with its data. */
async function live(installation: TestInstallation): Promise<void> {
  const { kube } = installation;
  const apply = (spec: object) => kube.apply({ ...place(CLUSTER), spec } as KubeObject);
  const names = async (kind: string, apiVersion = "v1") =>
    (await kube.list<KubeObject>({ apiVersion, kind, namespace: CLUSTER.namespace })).map(
      ({ metadata }) => metadata.name,
    );
  const deletion = { volumes: "delete" };
  const whole = { instances: 3, deletion, readReplicas: [{ name: "reports" }], networkPolicy: {} };
  await apply(whole);
  await installation.untilReady(1, PATIENCE_MS);
  const roles = await kube.list<KubeObject & { readonly rules: readonly Rule[] }>({
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "Role",
    namespace: CLUSTER.namespace,
  });
  handedOn = granted(roles.flatMap(({ rules }) => rules));

  // The operation deletes a replica's pod and then expires.
  await kube.apply({
    ...place({ ...CLUSTER, kind: "MySQLOperation", name: "again" }),
    spec: { cluster: "shop", type: "restart", ttl: "5s", timeout: "60s", restart: { instances: ["shop-2"] } },
  } as KubeObject);
  await waitUntil(
    "the operation to expire",
    async () => !(await names("MySQLOperation", API_VERSION)).includes("again"),
    PATIENCE_MS,
  );

  await backUp({ kube, namespace: CLUSTER.namespace, patienceMs: PATIENCE_MS });

  // Request a certificate from cert-manager and report that it is being issued.
  for (const kind of ["Certificate", "CertificateRequest"]) await kube.apply(buildCertManagerCrd(kind));
  await apply({ ...whole, tls: { issuer: { name: "company" } } });
  const certificate = { ...CLUSTER, apiVersion: CERT_MANAGER, kind: "Certificate", name: "shop-issued" };
  await waitUntil("the Certificate", async () => (await kube.get(certificate)) !== undefined, PATIENCE_MS);
  await kube.patch(certificate, { status: { conditions: [{ type: "Issuing", status: "True" }] } });
  const isAsked = ({ objectRef }: AuditEvent): boolean => objectRef?.resource === "certificaterequests";
  await waitUntil(
    "the CertificateRequest to be read",
    () => installation.api.audit().some(isAsked),
    PATIENCE_MS,
  );
  await apply(whole);
  await waitUntil(
    "the Certificate to be deleted",
    async () => (await kube.get(certificate)) === undefined,
    PATIENCE_MS,
  );

  // A restore of a missing backup stays Pending and can be deleted.
  const restore = { ...CLUSTER, kind: "MySQLRestore", name: "back" };
  await kube.apply({
    ...place(restore),
    metadata: { ...place(restore).metadata, finalizers: [FINALIZER] },
    spec: { cluster: "shop", backup: "nobody-made-it", confirm: "shop" },
  } as KubeObject);
  await waitUntil(
    "the restore to wait",
    async () => (await kube.get<MySQLRestore & KubeObject>(restore))?.status?.phase === "Pending",
    PATIENCE_MS,
  );
  await kube.delete(restore);
  await waitUntil("the restore to be deleted", async () => !(await kube.get(restore)), PATIENCE_MS);

  // Remove the pool, whose EndpointSlice the primary's agent would have written, and scale to one instance,
  // which needs no disruption budget.
  await kube.apply({
    ...place({ ...CLUSTER, apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", name: "shop-reports" }),
    metadata: { name: "shop-reports", namespace: CLUSTER.namespace, labels: { [LABEL.cluster]: "shop" } },
    addressType: "IPv4",
    endpoints: [],
  } as KubeObject);
  await apply({ instances: 1, deletion });
  await waitUntil(
    "the scale-in and the deletion of the pool's EndpointSlice",
    async () =>
      (await names("StatefulSet", "apps/v1")).length === 1 &&
      !(await names("EndpointSlice", "discovery.k8s.io/v1")).includes("shop-reports"),
    PATIENCE_MS,
  );

  await kube.delete(CLUSTER);
  const there = { namespace: CLUSTER.namespace, apiVersion: "v1" };
  await waitUntil(
    "the cluster to be deleted",
    async () => {
      // This API server has neither a garbage collector nor a PVC protection controller.
      if ((await names("StatefulSet", "apps/v1")).length === 0)
        for (const name of await names("Pod")) await kube.delete({ ...there, kind: "Pod", name });
      for (const { metadata } of await kube.list<KubeObject>({ ...there, kind: "PersistentVolumeClaim" })) {
        const ref = { ...there, kind: "PersistentVolumeClaim", name: metadata.name };
        if (metadata.deletionTimestamp !== undefined)
          await kube.patch(ref, { metadata: { finalizers: [] } }).catch(() => undefined);
      }
      return (await kube.get(CLUSTER)) === undefined;
    },
    PATIENCE_MS,
  );
}

/**
 * Creates and deletes a user and a database that have no cluster. It uses kube-system, which bypasses the
 * webhooks.
 */
async function declare({ kube }: TestInstallation): Promise<void> {
  for (const kind of ["MySQLUser", "MySQLDatabase"]) {
    const ref = { ...CLUSTER, kind, namespace: "kube-system", name: "early" };
    const { metadata, ...rest } = place(ref);
    const held = { ...metadata, finalizers: [FINALIZER] };
    await kube.apply({ ...rest, metadata: held, spec: { cluster: "shop" } } as KubeObject);
    const reasons = async () =>
      (await kube.get<Declared>(ref))?.status?.conditions?.map((condition) => condition.reason);
    await waitUntil(
      `the ${kind} to report ClusterMissing`,
      async () => (await reasons())?.[0] === "ClusterMissing",
      PATIENCE_MS,
    );
    await kube.delete(ref);
    await waitUntil(
      `the ${kind} to be deleted`,
      async () => (await kube.get(ref)) === undefined,
      PATIENCE_MS,
    );
  }
}

function place({ apiVersion, kind, namespace, name }: typeof CLUSTER): KubeObject {
  return { apiVersion, kind, metadata: { name, namespace } };
}

describe("admission", () => {
  let api: ApiServer;
  let porpoise: Module;

  beforeAll(async () => {
    api = await startApiServer({ audit: true });
    await installCrds(api.kubeconfig);
    const ask = asker(api.kubeconfig);
    const cases = [...BY_WEBHOOK, ...WARNED];
    for (const one of cases) await prepare(ask, one, cases);
    porpoise = await startModule(api.kubeconfig, { webhooks: true });
    for (const one of cases) await put(ask, one, cases);
    await porpoise.stop();
  }, 600_000);

  afterAll(async () => {
    await porpoise?.stop();
    await api?.stop();
  });

  test("has every permission that it needs", () => {
    const events = ofAccount(api.audit(), "pepr-porpoise");
    expect(events.length).toBeGreaterThan(20);
    expect(refusals(events)).toEqual([]);
  });

  test("has only permissions that it uses", () => {
    const uses = new Set(ofAccount(api.audit(), "pepr-porpoise").flatMap(needed));
    expect(unused(rightsOf("admission"), uses)).toEqual([]);
  });

  test("has only read permissions outside its own namespace", () => {
    const { cluster, watched } = scopesOf(config.pepr.rbacAdmission);
    // Creating an access review stores nothing.
    const verbs = [...cluster, ...watched]
      .filter(({ resources }) => resources.join() !== "localsubjectaccessreviews")
      .flatMap((rule) => rule.verbs);
    expect(verbs.filter((verb) => !["get", "list", "watch"].includes(verb))).toEqual([]);
  });
});

const whereOf = (one: Case, cases: readonly Case[]): string => one.namespace ?? `case-${cases.indexOf(one)}`;

/** Creates the objects that an admission test case depends on. */
async function prepare(ask: Ask, one: Case, cases: readonly Case[]): Promise<void> {
  const namespace = whereOf(one, cases);
  const space = (name: string) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
  for (const name of new Set([namespace, ...(one.there ?? []).flatMap((thing) => thing.namespace ?? [])]))
    await ask({ method: "POST", path: "/api/v1/namespaces", body: space(name) });
  for (const thing of one.there ?? [])
    await ask({ method: "POST", path: pathOf(thing, thing.namespace ?? namespace), body: manifestOf(thing) });
}

/** Sends the test case's request as a dry run. */
async function put(ask: Ask, one: Case, cases: readonly Case[]): Promise<void> {
  const namespace = whereOf(one, cases);
  const { create, there: [first] = [], patch, remove } = one;
  if (create) {
    const path = pathOf(create, namespace);
    await ask({ method: "POST", path, body: manifestOf(create), dryRun: true });
  } else if (first) {
    const path = pathOf(first, namespace, first.name);
    if (remove === true) await ask({ method: "DELETE", path, dryRun: true });
    else await ask({ method: "PATCH", path, body: patch ?? {}, dryRun: true });
  }
}

describe("a controller that watches one namespace", () => {
  let api: ApiServer;
  let porpoise: Module;
  const env = { PORPOISE_NAMESPACES: "retail" };
  const shop = (namespace: string) => JSON.stringify({ ...place({ ...CLUSTER, namespace }), spec: {} });

  beforeAll(async () => {
    api = await startApiServer({ audit: true });
    await installCrds(api.kubeconfig);
    for (const name of ["retail", "outside"]) await kubectl(api.kubeconfig, ["create", "namespace", name]);
    porpoise = await startModule(api.kubeconfig, { controller: true, env });
    for (const name of ["retail", "outside"]) await kubectl(api.kubeconfig, ["apply", "-f", "-"], shop(name));
  }, 300_000);

  afterAll(async () => {
    await porpoise?.stop();
    await api?.stop();
  });

  const json = async (...args: string[]): Promise<unknown> =>
    JSON.parse(await kubectl(api.kubeconfig, [...args, "-o", "json"]));

  test("reconciles a cluster in that namespace", async () => {
    const sets = () => json("-n", "retail", "get", "statefulsets") as Promise<{ items: unknown[] }>;
    await waitUntil("its StatefulSets", async () => (await sets()).items.length === 3, PATIENCE_MS);
  });

  test("neither reads nor changes a cluster in another namespace", async () => {
    const found = (await json("-n", "outside", "get", "mysqlcluster", "shop")) as {
      metadata: { annotations?: object; finalizers?: string[] };
      status?: object;
    };
    expect(found.status).toBeUndefined();
    expect(found.metadata.finalizers).toBeUndefined();
    const events = ofAccount(api.audit(), "pepr-porpoise-watcher");
    expect(events.filter(({ objectRef }) => objectRef?.namespace === "outside")).toEqual([]);
  });

  test("makes no denied request, and none cluster-wide except for its webhook configurations", () => {
    const events = ofAccount(api.audit(), "pepr-porpoise-watcher");
    expect(refusals(events)).toEqual([]);
    const elsewhere = events.filter(
      ({ objectRef }) => objectRef && !["retail", "pepr-system"].includes(objectRef.namespace ?? ""),
    );
    const clusterWide = new Set(elsewhere.map(({ objectRef }) => objectRef?.resource));
    for (const own of ["mutatingwebhookconfigurations", "validatingwebhookconfigurations"])
      clusterWide.delete(own);
    expect([...clusterWide]).toEqual([]);
  });

  test("has no permissions in other namespaces", async () => {
    const may = (verb: string, what: string, namespace: string) =>
      kubectl(api.kubeconfig, [
        ...["auth", "can-i", verb, what, "-n", namespace],
        ...["--as", "system:serviceaccount:pepr-system:pepr-porpoise-watcher"],
      ]).then(
        (answer) => answer.trim(),
        () => "no",
      );
    expect(await may("delete", "pods", "retail")).toBe("yes");
    expect(await may("delete", "pods", "outside")).toBe("no");
    expect(await may("get", "secrets", "outside")).toBe("no");
    expect(await may("list", "mysqlclusters.porpoise.dev", "outside")).toBe("no");
  });
});

test("namespaced and cluster-wide installations grant the same permissions", () => {
  const rights = (namespaces: readonly string[]) =>
    granted(
      accounts(config.pepr, namespaces)
        .filter(({ kind, metadata }) => /Role$/.test(kind) && metadata.namespace !== "shop")
        .flatMap((role) => role["rules"] as Rule[]),
    );
  expect(rights(["retail", "shop"])).toEqual(rights([]));
});
