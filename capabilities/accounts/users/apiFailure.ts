/**
 * Describes a failed Kubernetes API request for one MySQLUser or MySQLDatabase. It blocks only that resource,
 * whose condition quotes Kubernetes' message.
 */
import type { ConditionReason } from "../../../api/kinds/conditions";
import { getErrorMessage } from "../../../utils/errorMessage";
import { findPersistentApiRejection } from "../../../lib/kube/errors";
import { computeBackoffMs } from "../../../utils/backoff";

export interface AccountApiFailure {
  readonly reason: ConditionReason;
  readonly message: string;
  /** Set if the failure may be transient, in which case an up-to-date resource stays Ready. */
  readonly isTransient?: true;
}

/** `failures` counts consecutive failures, including this one. */
export function classifyAccountApiFailure(error: unknown, failures = 1): AccountApiFailure {
  const refusal = findPersistentApiRejection([error]);
  if (refusal) return refusal;
  const message = `A Kubernetes API request failed and will be retried: ${getErrorMessage(error)}`;
  return { reason: "Unreachable", message, ...(failures === 1 && { isTransient: true }) };
}

const RETRY_BACKOFF = { initialMs: 5_000, maxMs: 60_000 };

/** Each resource backs off, because one cause can make thousands of them fail. */
export const computeAccountRetryMs = (failures: number): number =>
  computeBackoffMs(RETRY_BACKOFF, failures - 1);
