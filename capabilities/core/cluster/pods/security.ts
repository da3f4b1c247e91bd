/** Security contexts that satisfy the "restricted" Pod Security level. */
import { createHash } from "node:crypto";
import type { V1PodSecurityContext, V1SecurityContext } from "@kubernetes/client-node";

/** The "mysql" user in the MySQL images. */
const MYSQL_UID = 999;
/** Secret files are readable through the pod's fsGroup, and not by others. */
export const SECRET_FILE_MODE = 0o440;

export const POD_SECURITY_CONTEXT: V1PodSecurityContext = {
  runAsNonRoot: true,
  runAsUser: MYSQL_UID,
  runAsGroup: MYSQL_UID,
  fsGroup: MYSQL_UID,
  fsGroupChangePolicy: "OnRootMismatch",
  seccompProfile: { type: "RuntimeDefault" },
};

export const CONTAINER_SECURITY_CONTEXT: V1SecurityContext = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ["ALL"] },
};

/** A third of SELinux's 1,024 categories. */
const CATEGORIES_PER_RANGE = 341;

/**
 * Returns the SELinux level of a namespace's pods (ADR 0091). The result must never change, because pods of
 * different releases share volumes. Container runtimes assign two random categories, so three cannot equal theirs.
 */
export function deriveSelinuxLevel(namespace: string): string {
  const digest = createHash("sha256").update(namespace).digest();
  const categories = [0, 1, 2].map(
    (range) => range * CATEGORIES_PER_RANGE + (digest.readUInt16BE(2 * range) % CATEGORIES_PER_RANGE),
  );
  return `s0:${categories.map((category) => `c${category}`).join(",")}`;
}
