/** Security contexts that satisfy the "restricted" Pod Security level. */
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
