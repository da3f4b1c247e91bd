/** The value of the `porpoise.dev/user` label, which ties a Secret to its MySQLUser. */
import { createHash } from "node:crypto";
import type { KubeObject } from "../../../lib/kube/objects";

const MAX_LABEL_LENGTH = 63;

/**
 * Shortens a long name to a prefix and a digest. Object names cannot contain the underscore between them, so
 * the result never equals another MySQLUser's name.
 */
export function getUserLabelValue({ metadata: { name } }: Pick<KubeObject, "metadata">): string {
  if (name.length <= MAX_LABEL_LENGTH) return name;
  const digest = createHash("sha256").update(name).digest("hex").slice(0, 32);
  return `${name.slice(0, MAX_LABEL_LENGTH - digest.length - 1)}_${digest}`;
}

export const isShortenedUserLabel = (label: string): boolean => label.includes("_");
