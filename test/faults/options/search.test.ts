import { expect, test } from "vitest";
import { advanceDeltaDebugSearch, startDeltaDebugSearch, selectNextSubset } from "./search";

const ALL = Array.from({ length: 80 }, (_, at) => at);

/** Runs a search in which a subset fails if it contains all `culprits`. */
function find(
  culprits: readonly number[],
  named: readonly number[] = [],
): { found: number[]; trials: number } {
  const fails = (some: readonly number[]) => culprits.every((one) => some.includes(one));
  let search = startDeltaDebugSearch(ALL, "mysqld exited", (one) => named.includes(one));
  let trials = 0;
  for (let some = selectNextSubset(search); some !== undefined; some = selectNextSubset(search)) {
    search = advanceDeltaDebugSearch(search, fails(some) ? "mysqld exited" : undefined);
    trials += 1;
  }
  return { found: [...search.failingSet], trials };
}

test("finds any single culprit among 80 elements in fewer than 15 trials", () => {
  for (const one of ALL) {
    const { found, trials } = find([one]);
    expect(found).toEqual([one]);
    expect(trials).toBeLessThan(15);
  }
});

test("tries an element named in the error first, and still finds the culprit if that hint is wrong", () => {
  expect(find([33], [33])).toEqual({ found: [33], trials: 1 });
  expect(find([33], [34]).found).toEqual([33]);
});

test.each([[[3, 77]], [[0, 1]], [[10, 40, 70]]])(
  "finds the elements %j, which fail only in combination",
  (culprits) => {
    expect(find(culprits).found).toEqual(culprits);
  },
);
