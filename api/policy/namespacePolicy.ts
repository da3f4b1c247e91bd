/** Reads the production policy's mode and exemptions from a Namespace (docs/policy.md). Pure. */
import { ANNOTATION, LABEL } from "../kinds/labels";
import type { KubernetesMetadata } from "../kinds/metadata";
import { POLICY_RULES } from "./rules";

export interface NamespacePolicy {
  readonly mode: "none" | "warn" | "enforce";
  /** Each entry is a rule's name, or "cluster/rule" for a single cluster. */
  readonly exemptions: readonly string[];
  /** Describes the values that are probably misspelt. */
  readonly mistakes: readonly string[];
}

/** As in Pod Security Admission, an unknown mode enforces, so that a typo does not turn the policy off. */
export function parseNamespacePolicy({ name, labels, annotations }: KubernetesMetadata): NamespacePolicy {
  const label = labels?.[LABEL.policy];
  const mode = label === undefined ? "none" : label === "warn" ? "warn" : "enforce";
  const exemptions = (annotations?.[ANNOTATION.policyExemptions] ?? "").split(/[\s,]+/).filter(Boolean);
  const mistakes = exemptions
    .filter((entry) => !POLICY_RULES.some((rule) => rule.name === entry.replace(/^[^/]+\//, "")))
    .map((entry) => `${ANNOTATION.policyExemptions} of namespace ${name} names no rule; got ${entry}.`);
  if (mode === "enforce" && label !== mode)
    mistakes.push(
      `${LABEL.policy} of namespace ${name} must be warn or enforce; got "${label}", which counts as enforce.`,
    );
  return { mode, exemptions, mistakes };
}

export const isRuleExempted = (
  { exemptions }: Pick<NamespacePolicy, "exemptions">,
  cluster: string,
  rule: string,
): boolean => exemptions.includes(rule) || exemptions.includes(`${cluster}/${rule}`);

/** Precedes the rule's name in the messages of admission. */
export const POLICY_VIOLATION_TEXT = "violates production policy rule";
export const UNREADABLE_POLICY_TEXT = `Porpoise could not read the label ${LABEL.policy}`;

/** Returns true if admission read the namespace's policy and enforced it. A denial carries nothing but text. */
export const isPolicyDenial = (message: string): boolean =>
  message.includes(POLICY_VIOLATION_TEXT) && !message.includes(UNREADABLE_POLICY_TEXT);
