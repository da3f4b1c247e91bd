/** Collects the capabilities' declarations without running a controller, to generate and check its RBAC rules. */
import type { Right } from "../api/kinds/rights";
import { EVENT_RIGHTS } from "../kube/events";
import type { CapabilityDependencies, CapabilityRuntime } from "./capability";
import * as capabilities from "./index";
import { RENEWAL_RIGHTS } from "./installation/renewal";
import { PACKAGE_RIGHTS } from "./programs/packageMaps";
import type { Reconciler } from "./run/reconciler";
import { sortReconcilers } from "./run/reconcilerOrder";
import { CLUSTER_RIGHTS } from "./run/rights";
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
export const CONTROLLER_RIGHTS: readonly Right[] = [
  ...new Set([
    ...CLUSTER_RIGHTS,
    ...describeReconcilers().flatMap(({ rights = [] }) => rights),
    EVENT_RIGHTS,
    ...RENEWAL_RIGHTS,
    ...PACKAGE_RIGHTS,
  ]),
];
