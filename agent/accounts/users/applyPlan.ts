/** Runs the statements of one resource. No failed statement holds up a revocation, a lock or a drop (docs/adr/0117). */
import { getScopeDatabase, ACCOUNT_DATABASES } from "../../../api/mysql/scopes";
import { getErrorMessage } from "../../../utils/errorMessage";
import {
  ER_LOCK_WAIT_TIMEOUT,
  getMysqlErrorNumber,
  isStatementRejected,
  killMysqlConnection,
  type MysqlSession,
} from "../../mysqld/connections/session";
import {
  abandonWithdrawals,
  beginWithdrawals,
  completeWithdrawals,
  NO_SUCH_TABLE,
} from "../../mysqld/withdrawal/table";
import type { DeclaredStateChange, PrivilegeChange } from "./change";
import type { KeyedPlan } from "./resourcePlan";
import { findLockHolder, type LockHolder } from "./lockHolder";

type Session = Pick<MysqlSession, "query" | "batch">;

/** Errors from repeating CREATE USER, DROP USER, CREATE DATABASE, DROP DATABASE or REVOKE. */
const ALREADY_APPLIED_ERRORS: readonly (number | undefined)[] = [1396, 1007, 1008, 1141, 1147, 1403];

/** Why some of a resource's changes were not made. */
export interface PlanFailure {
  /** MySQL's first error, other than a missing table or a lock wait. */
  readonly rejection?: string;
  readonly blocked?: BlockedChange;
  /** The grants whose table does not exist. */
  readonly waitingGrants: readonly PrivilegeChange[];
}

export interface BlockedChange {
  readonly description: string;
  /** The databases in which the statement takes locks. */
  readonly databases: readonly string[];
  readonly holder: LockHolder | undefined;
  readonly isWithdrawal: boolean;
}

export const listStatements = ({ sql, followUpSql }: DeclaredStateChange): string[] =>
  followUpSql === undefined ? [sql] : [sql, followUpSql];

/**
 * `onWithdrawn` is called once the withdrawal of access has been recorded for the other members. Returns undefined
 * if every statement succeeded.
 * @throws if mysqld does not respond
 */
export async function applyPlan(
  session: Session,
  plan: KeyedPlan,
  { limitMs, onWithdrawn }: { readonly limitMs: number; readonly onWithdrawn: () => Promise<void> },
): Promise<PlanFailure | undefined> {
  const failed: FailedChange[] = [];
  /** Whether each withdrawal that was begun has succeeded. */
  const withdrawals = new Map<DeclaredStateChange, boolean>();
  const changes = [...plan.changes];
  for (const change of changes) {
    if (failed.some((earlier) => dependsOn(change, earlier.change, plan))) continue;
    const withdraws = findWithdrawal(change, failed);
    try {
      if (withdraws) await beginWithdrawals(session, [withdraws]).then(() => withdrawals.set(change, false));
      await session.batch(listStatements(change), limitMs);
      if (withdraws) withdrawals.set(change, true);
    } catch (error) {
      if (!isStatementRejected(error)) throw error;
      failed.push(...(await classifyFailure(session, plan, { change, error })));
      if (change.fallback) changes.push(change.fallback);
    }
  }
  if ([...withdrawals.values()].includes(true)) await completeWithdrawals(session).then(onWithdrawn);
  else if (withdrawals.size > 0) await abandonWithdrawals(session);
  if (failed.length === 0) return undefined;
  const blocked = failed.flatMap((one) => one.blocked ?? []);
  return {
    rejection: failed.find((one) => one.rejection)?.rejection,
    blocked: blocked.find((one) => one.isWithdrawal) ?? blocked[0],
    waitingGrants: failed.flatMap((one) => one.waitingGrant ?? []),
  };
}

/** The statements for a database build on each other, as do those for a password. */
const dependsOn = (change: DeclaredStateChange, earlier: DeclaredStateChange, plan: KeyedPlan): boolean =>
  plan.isDatabase === true || (change.setsPassword === true && earlier.setsPassword === true);

/** A grant that waits for its table replaces nothing that a session caches. */
function findWithdrawal(
  change: DeclaredStateChange,
  failed: readonly FailedChange[],
): DeclaredStateChange["withdraws"] {
  const lacksGrant = failed.some((earlier) => earlier.change.grants && !earlier.waitingGrant);
  return change.withdraws ?? (lacksGrant ? change.withdrawsIfGrantFails : undefined);
}

interface FailedChange extends Pick<PlanFailure, "rejection" | "blocked"> {
  readonly change: DeclaredStateChange;
  readonly waitingGrant?: PrivilegeChange;
}

/** Returns nothing if the change had already been made. */
async function classifyFailure(
  session: Session,
  plan: KeyedPlan,
  { change, error }: { readonly change: DeclaredStateChange; readonly error: unknown },
): Promise<FailedChange[]> {
  const number = getMysqlErrorNumber(error);
  if (ALREADY_APPLIED_ERRORS.includes(number)) return [];
  if (number === ER_LOCK_WAIT_TIMEOUT)
    return [{ change, blocked: await explainLockWait(session, plan, change) }];
  if (change.grants && number === NO_SUCH_TABLE) return [{ change, waitingGrant: change.grants }];
  return [
    { change, rejection: `MySQL rejected a change (${change.description}): ${getErrorMessage(error)}` },
  ];
}

/** An account must not keep its access by holding a lock, so its own session is ended at once. */
async function explainLockWait(
  session: Session,
  { existingDatabase }: KeyedPlan,
  { description, grants, withdraws }: DeclaredStateChange,
): Promise<BlockedChange> {
  const granted = grants && getScopeDatabase(grants.scope);
  const databases =
    existingDatabase === undefined
      ? [...ACCOUNT_DATABASES, ...(granted ? [granted] : [])]
      : [existingDatabase];
  const holder = await findLockHolder(session, databases);
  if (holder && holder.user === withdraws?.user)
    await killMysqlConnection((sql) => session.query(sql), holder.id);
  return { description, databases, holder, isWithdrawal: withdraws !== undefined };
}
