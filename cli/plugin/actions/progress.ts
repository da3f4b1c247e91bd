export interface ActionProgress {
  /** The current step. Without a terminal, one line is printed per step. */
  readonly step: string;
  /** Frequently changing figures, which are shown only in a terminal. */
  readonly detail?: string;
  /** Absent while the action is in progress. */
  readonly outcome?: { readonly succeeded: boolean; readonly result: string };
}

export const buildSucceededProgress = (result: string): ActionProgress => ({
  step: "done",
  outcome: { succeeded: true, result },
});
export const buildFailedProgress = (result: string): ActionProgress => ({
  step: "failed",
  outcome: { succeeded: false, result },
});

interface Status {
  readonly conditions?: readonly { readonly type: string; readonly message?: string }[];
}

export const getConditionMessage = (status: Status | undefined, type: string): string | undefined =>
  status?.conditions?.find((one) => one.type === type)?.message;

/**
 * Joins the distinct, non-empty parts, as in "Running 1/2: restart shop-1". Trailing figures such as ", 1Gi
 * of 2Gi, 50%" change at every poll, so they become the detail.
 */
export function buildRunningProgress(...parts: readonly (string | undefined)[]): ActionProgress {
  const text = [...new Set(parts.filter((part) => part !== undefined && part !== ""))].join(": ");
  const [step = "", ...figures] = text.split(/, (?=\d)/);
  return { step, ...(figures.length > 0 && { detail: figures.join(", ") }) };
}
