/**
 * RBAC permissions, which are declared by the code that needs them. They determine the controller's watches,
 * the rules in package.json from which the roles are installed, and docs/rbac.md. Pure.
 */

export const VERBS = ["get", "list", "watch", "create", "update", "patch", "delete"] as const;
export type Verb = (typeof VERBS)[number];

export interface Right {
  readonly apiVersion: string;
  readonly kinds: readonly string[];
  /** Restricts the permission to a subresource. */
  readonly part?: "status" | "resize" | "finalizers" | "restricted";
  /** Restricts the permission to these objects, which belong to the installation. */
  readonly names?: readonly string[];
  /**
   * With `watch`, the controller caches its clusters' objects of these kinds, and each change triggers a
   * reconcile.
   */
  readonly verbs: readonly Verb[];
  /** Why the permission is needed. It completes a sentence in docs/rbac.md that starts with "The account". */
  readonly why: string;
}

/** The verbs for objects that the controller applies, watches, and deletes when they are no longer needed. */
export const KEEP: readonly Verb[] = VERBS.filter((verb) => verb !== "update");
