/** Collects the capabilities' declarations without running a controller, to generate and check its RBAC rules. */
import type { RbacPermission } from "../api/kinds/permissions";
import { EVENT_PERMISSIONS } from "../lib/kube/events";
import type { CapabilityDependencies, CapabilityRuntime } from "./capability";
import * as capabilities from "./index";
import { WEBHOOK_RENEWAL_PERMISSIONS } from "./core/startup/renewal";
import { PACKAGE_CONFIGMAP_PERMISSIONS } from "./core/bundles/packageConfigMaps";
import type { Reconciler } from "./core/reconciler/reconciler";
import { sortReconcilers } from "./core/reconciler/reconcilerOrder";
import { MYSQLCLUSTER_PERMISSIONS } from "./core/reconciler/permissions";
import type { Watch } from "./watching";

/** `setUp` only stores its dependencies and reads the clock, so the clients can be left out. */
function setUpOffline(): readonly CapabilityRuntime[] {
  const dependencies = { clusters: {}, now: () => new Date() } as CapabilityDependencies;
  return Object.values(capabilities).map((capability) => capability.setUp(dependencies));
}

/** Returns every reconciler, in execution order. */
export const describeReconcilers = (): readonly Reconciler[] =>
  sortReconcilers(setUpOffline().flatMap(({ reconcilers }) => reconcilers));

/** Returns every watch. Handlers that need a client cannot be called. */
export const describeWatches = (): readonly Watch[] => setUpOffline().flatMap(({ watches }) => watches);

/** A permission that several reconcilers share is listed once. */
export const CONTROLLER_PERMISSIONS: readonly RbacPermission[] = [
  ...new Set([
    ...MYSQLCLUSTER_PERMISSIONS,
    ...describeReconcilers().flatMap(({ permissions = [] }) => permissions),
    EVENT_PERMISSIONS,
    ...WEBHOOK_RENEWAL_PERMISSIONS,
    ...PACKAGE_CONFIGMAP_PERMISSIONS,
  ]),
];
