/**
 * Compares the permissions that reconcilers declare (capabilities/permissions.ts) with what they do. A reconciler
 * that creates an undeclared kind would have neither the permission nor a watch for it.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { V1Role } from "@kubernetes/client-node";
import { loadAll } from "js-yaml";
import { expect, test } from "vitest";
import { API_VERSION } from "../../../api/kinds/names";
import type { RbacPermission, RbacVerb } from "../../../api/kinds/permissions";
import { SERVICE_DEFINITIONS, listClusterServices } from "../../../api/plan/services";
import {
  CONTROLLER_PERMISSIONS,
  describeReconcilers,
  describeWatches,
} from "../../../capabilities/permissions";
import type { Reconciler } from "../../../capabilities/core/reconciler/reconciler";
import { createWatchCache } from "../../../capabilities/watching";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeWatchSource } from "../../../lib/kube/port";
import { WatchHealthTracker } from "../../../lib/kube/watchHealth";
import config from "../../../package.json";
import { getApiGroup, getRbacResourceName, type RbacRule } from "../../../cli/install/rbacRules";
import { SAMPLE_BACKUP_STORES } from "../../kit/controller/backupHarness";
import { RestoreTestHarness } from "../../kit/controller/restoreHarness";

type Kind = Pick<KubeObject, "apiVersion" | "kind">;

/** Expands rules into entries such as "create apps/deployments". */
const allowed = (rules: readonly RbacRule[]): readonly string[] =>
  rules.flatMap(({ apiGroups, resources, verbs }) =>
    apiGroups.flatMap((group) =>
      resources.flatMap((resource) => verbs.map((verb) => `${verb} ${group}/${resource}`)),
    ),
  );
const granted = new Set(allowed(config.pepr.rbac));

const declares = (permissions: readonly RbacPermission[], verb: RbacVerb, { apiVersion, kind }: Kind) =>
  permissions.some(
    (permission) =>
      (permission.subresource ?? permission.names) === undefined &&
      permission.apiVersion === apiVersion &&
      permission.kinds.includes(kind) &&
      permission.verbs.includes(verb),
  );

function listWatchedKinds(): ReadonlySet<string> {
  const kinds = new Set<string>();
  const source: KubeWatchSource = {
    page({ kind }) {
      kinds.add(kind);
      return new Promise(() => undefined);
    },
    watch: () => new Promise(() => undefined),
  };
  const silent = () => undefined;
  const cache = createWatchCache(source, {
    namespaces: [],
    namespaceAccess: { onDenied: silent, onGranted: silent },
    watchHealth: new WatchHealthTracker(() => 0),
    log: { info: silent, warn: silent, error: silent },
    watches: describeWatches(),
    enqueue: silent,
  });
  cache.start();
  cache.stop();
  return kinds;
}

const declared = CONTROLLER_PERMISSIONS.flatMap((permission) =>
  permission.kinds.map((kind) => ({ ...permission, kind })),
);

test.each(declared)("$kind $part: $verbs are granted, and the kind is watched if declared", (permission) => {
  const { apiVersion, kind, verbs } = permission;
  const what = `${getApiGroup(permission)}/${getRbacResourceName(permission, kind)}`;
  expect(verbs.filter((verb) => !granted.has(`${verb} ${what}`))).toEqual([]);
  // Porpoise's own kinds are watched by the capabilities that reconcile them.
  if (apiVersion !== API_VERSION)
    expect(listWatchedKinds().has(kind)).toBe(declares(CONTROLLER_PERMISSIONS, "watch", permission));
});

const golden = globSync("capabilities/**/testdata/*.yaml", { cwd: join(__dirname, "../../..") });

test.each(golden)(
  "the kinds in %s are declared, and its Roles grant only what the controller has",
  (file) => {
    const all = loadAll(readFileSync(join(__dirname, "../../..", file), "utf8")).flat() as KubeObject[];
    // One golden file also contains a MySQLUser spec, which has no kind.
    const objects = all.filter(({ kind }) => kind !== undefined);
    expect(objects.length).toBeGreaterThan(0);
    expect(objects.filter((object) => !declares(CONTROLLER_PERMISSIONS, "create", object))).toEqual([]);
    const roles = objects.filter(({ kind }) => kind === "Role") as (KubeObject & V1Role)[];
    const grantedByRoles = allowed(roles.flatMap(({ rules = [] }) => rules as readonly RbacRule[]));
    expect(grantedByRoles.filter((permission) => !granted.has(permission))).toEqual([]);
  },
);

/** Records which reconciler creates each object. */
function recordCreatedObjects(
  harness: RestoreTestHarness,
): { readonly reconciler: Reconciler; readonly object: KubeObject }[] {
  const created: ReturnType<typeof recordCreatedObjects> = [];
  let running: Reconciler | undefined;
  const reconcilers = harness.dependencies.reconcilers.map((reconciler) => ({
    ...reconciler,
    reconcile: (context: Parameters<Reconciler["reconcile"]>[0]) => {
      running = reconciler;
      return reconciler.reconcile(context).finally(() => (running = undefined));
    },
  }));
  for (const verb of ["apply", "create"] as const) {
    const call = harness.kube[verb].bind(harness.kube) as (object: KubeObject) => Promise<never>;
    harness.kube[verb] = (object: KubeObject) => {
      if (running) created.push({ reconciler: running, object });
      return call(object);
    };
  }
  harness.dependencies = { ...harness.dependencies, reconcilers };
  return created;
}

test("each reconciler creates only the kinds that it declares itself", async () => {
  const harness = new RestoreTestHarness();
  const created = recordCreatedObjects(harness);
  await harness.createReadyCluster({
    networkPolicy: {},
    backup: SAMPLE_BACKUP_STORES,
    readReplicas: [{ name: "eu" }],
  });
  harness.createRestore("back");
  await harness.reconcileTimes(3);
  expect(new Set(created.map(({ reconciler }) => reconciler.name)).size).toBeGreaterThan(7);
  const own = created.filter(({ object }) => object.kind !== "Event");
  const undeclared = own.filter(
    ({ reconciler, object }) => !declares(reconciler.permissions ?? [], "create", object),
  );
  expect(undeclared.map(({ reconciler, object }) => `${reconciler.name}: ${object.kind}`)).toEqual([]);
  const services = own.filter(({ object }) => object.kind === "Service");
  const { name, spec } = { name: "shop", spec: harness.cluster().spec };
  const named = ({ services = [] }: Reconciler) =>
    services.flatMap((line) => line.listServices(name, spec)).map((one) => one.name);
  expect(
    services.filter(({ reconciler, object }) => !named(reconciler).includes(object.metadata.name)),
  ).toEqual([]);
  expect(services).toHaveLength(listClusterServices(name, spec).length);
});

test("each Service is created by exactly one reconciler", () => {
  const served = describeReconcilers().flatMap(({ services = [] }) => services);
  expect(new Set(served)).toEqual(new Set(Object.values(SERVICE_DEFINITIONS)));
  expect(served).toHaveLength(Object.keys(SERVICE_DEFINITIONS).length);
});
