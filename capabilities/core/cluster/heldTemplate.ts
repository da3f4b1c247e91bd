import { ANNOTATION } from "../../../api/kinds/labels";
import type { StatefulSet } from "../../../lib/kube/objects";

/** Whether the StatefulSet keeps a template that MySQL has run with, in place of one that is not yet viable. */
export const isTemplateHeld = ({ metadata }: StatefulSet): boolean =>
  metadata.annotations?.[ANNOTATION.templateHeld] !== undefined;
