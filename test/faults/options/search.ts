/**
 * Finds a minimal failing subset by omitting successively smaller parts ("ddmin": A. Zeller, R. Hildebrandt,
 * Simplifying and Isolating Failure-Inducing Input, 2002). The functions are pure and the state is plain
 * data, so a search can be resumed.
 */
export interface DeltaDebugSearch<T> {
  /** The smallest set known to fail. */
  readonly harmful: readonly T[];
  readonly problem: string;
  /** The elements that the error message mentions. They are tried first, without the others. */
  readonly named: readonly T[];
  readonly parts: number;
  /** The part that is left out next. */
  readonly at: number;
}

export function startDeltaDebugSearch<T>(
  harmful: readonly T[],
  problem: string,
  isNamed: (one: T) => boolean = () => false,
): DeltaDebugSearch<T> {
  const named = harmful.filter(isNamed);
  return { harmful, problem, named: named.length < harmful.length ? named : [], parts: 2, at: 0 };
}

/** Returns undefined when `harmful` is minimal. */
export function selectNextSubset<T>({
  harmful,
  named,
  parts,
  at,
}: DeltaDebugSearch<T>): readonly T[] | undefined {
  if (harmful.length < 2 || at >= parts) return undefined;
  if (named.length > 0) return named;
  const size = harmful.length / parts;
  return harmful.filter((_, index) => Math.floor(index / size) !== at);
}

/** Records the result of trying the next subset. `problem` is undefined if it passed. */
export function advanceDeltaDebugSearch<T>(
  search: DeltaDebugSearch<T>,
  problem: string | undefined,
): DeltaDebugSearch<T> {
  const { harmful, named, parts, at } = search;
  if (problem !== undefined) {
    const fewer = selectNextSubset(search) ?? harmful;
    return {
      harmful: fewer,
      problem,
      named: [],
      parts: named.length > 0 ? 2 : Math.max(2, parts - 1),
      at: 0,
    };
  }
  if (named.length > 0) return { ...search, named: [] };
  if (at + 1 < parts || parts >= harmful.length) return { ...search, at: at + 1 };
  return { ...search, parts: Math.min(2 * parts, harmful.length), at: 0 };
}
