/** Converts validation problems into an admission decision, without depending on Pepr. */
import { formatAdmissionDenial, formatAdmissionWarnings, type ValidationProblem } from "../api/kinds/problem";

export type AdmissionDecision =
  | { readonly allowed: true; readonly warnings: string[] }
  | {
      readonly allowed: false;
      /** The HTTP status, which distinguishes an invalid object from a failure of the webhook. */
      readonly code: typeof INVALID_OBJECT_STATUS | typeof WEBHOOK_FAILURE_STATUS;
      readonly message: string;
      readonly warnings: string[];
    };

const INVALID_OBJECT_STATUS = 422;
/** The admission metrics count this status as a failure, not as a denial. */
export const WEBHOOK_FAILURE_STATUS = 500;

/**
 * Denies the request if there are errors, and lists all of them. Advice and the plan are always returned as
 * warnings.
 */
export function decideAdmission(problems: readonly ValidationProblem[]): AdmissionDecision {
  const message = formatAdmissionDenial(problems);
  return message === undefined
    ? { allowed: true, warnings: formatAdmissionWarnings(problems) }
    : { allowed: false, code: INVALID_OBJECT_STATUS, message, warnings: formatAdmissionWarnings(problems) };
}

/**
 * Runs a review and turns an exception into a readable denial. Pepr would report only "Action failed with
 * error: {}" (pepr.md, Admission).
 */
export async function runAdmissionReview(
  review: () => Promise<readonly ValidationProblem[]> | readonly ValidationProblem[],
): Promise<AdmissionDecision> {
  try {
    return decideAdmission(await review());
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    return {
      allowed: false,
      code: WEBHOOK_FAILURE_STATUS,
      message: `Porpoise could not validate this request: ${reason}. This is a bug; please report it.`,
      warnings: [],
    };
  }
}
