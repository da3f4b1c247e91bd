/**
 * Sets the Pod Security Standard of the operator's namespace. All Pepr modules share that namespace, and the
 * pods of other modules violate "restricted". If it were enforced, they could not be recreated after an
 * eviction.
 */
import type { KubernetesManifest } from "./manifest";

const STANDARD = "restricted";
const label = (mode: string): string => `pod-security.kubernetes.io/${mode}`;

/** Labels a namespace so that violating pods are reported but still admitted. */
export const addPodSecurityWarnings = (namespace: KubernetesManifest): KubernetesManifest =>
  addModeLabels(namespace, ["audit", "warn"]);

/** Labels a namespace so that violating pods are rejected. Use it only if no other module runs there. */
export const enforcePodSecurity = (namespace: KubernetesManifest): KubernetesManifest =>
  addModeLabels(namespace, ["enforce"]);

export function isPodSecurityEnforced({ metadata }: Pick<KubernetesManifest, "metadata">): boolean {
  return metadata.labels?.[label("enforce")] === STANDARD;
}

/** The command with which a user turns enforcement off. */
export const RELAX_POD_SECURITY_COMMAND = `kubectl label namespace pepr-system ${label("enforce")}-`;

function addModeLabels(manifest: KubernetesManifest, modes: readonly string[]): KubernetesManifest {
  const { metadata } = manifest;
  const labels = { ...metadata.labels, ...Object.fromEntries(modes.map((mode) => [label(mode), STANDARD])) };
  return { ...manifest, metadata: { ...metadata, labels } };
}
