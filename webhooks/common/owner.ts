/** Ensures that one resource manages each account or database. Two would keep undoing each other's work. */
import type { PorpoiseResource } from "../../api/kinds/object";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";

/** Lists what a resource manages in its cluster: accounts such as api@%, or a database name. */
type Claims<T> = (object: T) => readonly string[];

interface OwnershipInput<T> {
  readonly next: T;
  readonly previous?: T;
  /** Other resources that refer to the same cluster. */
  readonly siblings: readonly T[];
  readonly listClaims: Claims<T>;
  readonly remedy?: string;
}

/**
 * Rejects a new claim that a sibling already holds. Existing claims are not checked, so that they cannot
 * block an unrelated edit. When the controller revalidates (a stored object without `previous`), the older
 * object is the owner.
 */
export function validateSingleOwner<T extends PorpoiseResource<string, { readonly cluster: string }>>({
  next,
  previous,
  siblings,
  listClaims,
  remedy = "Edit that resource instead.",
}: OwnershipInput<T>): ValidationProblem[] {
  const previousClaims = previous === undefined ? [] : listClaims(previous);
  for (const claim of listClaims(next).filter((one) => !previousClaims.includes(one))) {
    const owner = siblings.find(
      (one) => listClaims(one).includes(claim) && (previous !== undefined || !isOlder(next, one)),
    );
    if (owner === undefined) continue;
    const problem = `${claim} in cluster ${next.spec.cluster} is already managed by ${owner.kind} ${formatNamespacedName(owner)}`;
    return [rejectField(["spec", "name"], problem, { remedy })];
  }
  return [];
}

/**
 * Compares stored objects only: a request for a new object or claim always loses, whatever its timestamp. Of
 * two objects created in the same second, neither is older, so the controller passes only the earlier
 * siblings (capabilities/accounts/users/classify.ts).
 */
function isOlder(one: PorpoiseResource, other: PorpoiseResource): boolean {
  const [created, otherCreated] = [one, other].map(({ metadata }) => metadata.creationTimestamp);
  if (one.metadata.resourceVersion === undefined || created === undefined || otherCreated === undefined)
    return false;
  return created < otherCreated;
}

const formatNamespacedName = ({ metadata }: PorpoiseResource): string =>
  `${metadata.namespace}/${metadata.name}`;
