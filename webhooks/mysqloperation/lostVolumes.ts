/**
 * Rejects operations that would lose data with their pods. A PVC that was deleted while in use disappears
 * with its pod, so only the controller may delete such pods, one at a time. If it cannot replace a volume, a
 * restart would lose the only copy.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { usesEphemeralStorage } from "../../api/kinds/ephemeralStorage";
import type { ValidationProblem } from "../../api/kinds/problem";
import { rejectOperationType } from "./typeRules";

/** With emptyDir storage, no member would be left to clone from. */
export function rejectEphemeralDataLoss(
  operation: MySQLOperation,
  { metadata, spec }: MySQLCluster,
  remedy: string,
): readonly ValidationProblem[] {
  if (!usesEphemeralStorage(spec)) return [];
  const problem = `${metadata.name} uses storage.emptyDir, so this operation would lose its data`;
  return [rejectOperationType(operation, problem, remedy)];
}

/** `lost` lists the deleted volumes of the pods that the operation would terminate. */
export function rejectDeletedVolumeLoss(
  operation: MySQLOperation,
  lost: readonly string[],
): readonly ValidationProblem[] {
  if (lost.length === 0) return [];
  const problem = `PVCs that were deleted while in use would be lost with their pods: ${lost.join(", ")}`;
  return [rejectOperationType(operation, problem, "Wait until StorageHealthy is True.")];
}
