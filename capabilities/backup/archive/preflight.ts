/** The archiver stops before its successor starts, so a new pod template is checked before it is applied. */
import { ANNOTATION } from "../../../api/kinds/labels";
import { containsDesiredFields } from "../../../lib/kube/apply";
import type { Pod } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/run/context";
import { checkRecreation, type PreflightHold } from "../../core/run/preflight/check";
import { deleteTrials } from "../../core/run/preflight/trial";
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
  const isChanged = !containsDesiredFields(stored?.spec?.template, JSON.parse(JSON.stringify(template)));
  if (isChanged && isStillValid && replicas !== 0)
    return checkRecreation(context, { ...pod, spec: pod.spec }, template);
  await deleteTrials(context, [pod.metadata.name]);
  return undefined;
}
