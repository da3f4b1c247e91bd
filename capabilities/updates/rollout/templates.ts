/**
 * Gives a StatefulSet its new pod template only once that has passed the preflight checks, so that a pod that is
 * evicted in the meantime returns with settings that work (ADR 0050).
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import { sortInRestartOrder } from "../../../api/plan/rollout";
import { containsDesiredFields } from "../../../lib/kube/apply";
import { toObjectRef } from "../../../lib/kube/objects";
import { isRestartingWithTemplate, isTemplateHeld } from "../../core/cluster/pods/heldTemplate";
import type { ObservedInstance, StatefulSetUpdate } from "../../core/cluster/instance";
import { STARTUP_OPTIONS_ANNOTATION } from "../../core/cluster/options/startupOptions";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { dryRunWorkload } from "../../core/restarts/preflight/admission";
import { checkStatefulSet, isRunningMysql } from "../../core/restarts/preflight/check";
import type { PreflightHold } from "../../core/reconciler/preflight/replacement";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { PartialReconcileError } from "../../core/loop/runReconcilers";

/** Runs before the reconcilers that patch StatefulSets, whose changes it would otherwise overwrite. */
export const templatePreflightReconciler: Reconciler = {
  name: "templates",
  runsOnlyWhen: "running",
  reconcile: reconcileTemplates,
};

/** The result of the first check of each revision. Instances with the same revision share one trial pod. */
type FirstResults = Map<string | undefined, PreflightHold | undefined>;

async function reconcileTemplates(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { all, leader } = context.members;
  const templateHolds = new Map<string, PreflightHold>();
  const firstResults: FirstResults = new Map();
  const errors: unknown[] = [];
  for (const instance of sortInRestartOrder(all, leader?.name)) {
    const update = instance.target?.pendingUpdate;
    if (!update) continue;
    const hold = await findHold(context, { instance, update }, firstResults).catch((error: unknown) => {
      errors.push(error);
      return { waitsFor: `the new pod template of ${instance.name} to be checked` };
    });
    if (hold) templateHolds.set(instance.name, hold);
    const write = hold ? keepTemplate(context, update) : context.applier.applyAll([update.desired]);
    await write.catch((error: unknown) => errors.push(error));
  }
  if (errors.length > 0) throw new PartialReconcileError({ templateHolds }, errors[0]);
  return { templateHolds };
}

async function findHold(
  context: ReconcileContext,
  { instance, update }: { readonly instance: ObservedInstance; readonly update: StatefulSetUpdate },
  firstResults: FirstResults,
): Promise<PreflightHold | undefined> {
  const { name, pod, target: { revision, blockedBy } = {} } = instance;
  if (!hasWorkingTemplate(context, instance, update)) return undefined;
  if (blockedBy !== undefined) return { waitsFor: blockedBy };
  if (pod?.terminating !== false) return { waitsFor: `the pod of ${name} to be recreated` };
  const skipsTrial = firstResults.has(revision);
  const hold =
    firstResults.get(revision) ??
    (await checkStatefulSet(context, instance, {
      set: await dryRunWorkload(context, update.desired),
      skipsTrial,
    }));
  if (!skipsTrial) firstResults.set(revision, hold);
  return hold;
}

/** Any other template is replaced without checks, so that a revert always takes effect. */
function hasWorkingTemplate(
  { cluster }: ReconcileContext,
  instance: ObservedInstance,
  { stored }: StatefulSetUpdate,
): boolean {
  if (isTemplateHeld(stored) || isRestartingWithTemplate(cluster, instance))
    return instance.podRejection === undefined;
  const isOnlyUnreachable = instance.member === undefined && instance.pod?.readySince !== undefined;
  return isRunningMysql(instance) || isOnlyUnreachable;
}

/** A new pod reads the current my.cnf whatever its template, so the record of its options is kept up to date. */
async function keepTemplate(
  { kube, applier }: ReconcileContext,
  { stored, desired }: StatefulSetUpdate,
): Promise<void> {
  const { template, persistentVolumeClaimRetentionPolicy } = desired.spec ?? {};
  const options = template?.metadata?.annotations?.[STARTUP_OPTIONS_ANNOTATION] ?? null;
  const change = {
    metadata: { annotations: { [ANNOTATION.templateHeld]: "true" } },
    spec: {
      persistentVolumeClaimRetentionPolicy,
      template: { metadata: { annotations: { [STARTUP_OPTIONS_ANNOTATION]: options } } },
    },
  };
  if (containsDesiredFields(stored, change)) return;
  applier.forget(desired);
  await kube.patch(toObjectRef(stored), change);
}
