/**
 * Compares the permissions of both service accounts (package.json, docs/security.md) with the audit log of a
 * real API server while every feature is exercised. A denied request is a missing permission, and an unused
 * permission is excessive.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import config from "../../package.json";
import { CLEANUP_FINALIZER, LABEL } from "../../api/kinds/labels";
import { API_VERSION } from "../../api/kinds/names";
import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import { TestInstallation } from "../kit/apiserver/installation";
import type { KubeObject } from "../../lib/kube/objects";
import type { AccountResource } from "../../capabilities/accounts/users/resources";
import { buildOperatorRbac, groupRbacRulesByScope } from "../../cli/install/serviceAccounts";
import type { RbacRule } from "../../cli/install/rbacRules";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import {
  startApiServerWithCrds,
  runKubectlWithConfig,
  type TestApiServer,
  type AuditEvent,
} from "../kit/apiserver/start";
import { WEBHOOK_REJECTION_CASES } from "../samples/admission/webhookCases";
import { buildFixtureManifest, buildFixtureApiPath, type AdmissionCase } from "../samples/admission/fixtures";
import { ADMISSION_WARNING_CASES } from "../samples/admission/warningCases";
import { createApiRequestSender, type SendApiServerRequest } from "../samples/apiRequest";
import { waitUntil } from "../kit/waits";
import { exerciseBackupLifecycle } from "./backupLifecycle";
import { UNEXERCISED_PERMISSIONS } from "./unexercisedPermissions";

/** Generous enough for two busy cores. */
const TIMEOUT_MS = 150_000;
const eventually = (description: string, condition: () => boolean | Promise<boolean>) =>
  waitUntil(description, condition, TIMEOUT_MS);

/** Returns each permission as "group/resource[/subresource] verb". */
function expandRules(rules: readonly RbacRule[]): Set<string> {
  const all = rules.flatMap(({ apiGroups, resources, verbs }) =>
    apiGroups.flatMap((group) =>
      resources.flatMap((resource) => verbs.map((verb) => formatPermission(group, resource, verb))),
    ),
  );
  return new Set(all);
}

const formatPermission = (group: string, resource: string, verb: string): string =>
  `${group === "" ? "" : `${group}/`}${resource} ${verb}`;

/** Returns the permissions that a request needed. A server-side apply of a new object also needs `create`. */
function listRequiredPermissions({ verb, objectRef, responseStatus }: AuditEvent): string[] {
  const { apiGroup = "", resource, subresource } = objectRef ?? {};
  if (resource === undefined) return [];
  const what = subresource === undefined ? resource : `${resource}/${subresource}`;
  const made = verb === "patch" && responseStatus?.code === 201 ? ["create"] : [];
  return [verb, ...made].map((one) => formatPermission(apiGroup, what, one));
}

const filterByAccount = (events: readonly AuditEvent[], account: string): AuditEvent[] =>
  events.filter(({ user }) => user.username === `system:serviceaccount:pepr-system:${account}`);
const listDeniedRequests = (events: readonly AuditEvent[]): string[] => [
  ...new Set(
    events
      .filter(({ responseStatus }) => responseStatus?.code === 403)
      .map(({ verb, requestURI }) => `${verb} ${requestURI.split("?")[0]}`),
  ),
];

function listPermissions(account: "admission" | "controller"): Set<string> {
  const { rbac, rbacAdmission } = config.pepr;
  const { cluster, watchedNamespaces, operatorNamespace } = groupRbacRulesByScope(
    account === "controller" ? rbac : rbacAdmission,
  );
  return expandRules([...cluster, ...watchedNamespaces, ...operatorNamespace]);
}

/** Returns the permissions that no request used and that have no documented justification. */
function findUnusedPermissions(permissions: ReadonlySet<string>, uses: ReadonlySet<string>): string[] {
  return [...permissions]
    .filter((permission) => !uses.has(permission) && !(permission in UNEXERCISED_PERMISSIONS))
    .sort();
}

