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
import { deleteTrials } from "../../core/restarts/preflight/trial";
import type { Deployment } from "./deployment";
import type { ForeignObject } from "../../../lib/kube/foreign";

interface DeploymentUpdate {
  readonly stored: Deployment | undefined;
  readonly wanted: Deployment;
}

export async function applyArchiverIfViable(
  context: ReconcileContext,
  update: DeploymentUpdate,
  pods: readonly Pod[],
): Promise<{ readonly foreign: readonly ForeignObject[]; readonly preflightProblem?: string }> {
  const hold = await checkArchiverUpdate(context, update, pods);
  if (hold) return { foreign: [], preflightProblem: hold.problem };
  return { foreign: await context.applier.applyAll([update.wanted]) };
}

/** Returns undefined if the desired Deployment may be applied. */
async function checkArchiverUpdate(
  context: ReconcileContext,
  { stored, wanted }: DeploymentUpdate,
  pods: readonly Pod[],
): Promise<PreflightHold | undefined> {
  const pod = pods.find(({ status }) => status?.phase === "Running");
  if (pod?.spec?.nodeName === undefined || !wanted.spec) return undefined;
  const { template, replicas } = wanted.spec;
  // An archiver with an outdated store or cluster ID must stop, whether or not its successor can start.
  const isStillValid =
    pod.metadata.annotations?.[ANNOTATION.job] === template.metadata?.annotations?.[ANNOTATION.job];
  const changed =
    isStillValid && replicas !== 0 ? await findChangedTemplate(context, { stored, wanted }) : undefined;
  if (changed) return checkRecreation(context, { ...pod, spec: pod.spec }, changed);
  await deleteTrials(context, [pod.metadata.name]);
  return undefined;
}

/** Returns the new template as webhooks would mutate it, unless that is the one that is already stored. */
async function findChangedTemplate(context: ReconcileContext, { stored, wanted }: DeploymentUpdate) {
  const current = stored?.spec?.template;
  const desired: unknown = JSON.parse(JSON.stringify(wanted.spec?.template));
  if (containsDesiredFields(current, desired)) return undefined;
  const next = (await dryRunWorkload(context, wanted)).spec?.template;
  return isDeepStrictEqual(pickDesiredFields(current, desired), pickDesiredFields(next, desired))
    ? undefined
    : next;
}
