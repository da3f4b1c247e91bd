/** Rejects labels and annotations that are reserved for Porpoise or Kubernetes. */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";

/** Services, PodDisruptionBudgets and the agents select pods by these labels. */
const OUR_LABELS: ReadonlySet<string> = new Set([
  LABEL.name,
  LABEL.instance,
  LABEL.component,
  LABEL.managedBy,
]);
const KUBERNETES_LABELS =
  /^(statefulset\.kubernetes\.io\/|apps\.kubernetes\.io\/pod-index$|controller-revision-hash$)/;
const OUR_DOMAIN = /^porpoise\.dev\//;

export interface Added {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

export function validateMetadata({ labels = {}, annotations = {} }: Added, at: Path): Problem[] {
  return [
    ...Object.keys(labels)
      .filter((key) => OUR_DOMAIN.test(key) || OUR_LABELS.has(key) || KUBERNETES_LABELS.test(key))
      .map((key) => reserved([...at, "labels", key], key)),
    ...Object.keys(annotations)
      .filter((key) => OUR_DOMAIN.test(key) && key !== ANNOTATION.quiet)
      .map((key) => reserved([...at, "annotations", key], key)),
  ];
}

export const reserved = (path: Path, got: string): Problem =>
  refuse(path, "is reserved", { got, remedy: "Choose a different value." });