describe("the controller", () => {
  let installation: TestInstallation;

  beforeAll(async () => {
    installation = await TestInstallation.start(1);
    await exerciseClusterLifecycle(installation);
    await exerciseUsersAndDatabases(installation);
    // The audit log records a watch only when it ends.
    await installation.operator.stop();
  }, 600_000);

  afterAll(() => installation?.stop());

  test("has every permission that it needs", () => {
    const events = filterByAccount(installation.api.readAuditLog(), "pepr-porpoise-watcher");
    expect(events.length).toBeGreaterThan(100);
    expect(listDeniedRequests(events)).toEqual([]);
  });

  test("has only permissions that it uses or grants to a cluster's pods", () => {
    const events = filterByAccount(installation.api.readAuditLog(), "pepr-porpoise-watcher");
    const uses = new Set([...events.flatMap(listRequiredPermissions), ...delegatedPermissions]);
    expect(findUnusedPermissions(listPermissions("controller"), uses)).toEqual([]);
  });
});

/** Kubernetes only lets an account create a Role whose permissions it holds itself. */
let delegatedPermissions: ReadonlySet<string> = new Set();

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
async function exerciseClusterLifecycle(installation: TestInstallation): Promise<void> {
  const { kube } = installation;
  const apply = (spec: object) => kube.apply({ ...buildObject(CLUSTER), spec } as KubeObject);
  const names = async (kind: string, apiVersion = "v1") =>
    (await kube.list<KubeObject>({ apiVersion, kind, namespace: CLUSTER.namespace })).map(
      ({ metadata }) => metadata.name,
    );
  const deletion = { volumes: "delete" };
  const fullSpec = { instances: 3, deletion, readReplicas: [{ name: "reports" }], networkPolicy: {} };
  await apply(fullSpec);
  await installation.waitForReadyClusters(1, TIMEOUT_MS);
  const roles = await kube.list<KubeObject & { readonly rules: readonly RbacRule[] }>({
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "Role",
    namespace: CLUSTER.namespace,
  });
  delegatedPermissions = expandRules(roles.flatMap(({ rules }) => rules));

  // The operation deletes a replica's pod and then expires.
  await kube.apply({
    ...buildObject({ ...CLUSTER, kind: "MySQLOperation", name: "again" }),
    spec: { cluster: "shop", type: "restart", ttl: "5s", timeout: "60s", restart: { instances: ["shop-2"] } },
  } as KubeObject);
  await eventually(
    "the operation to expire",
    async () => !(await names("MySQLOperation", API_VERSION)).includes("again"),
  );

  await exerciseBackupLifecycle({ kube, namespace: CLUSTER.namespace, timeoutMs: TIMEOUT_MS });

  // Request a certificate from cert-manager and report that it is being issued.
  for (const kind of ["Certificate", "CertificateRequest"]) await kube.apply(buildCertManagerCrd(kind));
  await apply({ ...fullSpec, tls: { issuer: { name: "company" } } });
  const certificate = { ...CLUSTER, apiVersion: CERT_MANAGER, kind: "Certificate", name: "shop-issued" };
  await eventually("the Certificate", async () => (await kube.get(certificate)) !== undefined);
  await kube.patch(certificate, { status: { conditions: [{ type: "Issuing", status: "True" }] } });
  const isRequestLookup = ({ objectRef }: AuditEvent): boolean =>
    objectRef?.resource === "certificaterequests";
  await eventually("the CertificateRequest to be read", () =>
    installation.api.readAuditLog().some(isRequestLookup),
  );
  await apply(fullSpec);
  await eventually("the Certificate to be deleted", async () => (await kube.get(certificate)) === undefined);

  // A restore of a missing backup stays Pending and can be deleted.
  const restore = { ...CLUSTER, kind: "MySQLRestore", name: "back" };
  await kube.apply({
    ...buildObject(restore),
    metadata: { ...buildObject(restore).metadata, finalizers: [CLEANUP_FINALIZER] },
    spec: { cluster: "shop", backup: "nobody-made-it", confirm: "shop" },
  } as KubeObject);
  await eventually(
    "the restore to wait",
    async () => (await kube.get<MySQLRestore & KubeObject>(restore))?.status?.phase === "Pending",
  );
  await kube.delete(restore);
  await eventually("the restore to be deleted", async () => !(await kube.get(restore)));

  // Remove the pool, whose EndpointSlice the primary's agent would have written, and scale to one instance,
  // which needs no disruption budget.
  await kube.apply({
    ...buildObject({
      ...CLUSTER,
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      name: "shop-reports",
    }),
    metadata: { name: "shop-reports", namespace: CLUSTER.namespace, labels: { [LABEL.cluster]: "shop" } },
    addressType: "IPv4",
    endpoints: [],
  } as KubeObject);
  await apply({ instances: 1, deletion });
  await eventually(
    "the scale-in and the deletion of the pool's EndpointSlice",
    async () =>
      (await names("StatefulSet", "apps/v1")).length === 1 &&
      !(await names("EndpointSlice", "discovery.k8s.io/v1")).includes("shop-reports"),
  );

  await kube.delete(CLUSTER);
  const there = { namespace: CLUSTER.namespace, apiVersion: "v1" };
  await eventually("the cluster to be deleted", async () => {
    // This API server has neither a garbage collector nor a PVC protection controller.
    if ((await names("StatefulSet", "apps/v1")).length === 0)
      for (const name of await names("Pod")) await kube.delete({ ...there, kind: "Pod", name });
    for (const { metadata } of await kube.list<KubeObject>({ ...there, kind: "PersistentVolumeClaim" })) {
      const ref = { ...there, kind: "PersistentVolumeClaim", name: metadata.name };
      if (metadata.deletionTimestamp !== undefined)
        await kube.patch(ref, { metadata: { finalizers: [] } }).catch(() => undefined);
    }
    return (await kube.get(CLUSTER)) === undefined;
  });
}

