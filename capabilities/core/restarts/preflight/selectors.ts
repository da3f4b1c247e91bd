/** Evaluates Kubernetes label selectors, node selectors and tolerations. Pure. */
import type { V1LabelSelector, V1NodeSelector, V1Taint, V1Toleration } from "@kubernetes/client-node";
import type { KubeObject } from "../../../../lib/kube/objects";

export function matchesRequirement(
  { operator, values = [] }: { readonly operator: string; readonly values?: readonly string[] },
  value: string | undefined,
): boolean {
  if (value === undefined) return operator === "NotIn" || operator === "DoesNotExist";
  if (operator === "In") return values.includes(value);
  if (operator === "NotIn") return !values.includes(value);
  if (operator === "Gt") return Number(value) > Number(values[0]);
  if (operator === "Lt") return Number(value) < Number(values[0]);
  return operator === "Exists";
}

/** An absent selector matches nothing, and an empty one matches everything. */
export function matchesLabels(selector: V1LabelSelector | undefined, { metadata }: KubeObject): boolean {
  if (!selector) return false;
  const { matchLabels = {}, matchExpressions = [] } = selector;
  return (
    Object.entries(matchLabels).every(([key, value]) => metadata.labels?.[key] === value) &&
    matchExpressions.every((requirement) =>
      matchesRequirement(requirement, metadata.labels?.[requirement.key]),
    )
  );
}

/** An absent selector matches every node, and an empty term matches none. */
export function matchesNode(selector: V1NodeSelector | undefined, node: KubeObject): boolean {
  if (!selector) return true;
  return selector.nodeSelectorTerms.some(
    ({ matchExpressions = [], matchFields = [] }) =>
      matchExpressions.length + matchFields.length > 0 &&
      matchesLabels({ matchExpressions }, node) &&
      matchFields.every((requirement) => matchesRequirement(requirement, node.metadata.name)),
  );
}

export function isTolerated(taint: V1Taint, tolerations: readonly V1Toleration[] = []): boolean {
  if (taint.effect === "PreferNoSchedule") return true;
  return tolerations.some(
    ({ key = "", effect = "", operator, value = "" }) =>
      ["", taint.key].includes(key) &&
      ["", taint.effect].includes(effect) &&
      (operator === "Exists" || value === (taint.value ?? "")),
  );
}
