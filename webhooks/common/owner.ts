/** Ensures that one resource manages each account or database. Two would keep undoing each other's work. */
import type { ApiObject } from "../../api/kinds/object";
import { refuse, type Problem } from "../../api/kinds/problem";

/** Lists what a resource manages in its cluster: accounts such as api@%, or a database name. */
type Claims<T> = (object: T) => readonly string[];

interface Owned<T> {
  readonly next: T;
  readonly previous?: T;
  /** Other resources that refer to the same cluster. */
  readonly siblings: readonly T[];
  readonly claims: Claims<T>;
}

/**
 * Rejects a new claim that a sibling already holds. Existing claims are not checked, so that they cannot
 * block an unrelated edit. When the controller revalidates (a stored object without `previous`), the older
 * object is the owner.
 */
export function validateOwner<T extends ApiObject<string, { readonly cluster: string }>>({
  next,
  previous,
  siblings,
  claims,
}: Owned<T>): Problem[] {
  const had = previous === undefined ? [] : claims(previous);
  for (const claim of claims(next).filter((one) => !had.includes(one))) {
    const owner = siblings.find(
      (one) => claims(one).includes(claim) && (previous !== undefined || !isOlder(next, one)),
    );
    if (owner === undefined) continue;
    const what = `${claim} in cluster ${next.spec.cluster} is already managed by ${owner.kind} ${nameOf(owner)}`;
    return [refuse(["spec", "name"], what, { remedy: "Edit that resource instead." })];
  }
  return [];
}

/**
 * Compares stored objects only: a request for a new object or claim always loses, whatever its timestamp. Of
 * two objects created in the same second, neither is older, so the controller passes only the earlier
 * siblings (capabilities/users/judge.ts).
 */
function isOlder(one: ApiObject, other: ApiObject): boolean {
  const [made, otherMade] = [one, other].map(({ metadata }) => metadata.creationTimestamp);
  if (one.metadata.resourceVersion === undefined || made === undefined || otherMade === undefined)
    return false;
  return made < otherMade;
}

const nameOf = ({ metadata }: ApiObject): string => `${metadata.namespace}/${metadata.name}`;
