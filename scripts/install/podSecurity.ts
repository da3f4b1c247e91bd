/**
 * Sets the Pod Security Standard of the operator's namespace. All Pepr modules share that namespace, and the
 * pods of other modules violate "restricted". If it were enforced, they could not be recreated after an
 * eviction.
 */
import type { Manifest } from "./manifest";

const STANDARD = "restricted";
const label = (mode: string): string => `pod-security.kubernetes.io/${mode}`;

/** Labels a namespace so that violating pods are reported but still admitted. */
export const advised = (namespace: Manifest): Manifest => withModes(namespace, ["audit", "warn"]);

/** Labels a namespace so that violating pods are rejected. Use it only if no other module runs there. */
export const enforced = (namespace: Manifest): Manifest => withModes(namespace, ["enforce"]);

export function isEnforced({ metadata }: Pick<Manifest, "metadata">): boolean {
  return metadata.labels?.[label("enforce")] === STANDARD;
}

/** The command with which a user turns enforcement off. */
export const RELAX = `kubectl label namespace pepr-system ${label("enforce")}-`;

function withModes(manifest: Manifest, modes: readonly string[]): Manifest {
  const { metadata } = manifest;
  const labels = { ...metadata.labels, ...Object.fromEntries(modes.map((mode) => [label(mode), STANDARD])) };
  return { ...manifest, metadata: { ...metadata, labels } };
}
