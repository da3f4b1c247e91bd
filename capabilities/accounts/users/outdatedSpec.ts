/**
 * A promotion must not restore access that was withdrawn at the source. A MySQLUser whose spec would do so gets no
 * access until that spec changes (docs/adr/0058). Pure.
 */
import { getAccountName } from "../../../api/kinds/mysqluser";
import { shouldExistInMysql } from "./desiredAccounts";
import { buildPendingOutcome, type AccountReconcileOutcome } from "./outcome";
import type { ReplicatedResource } from "./replicatedAccounts";
import { isUserResource, type AccountResource, type UserResource } from "./resources";

const getGeneration = ({ metadata }: AccountResource): number => metadata.generation ?? 1;

const hasOutdatedSpec = (user: UserResource): boolean =>
  user.status?.outdatedGeneration === getGeneration(user);

/**
 * Whether the resource is known to have no account to lose. Any other one may have missed the account's removal,
 * for example because its cluster was the source and has been down since.
 */
export const isNotAtSource = ({ status = {} }: UserResource): boolean =>
  status.notAtSource === true || (status.replicatedFrom === undefined && (status.hosts ?? []).length === 0);

export const wasDroppedAtSource = (
  user: UserResource,
  { inspected, waitsFor }: ReplicatedResource,
): boolean => waitsFor === undefined && inspected === undefined && !isNotAtSource(user);

const standsForAccount = ({ spec }: UserResource, { counterpart }: ReplicatedResource): boolean =>
  counterpart !== undefined || spec.adopt === true;

/** Returns `status.notAtSource` for a resource of a replica cluster. */
export function findNotAtSource(object: AccountResource, replicated: ReplicatedResource): true | undefined {
  if (!isUserResource(object)) return undefined;
  if (replicated.waitsFor !== undefined) return isNotAtSource(object) || undefined;
  return replicated.inspected && standsForAccount(object, replicated) ? undefined : true;
}

/** Returns `status.outdatedGeneration` for a resource of a replica cluster. */
export function findOutdatedGeneration(
  object: AccountResource,
  replicated: ReplicatedResource,
): number | undefined {
  if (!isUserResource(object) || !shouldExistInMysql(object)) return undefined;
  const { inspected } = replicated;
  const isOutdated = inspected
    ? inspected.addsAccess === true && standsForAccount(object, replicated)
    : wasDroppedAtSource(object, replicated) || hasOutdatedSpec(object);
  return isOutdated ? getGeneration(object) : undefined;
}

/**
 * Returns the resource with the spec that is applied. It has no privileges either, because it may be a role. A user
 * that still names its source could not be compared with it (`mayCompareWithSource`).
 */
export const withholdOutdatedAccess = (object: AccountResource): AccountResource =>
  isUserResource(object) && (hasOutdatedSpec(object) || object.status?.replicatedFrom !== undefined)
    ? { ...object, spec: { ...object.spec, grants: [], roles: [], locked: true } }
    : object;

export function reportOutdatedSpec(
  object: AccountResource,
  applied: AccountReconcileOutcome | undefined,
): AccountReconcileOutcome | undefined {
  if (
    applied?.phase !== "Ready" ||
    !isUserResource(object) ||
    !hasOutdatedSpec(object) ||
    !shouldExistInMysql(object)
  )
    return applied;
  const message = `Account ${getAccountName(object)} is locked and has no privileges, because this spec may allow more than the account had at the source cluster before the promotion. Correct the spec, or delete this MySQLUser. Any change to the spec applies it.`;
  return {
    ...applied,
    ...buildPendingOutcome(object, "SpecOutdated", message),
    isStuck: true,
    replication: { outdatedGeneration: getGeneration(object) },
  };
}
