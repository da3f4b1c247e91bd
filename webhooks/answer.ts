/** Converts validation problems into an admission decision, without depending on Pepr. */
import { formatDenial, formatWarnings, type Problem } from "../api/kinds/problem";

export type Answer =
  | { readonly allowed: true; readonly warnings: string[] }
  | {
      readonly allowed: false;
      /** The HTTP status, which distinguishes an invalid object from a failure of the webhook. */
      readonly code: typeof REFUSED | typeof BROKEN;
      readonly message: string;
      readonly warnings: string[];
    };

const REFUSED = 422;
/** The admission metrics count this status as a failure, not as a denial. */
export const BROKEN = 500;

/**
 * Denies the request if there are errors, and lists all of them. Advice and the plan are always returned as
 * warnings.
 */
export function answer(problems: readonly Problem[]): Answer {
  const message = formatDenial(problems);
  return message === undefined
    ? { allowed: true, warnings: formatWarnings(problems) }
    : { allowed: false, code: REFUSED, message, warnings: formatWarnings(problems) };
}

/**
 * Runs a review and turns an exception into a readable denial. Pepr would report only "Action failed with
 * error: {}" (pepr.md, Admission).
 */
export async function safely(
  review: () => Promise<readonly Problem[]> | readonly Problem[],
): Promise<Answer> {
  try {
    return answer(await review());
  } catch (cause) {
    const what = cause instanceof Error ? cause.message : String(cause);
    return {
      allowed: false,
      code: BROKEN,
      message: `Porpoise could not validate this request: ${what}. This is a bug; please report it.`,
      warnings: [],
    };
  }
}
