/** Remembers which resources could not be applied, and decides when another attempt is worthwhile. */
import { quoteString } from "../../../api/mysql/quote";
import { parseTableScope } from "../../../api/mysql/scopes";
import { computeBackoffMs } from "../../../utils/backoff";
import type { MysqlSession } from "../../mysqld/connections/session";
import type { PlanFailure } from "./applyPlan";
import { findLockHolder, type LockHolder } from "./lockHolder";
import type { KeyedPlan } from "./resourcePlan";

const QUERY_TIMEOUT_MS = 10_000;
/** Each attempt holds up the clients of a database for a second, so attempts behind changing locks become rare. */
const LOCK_BACKOFF = { initialMs: 500, maxMs: 30_000 } as const;

interface RecordedFailure {
  readonly failure: PlanFailure;
  /** The digest of the resource. An edit is attempted at once. */
  readonly digest: string | undefined;
  readonly attempts: number;
  readonly notBeforeMs: number;
  /** The lock has been released. */
  readonly isDue: boolean;
}

export class PlanFailures {
  private readonly byKey = new Map<string, RecordedFailure>();

  get(key: string): PlanFailure | undefined {
    return this.byKey.get(key)?.failure;
  }

  record(key: string, digest: string | undefined, failure: PlanFailure | undefined): void {
    if (!failure) return void this.byKey.delete(key);
    const attempts = failure.blocked ? (this.byKey.get(key)?.attempts ?? 0) + 1 : 0;
    const notBeforeMs = performance.now() + computeBackoffMs(LOCK_BACKOFF, attempts);
    this.byKey.set(key, { failure, digest, attempts, notBeforeMs, isDue: false });
  }

  /** Forgets the resources that have changed or have nothing left to apply. `pending` has the others' digests. */
  retain(pending: ReadonlyMap<string, string | undefined>): void {
    for (const [key, { digest }] of this.byKey)
      if (!pending.has(key) || pending.get(key) !== digest) this.byKey.delete(key);
  }

  /** A withdrawal waits only for a lock that it needs itself, and not for one that holds up a grant. */
  isWaitingForLock({ key, changes }: Pick<KeyedPlan, "key" | "changes">): boolean {
    const { failure, isDue } = this.byKey.get(key) ?? {};
    if (!failure?.blocked || isDue) return false;
    return failure.blocked.isWithdrawal || !changes.some(({ withdraws }) => withdraws);
  }

  /** Returns true if a lock has been released or an awaited table now exists. @throws the server's error */
  async hasProgress(session: Pick<MysqlSession, "query">): Promise<boolean> {
    const holders = new Map<string, LockHolder | undefined>();
    for (const [key, recorded] of this.byKey) {
      const { blocked } = recorded.failure;
      if (!blocked || performance.now() < recorded.notBeforeMs) continue;
      const databases = JSON.stringify(blocked.databases);
      if (!holders.has(databases)) holders.set(databases, await findLockHolder(session, blocked.databases));
      const isHeld = blocked.holder !== undefined && holders.get(databases)?.lockId === blocked.holder.lockId;
      if (!isHeld && this.byKey.get(key) === recorded) this.byKey.set(key, { ...recorded, isDue: true });
    }
    const all = [...this.byKey.values()];
    if (all.some(({ isDue }) => isDue)) return true;
    const tables = all.flatMap(({ failure }) =>
      failure.waitingGrants.flatMap(({ scope }) => parseTableScope(scope) ?? []),
    );
    return (await selectExistingTables(session, tables)).length > 0;
  }
}

interface TableName {
  readonly database: string;
  readonly table: string;
}

/** @throws the server's error */
export async function selectExistingTables<T extends TableName>(
  session: Pick<MysqlSession, "query">,
  tables: readonly T[],
): Promise<T[]> {
  if (tables.length === 0) return [];
  const quote = ({ database, table }: TableName): string =>
    `(${quoteString(database)}, ${quoteString(table)})`;
  const rows = await session.query(
    `SELECT table_schema db, table_name name FROM information_schema.tables WHERE (table_schema, table_name) IN (${[...new Set(tables.map(quote))].join(", ")})`,
    QUERY_TIMEOUT_MS,
  );
  const existing = new Set(rows.map(({ db, name }) => quote({ database: String(db), table: String(name) })));
  return tables.filter((one) => existing.has(quote(one)));
}
