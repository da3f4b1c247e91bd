/** Stops a Job whose data differs from its source, unless the user has accepted that (ADR 156). */
import {
  acceptsDifference,
  type AcceptedDifference,
  type DifferenceKind,
} from "../../api/kinds/dataDifferences";
import type { JobProgressTracker } from "./progress";

export interface DataFinding {
  /** Absent if nothing is known to differ, in which case the finding is only a warning. */
  readonly kind?: DifferenceKind | undefined;
  /** Complete sentences that end with their list of objects, because a long message is truncated. */
  readonly message: string;
}

export type KnownDifference = DataFinding & { readonly kind: DifferenceKind };

/** Leaves room in the termination message and in the status for the way to accept the differences. */
const MAX_ERROR_LENGTH = 2_000;

export class UnacceptedDifferenceError extends Error {
  /** @param differences the value of `acceptDifferences` with which the Job gets past this point */
  constructor(
    messages: readonly string[],
    readonly differences: readonly AcceptedDifference[],
    problem = "the data differs from its source",
  ) {
    const length = Math.floor(MAX_ERROR_LENGTH / messages.length);
    const shown = messages.map((one) => (one.length > length ? `${one.slice(0, length)}…` : one));
    super(`${problem}. ${shown.join(" ")}`);
  }
}

/** Reports the findings as warnings. @throws UnacceptedDifferenceError */
export function reportFindings(
  findings: readonly DataFinding[],
  { acceptDifferences: accepted = [] }: { readonly acceptDifferences?: readonly AcceptedDifference[] },
  progress: Pick<JobProgressTracker, "warn">,
): void {
  // The log has the complete lists, even if the Job fails.
  for (const { message } of findings) progress.warn?.(message);
  const refused = findings.filter(({ kind }) => kind !== undefined && !acceptsDifference(accepted, kind));
  if (refused.length === 0) return;
  throw new UnacceptedDifferenceError(
    refused.map(({ message }) => message),
    [...new Set([...accepted, ...refused.flatMap(({ kind }) => kind ?? [])])],
  );
}
