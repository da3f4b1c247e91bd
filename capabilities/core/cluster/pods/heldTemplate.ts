import { ANNOTATION } from "../../../../api/kinds/labels";
import type { StatefulSet } from "../../../../lib/kube/objects";
import type { DefaultedCluster } from "../cluster";
import { hasStartupProblem, type ObservedInstance } from "../instance";

/** Whether the StatefulSet keeps a template that MySQL has run with, in place of one that is not yet viable. */
export const isTemplateHeld = ({ metadata }: StatefulSet): boolean =>
  metadata.annotations?.[ANNOTATION.templateHeld] !== undefined;

/** An instance in a planned restart is expected back with its current template, unless its new pod has failed. */
export function isRestartingWithTemplate(
  { status }: DefaultedCluster,
  { name, pod, member }: Pick<ObservedInstance, "name" | "pod" | "member">,
): boolean {
  const reported = status?.members?.find((one) => one.name === name);
  return reported?.restartingSince !== undefined && !hasStartupProblem({ pod, member });
}