/**
 * Creates and deletes a user and a database that have no cluster. It uses kube-system, which bypasses the
 * webhooks.
 */
async function exerciseUsersAndDatabases({ kube }: TestInstallation): Promise<void> {
  for (const kind of ["MySQLUser", "MySQLDatabase"]) {
    const ref = { ...CLUSTER, kind, namespace: "kube-system", name: "early" };
    const { metadata, ...rest } = buildObject(ref);
    const held = { ...metadata, finalizers: [CLEANUP_FINALIZER] };
    await kube.apply({ ...rest, metadata: held, spec: { cluster: "shop" } } as KubeObject);
    const reasons = async () =>
      (await kube.get<AccountResource>(ref))?.status?.conditions?.map((condition) => condition.reason);
    await eventually(
      `the ${kind} to report ClusterMissing`,
      async () => (await reasons())?.[0] === "ClusterMissing",
    );
    await kube.delete(ref);
    await eventually(`the ${kind} to be deleted`, async () => (await kube.get(ref)) === undefined);
  }
}

function buildObject({ apiVersion, kind, namespace, name }: typeof CLUSTER): KubeObject {
  return { apiVersion, kind, metadata: { name, namespace } };
}

describe("admission", () => {
  let api: TestApiServer;
  let porpoise: OperatorProcesses;

  beforeAll(async () => {
    api = await startApiServerWithCrds({ audit: true });
    const sendRequest = createApiRequestSender(api.kubeconfig);
    const cases = [...WEBHOOK_REJECTION_CASES, ...ADMISSION_WARNING_CASES];
    for (const one of cases) await prepare(sendRequest, one, cases);
    porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true });
    for (const one of cases) await dryRunCase(sendRequest, one, cases);
    await porpoise.stop();
  }, 600_000);

  afterAll(async () => {
    await porpoise?.stop();
    await api?.stop();
  });

  test("has every permission that it needs", () => {
    const events = filterByAccount(api.readAuditLog(), "pepr-porpoise");
    expect(events.length).toBeGreaterThan(20);
    expect(listDeniedRequests(events)).toEqual([]);
  });

  test("has only permissions that it uses", () => {
    const uses = new Set(
      filterByAccount(api.readAuditLog(), "pepr-porpoise").flatMap(listRequiredPermissions),
    );
    expect(findUnusedPermissions(listPermissions("admission"), uses)).toEqual([]);
  });

  test("has only read permissions outside its own namespace", () => {
    const { cluster, watchedNamespaces } = groupRbacRulesByScope(config.pepr.rbacAdmission);
    // Creating an access review stores nothing.
    const verbs = [...cluster, ...watchedNamespaces]
      .filter(({ resources }) => resources.join() !== "localsubjectaccessreviews")
      .flatMap((rule) => rule.verbs);
    expect(verbs.filter((verb) => !["get", "list", "watch"].includes(verb))).toEqual([]);
  });
});

const getCaseNamespace = (one: AdmissionCase, cases: readonly AdmissionCase[]): string =>
  one.namespace ?? `case-${cases.indexOf(one)}`;

