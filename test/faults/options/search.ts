/**
 * Finds a minimal failing subset by omitting successively smaller parts ("ddmin": A. Zeller, R. Hildebrandt,
 * Simplifying and Isolating Failure-Inducing Input, 2002). The functions are pure and the state is plain
 * data, so a search can be resumed.
 */
export interface DeltaDebugSearch<T> {
  /** The smallest set known to fail. */
  readonly failingSet: readonly T[];
  readonly problem: string;
  /** The elements that the error message mentions. They are tried first, without the others. */
  readonly suspects: readonly T[];
  readonly partCount: number;
  /** The part that is left out next. */
  readonly nextOmittedPart: number;
}

export function startDeltaDebugSearch<T>(
  failingSet: readonly T[],
  problem: string,
  isNamed: (one: T) => boolean = () => false,
): DeltaDebugSearch<T> {
  const named = failingSet.filter(isNamed);
  return {
    failingSet,
    problem,
    suspects: named.length < failingSet.length ? named : [],
    partCount: 2,
    nextOmittedPart: 0,
  };
}

/** Returns undefined when `failingSet` is minimal. */
export function selectNextSubset<T>({
  failingSet,
  suspects,
  partCount,
  nextOmittedPart,
}: DeltaDebugSearch<T>): readonly T[] | undefined {
  if (failingSet.length < 2 || nextOmittedPart >= partCount) return undefined;
  if (suspects.length > 0) return suspects;
  const size = failingSet.length / partCount;
  return failingSet.filter((_, index) => Math.floor(index / size) !== nextOmittedPart);
}

/** Records the result of trying the next subset. `problem` is undefined if it passed. */
export function advanceDeltaDebugSearch<T>(
  search: DeltaDebugSearch<T>,
  problem: string | undefined,
): DeltaDebugSearch<T> {
  const { failingSet, suspects, partCount, nextOmittedPart } = search;
  if (problem !== undefined) {
    const fewer = selectNextSubset(search) ?? failingSet;
    return {
      failingSet: fewer,
      problem,
      suspects: [],
      partCount: suspects.length > 0 ? 2 : Math.max(2, partCount - 1),
      nextOmittedPart: 0,
    };
  }
  if (suspects.length > 0) return { ...search, suspects: [] };
  if (nextOmittedPart + 1 < partCount || partCount >= failingSet.length)
    return { ...search, nextOmittedPart: nextOmittedPart + 1 };
  return { ...search, partCount: Math.min(2 * partCount, failingSet.length), nextOmittedPart: 0 };
}
