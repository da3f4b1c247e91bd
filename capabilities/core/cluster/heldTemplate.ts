import { ANNOTATION } from "../../../api/kinds/labels";
import type { StatefulSet } from "../../../lib/kube/objects";
import type { DefaultedCluster } from "./cluster";
import type { ObservedInstance } from "./instance";

/** Whether the StatefulSet keeps a template that MySQL has run with, in place of one that is not yet viable. */
export const isTemplateHeld = ({ metadata }: StatefulSet): boolean =>
  metadata.annotations?.[ANNOTATION.templateHeld] !== undefined;

/** An instance in a planned restart is expected back with its current template, unless its new pod has failed. */
export function isRestartingWithTemplate(
  { status }: DefaultedCluster,
  { name, pod }: Pick<ObservedInstance, "name" | "pod">,
): boolean {
  const reported = status?.members?.find((member) => member.name === name);
  return reported?.restartingSince !== undefined && pod?.trouble === undefined;
}
