/** The value of the `porpoise.dev/user` label, which ties a Secret to its MySQLUser. */
import { createHash } from "node:crypto";
import type { KubeObject } from "../../kube/objects";

const LONGEST = 63;

/**
 * Shortens a long name to a prefix and a digest. Object names cannot contain the underscore between them, so
 * the result never equals another MySQLUser's name.
 */
export function userLabel({ metadata: { name } }: Pick<KubeObject, "metadata">): string {
  if (name.length <= LONGEST) return name;
  const digest = createHash("sha256").update(name).digest("hex").slice(0, 32);
  return `${name.slice(0, LONGEST - digest.length - 1)}_${digest}`;
}

export const isShortened = (label: string): boolean => label.includes("_");
