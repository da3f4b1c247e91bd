/** The archiver stops before its successor starts, so a new pod template is checked before it is applied. */
import { isDeepStrictEqual } from "node:util";
import { ANNOTATION } from "../../../api/kinds/labels";
import { containsDesiredFields } from "../../../lib/kube/apply";
import type { Pod } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import { pickDesiredFields } from "../../../lib/kube/webhookMutations";
import { dryRunWorkload } from "../../core/restarts/preflight/admission";
import type { PreflightHold } from "../../core/reconciler/preflight/replacement";
import { checkRecreation } from "../../core/restarts/preflight/check";
import { deleteTrialPods } from "../../core/restarts/preflight/trial";
import type { Deployment } from "./deployment";
import type { ForeignObject } from "../../../lib/kube/foreign";

interface DeploymentUpdate {
  readonly storedDeployment: Deployment | undefined;
  readonly desiredDeployment: Deployment;
}

export async function applyArchiverIfViable(
  context: ReconcileContext,
  update: DeploymentUpdate,
  pods: readonly Pod[],
): Promise<{ readonly foreignObjects: readonly ForeignObject[]; readonly preflightProblem?: string }> {
  const hold = await checkArchiverUpdate(context, update, pods);
  if (hold) return { foreignObjects: [], preflightProblem: hold.problem };
  return { foreignObjects: await context.applier.applyAll([update.desiredDeployment]) };
}

/** Returns undefined if the desired Deployment may be applied. */
async function checkArchiverUpdate(
  context: ReconcileContext,
  { storedDeployment, desiredDeployment }: DeploymentUpdate,
  pods: readonly Pod[],
): Promise<PreflightHold | undefined> {
  const pod = pods.find(({ status }) => status?.phase === "Running");
  if (pod?.spec?.nodeName === undefined || !desiredDeployment.spec) return undefined;
  const { template, replicas } = desiredDeployment.spec;
  // An archiver with an outdated store or cluster ID must stop, whether or not its successor can start.
  const isStillValid =
    pod.metadata.annotations?.[ANNOTATION.job] === template.metadata?.annotations?.[ANNOTATION.job];
  const changed =
    isStillValid && replicas !== 0
      ? await findChangedTemplate(context, { storedDeployment, desiredDeployment })
      : undefined;
  if (changed) return checkRecreation(context, { ...pod, spec: pod.spec }, changed);
  await deleteTrialPods(context, [pod.metadata.name]);
  return undefined;
}

/** Returns the new template as webhooks would mutate it, unless that is the one that is already stored. */
async function findChangedTemplate(
  context: ReconcileContext,
  { storedDeployment, desiredDeployment }: DeploymentUpdate,
) {
  const current = storedDeployment?.spec?.template;
  const desired: unknown = JSON.parse(JSON.stringify(desiredDeployment.spec?.template));
  if (containsDesiredFields(current, desired)) return undefined;
  const next = (await dryRunWorkload(context, desiredDeployment)).spec?.template;
  return isDeepStrictEqual(pickDesiredFields(current, desired), pickDesiredFields(next, desired))
    ? undefined
    : next;
}
