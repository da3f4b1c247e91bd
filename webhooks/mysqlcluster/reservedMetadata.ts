/** Rejects labels and annotations that are reserved for Porpoise or Kubernetes. */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";

/** Services, PodDisruptionBudgets and the agents select pods by these labels. */
const SELECTOR_LABELS: ReadonlySet<string> = new Set([
  LABEL.name,
  LABEL.instance,
  LABEL.component,
  LABEL.managedBy,
]);
const KUBERNETES_LABELS =
  /^(statefulset\.kubernetes\.io\/|apps\.kubernetes\.io\/pod-index$|controller-revision-hash$)/;
const RESERVED_PREFIX = /^porpoise\.dev\//;

export interface UserSuppliedMetadata {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

export function rejectReservedMetadata(
  { labels = {}, annotations = {} }: UserSuppliedMetadata,
  at: FieldPath,
): ValidationProblem[] {
  return [
    ...Object.keys(labels)
      .filter((key) => RESERVED_PREFIX.test(key) || SELECTOR_LABELS.has(key) || KUBERNETES_LABELS.test(key))
      .map((key) => rejectReservedKey([...at, "labels", key], key)),
    ...Object.keys(annotations)
      .filter((key) => RESERVED_PREFIX.test(key) && key !== ANNOTATION.quiet)
      .map((key) => rejectReservedKey([...at, "annotations", key], key)),
  ];
}

export const rejectReservedKey = (path: FieldPath, got: string): ValidationProblem =>
  rejectField(path, "is reserved", { got, remedy: "Choose a different value." });