async function prepare(
  sendRequest: SendApiServerRequest,
  one: AdmissionCase,
  cases: readonly AdmissionCase[],
): Promise<void> {
  const namespace = getCaseNamespace(one, cases);
  const space = (name: string) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
  for (const name of new Set([namespace, ...(one.existing ?? []).flatMap((thing) => thing.namespace ?? [])]))
    await sendRequest({ method: "POST", path: "/api/v1/namespaces", body: space(name) });
  for (const thing of one.existing ?? [])
    await sendRequest({
      method: "POST",
      path: buildFixtureApiPath(thing, thing.namespace ?? namespace),
      body: buildFixtureManifest(thing),
    });
}

async function dryRunCase(
  sendRequest: SendApiServerRequest,
  one: AdmissionCase,
  cases: readonly AdmissionCase[],
): Promise<void> {
  const namespace = getCaseNamespace(one, cases);
  const { create, existing: [first] = [], patch, remove } = one;
  if (create) {
    const path = buildFixtureApiPath(create, namespace);
    await sendRequest({ method: "POST", path, body: buildFixtureManifest(create), dryRun: true });
  } else if (first) {
    const path = buildFixtureApiPath(first, namespace, first.name);
    if (remove === true) await sendRequest({ method: "DELETE", path, dryRun: true });
    else await sendRequest({ method: "PATCH", path, body: patch ?? {}, dryRun: true });
  }
}

describe("a controller that watches one namespace", () => {
  let api: TestApiServer;
  let porpoise: OperatorProcesses;
  const env = { PORPOISE_NAMESPACES: "retail" };
  const shop = (namespace: string) => JSON.stringify({ ...buildObject({ ...CLUSTER, namespace }), spec: {} });

  beforeAll(async () => {
    api = await startApiServerWithCrds({ audit: true });
    for (const name of ["retail", "outside"]) await api.kubectl("create", "namespace", name);
    porpoise = await startOperatorProcesses(api.kubeconfig, { startsController: true, env });
    for (const name of ["retail", "outside"])
      await runKubectlWithConfig(api.kubeconfig, ["apply", "-f", "-"], shop(name));
  }, 300_000);

  afterAll(async () => {
    await porpoise?.stop();
    await api?.stop();
  });

  const json = async (...args: string[]): Promise<unknown> =>
    JSON.parse(await api.kubectl(...args, "-o", "json"));

  test("reconciles a cluster in that namespace", async () => {
    const sets = () => json("-n", "retail", "get", "statefulsets") as Promise<{ items: unknown[] }>;
    await eventually("its StatefulSets", async () => (await sets()).items.length === 3);
  });

  test("neither reads nor changes a cluster in another namespace", async () => {
    const found = (await json("-n", "outside", "get", "mysqlcluster", "shop")) as {
      metadata: { annotations?: object; finalizers?: string[] };
      status?: object;
    };
    expect(found.status).toEqual({ observedGeneration: -1 });
    expect(found.metadata.finalizers).toBeUndefined();
    const events = filterByAccount(api.readAuditLog(), "pepr-porpoise-watcher");
    expect(events.filter(({ objectRef }) => objectRef?.namespace === "outside")).toEqual([]);
  });

  test("makes no denied request, and none cluster-wide except for its webhooks and StorageClasses", () => {
    const events = filterByAccount(api.readAuditLog(), "pepr-porpoise-watcher");
    expect(listDeniedRequests(events)).toEqual([]);
    const elsewhere = events.filter(
      ({ objectRef }) => objectRef && !["retail", "pepr-system"].includes(objectRef.namespace ?? ""),
    );
    const clusterWide = new Set(elsewhere.map(({ objectRef }) => objectRef?.resource));
    for (const own of ["mutatingwebhookconfigurations", "validatingwebhookconfigurations"])
      clusterWide.delete(own);
    // The controller checks that the volumes of new instances can be provisioned.
    clusterWide.delete("storageclasses");
    expect([...clusterWide]).toEqual([]);
  });

  test("has no permissions in other namespaces", async () => {
    const may = (verb: string, what: string, namespace: string) =>
      api
        .kubectl(
          ...["auth", "can-i", verb, what, "-n", namespace],
          ...["--as", "system:serviceaccount:pepr-system:pepr-porpoise-watcher"],
        )
        .then(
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
  const permissions = (namespaces: readonly string[]) =>
    expandRules(
      buildOperatorRbac(config.pepr, namespaces)
        .filter(({ kind, metadata }) => /Role$/.test(kind) && metadata.namespace !== "shop")
        .flatMap((role) => role["rules"] as RbacRule[]),
    );
  expect(permissions(["retail", "shop"])).toEqual(permissions([]));
});
