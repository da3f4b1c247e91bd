/**
 * RBAC permissions, which are declared by the code that needs them. They determine the controller's watches,
 * the rules in package.json from which the roles are installed, and docs/rbac.md. Pure.
 */

export const RBAC_VERBS = ["get", "list", "watch", "create", "update", "patch", "delete"] as const;
export type RbacVerb = (typeof RBAC_VERBS)[number];

export interface RbacPermission {
  readonly apiVersion: string;
  readonly kinds: readonly string[];
  readonly subresource?: "status" | "resize" | "finalizers" | "restricted";
  /** Restricts the permission to these objects. Except for the request history, they belong to the installation. */
  readonly names?: readonly string[];
  /**
   * With `watch`, the controller caches its clusters' objects of these kinds, and each change triggers a
   * reconcile.
   */
  readonly verbs: readonly RbacVerb[];
  /** Why the permission is needed. It completes a sentence in docs/rbac.md that starts with "The account". */
  readonly reason: string;
}

/** The verbs for objects that the controller applies, watches, and deletes when they are no longer needed. */
export const MANAGED_RESOURCE_VERBS: readonly RbacVerb[] = RBAC_VERBS.filter((verb) => verb !== "update");
