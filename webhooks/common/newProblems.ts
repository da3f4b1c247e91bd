import type { ValidationProblem } from "../../api/kinds/problem";

/**
 * Returns the problems that `check` finds in `next` but not in `previous`. A stored object therefore stays
 * editable, and advice is given once. Positions in lists are ignored, so that other items can be added.
 */
export function findNewProblems<T>(
  check: (object: T) => readonly ValidationProblem[],
  { next, previous }: { readonly next: T; readonly previous?: T },
): ValidationProblem[] {
  const identify = ({ path, message }: ValidationProblem): string =>
    [...path.filter((part) => typeof part === "string"), message].join(" ");
  const known = new Set(previous === undefined ? [] : check(previous).map(identify));
  return check(next).filter((problem) => !known.has(identify(problem)));
}
