/** What the oracle observes on a server, and how two observations differ. Pure. */

export type FactKind =
  | "definition"
  | "foreign key"
  | "trigger"
  | "definer"
  | "event status"
  | "values"
  | "generated values"
  | "index"
  | "full-text index"
  | "integrity"
  | "counter"
  | "result"
  | "account";

export interface Fact {
  /** Empty for an account. */
  readonly database: string;
  /** A table, view, routine, event or account, or empty for the database itself. A trigger is part of its table. */
  readonly name: string;
  readonly kind: FactKind;
  /** The column, index or other part of the object. */
  readonly part: string;
  readonly value: string;
}

export interface Difference extends Omit<Fact, "value"> {
  readonly expected: string | undefined;
  readonly actual: string | undefined;
}

export const formatObjectName = ({ database, name }: Pick<Fact, "database" | "name">): string =>
  [database, name].filter(Boolean).join(".");

export const identifyFact = (fact: Omit<Fact, "value">): string =>
  `${formatObjectName(fact)}: ${fact.kind} ${fact.part}`.trim();

/** A counter may be higher than expected, because that leaves a gap but never issues an ID twice. */
export function matchesValue(
  kind: FactKind,
  expected: string | undefined,
  actual: string | undefined,
): boolean {
  if (kind !== "counter" || expected === undefined || actual === undefined) return expected === actual;
  return BigInt(actual) >= BigInt(expected);
}

export function findDifferences(expectedFacts: readonly Fact[], actualFacts: readonly Fact[]): Difference[] {
  const index = (facts: readonly Fact[]) => new Map(facts.map((fact) => [identifyFact(fact), fact]));
  const [before, after] = [index(expectedFacts), index(actualFacts)];
  return [...new Map([...before, ...after])].flatMap(([key, { value: _, ...subject }]) => {
    const [expected, actual] = [before.get(key)?.value, after.get(key)?.value];
    return matchesValue(subject.kind, expected, actual) ? [] : [{ ...subject, expected, actual }];
  });
}

/** Shows both values from shortly before the first character that differs. */
export function formatDifference(difference: Difference): string {
  const { expected = "(absent)", actual = "(absent)" } = difference;
  let at = 0;
  while (at < expected.length && expected[at] === actual[at]) at += 1;
  const excerpt = (text: string): string => text.slice(Math.max(0, at - 30), at + 60);
  return `${identifyFact(difference)}: expected «${excerpt(expected)}», got «${excerpt(actual)}»`;
}
