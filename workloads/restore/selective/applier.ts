/** Applies only the selected tables' changes, on a server that lacks the files of the other tables (ADR 0163). */
import { formatGtidSet, parseGtidSet, subtractGtidSet, type GtidSet } from "../../../api/mysql/gtid";
import { quoteQualifiedName } from "../../../api/mysql/quote";
import { formatTableName } from "../../../api/mysql/tableName";
import { getErrorMessage } from "../../../utils/errorMessage";
import { translateDiskError } from "../../job/diskErrors";
import type { SqlQueryFunction } from "../../job/mysqld";
import type { BinlogApplier } from "../replay/applier";
import { FOREIGN_KEYS_QUERY, ForeignKeyGraph, parseForeignKeyLink } from "./foreignKeys";
import { SelectiveLogRewriter } from "./rewrite";
import { FullRestoreNeededError, type SelectiveScope } from "./scope";
import { StatementSelector } from "./statements";

interface SelectiveApplierOptions {
  readonly scope: SelectiveScope;
  readonly skippedGtids: GtidSet;
  readonly signal: AbortSignal;
}

/** Any failure of such a server may be due to an absent table. The worker's prefix names a renumbered GTID. */
export const explainServerFailure = (cause: unknown): FullRestoreNeededError =>
  new FullRestoreNeededError(
    `MySQL failed without the other tables: ${getErrorMessage(cause).replace(/^.*?end_log_pos \d+; /, "")}`,
    { cause },
  );

export class SelectiveApplier {
  private constructor(
    private readonly applier: BinlogApplier,
    private readonly rewriter: SelectiveLogRewriter,
    private readonly signal: AbortSignal,
  ) {}

  /** @throws FullRestoreNeededError, or the server's error */
  static prepare(applier: BinlogApplier, options: SelectiveApplierOptions): Promise<SelectiveApplier> {
    const { scope, skippedGtids, signal } = options;
    return applier.server.inOneSession(async (query) => {
      const [executed] = await query("SELECT @@GLOBAL.gtid_executed gtids");
      const foreignKeys = new ForeignKeyGraph(
        (await query(FOREIGN_KEYS_QUERY)).map(parseForeignKeyLink),
        scope,
      );
      await dropNeighbours(query, foreignKeys, scope);
      const statements = new StatementSelector(scope, foreignKeys, await listTriggers(query, scope));
      const rules = { scope, foreignKeys, statements, skippedGtids };
      const rewriter = new SelectiveLogRewriter(rules, parseGtidSet(String(executed?.["gtids"])));
      return new SelectiveApplier(applier, rewriter, signal);
    });
  }

  /** The source's transactions that have been replayed or omitted, and those of the backup. */
  get executedGtids(): GtidSet {
    return this.rewriter.executedGtids;
  }

  readonly query: SqlQueryFunction = (statement) => this.applier.query(statement);

  /** Like `BinlogApplier.apply`. @throws FullRestoreNeededError */
  async apply(
    files: readonly string[],
    gtids: GtidSet,
    onProgress: (applied: number) => void,
  ): Promise<void> {
    const { applier, rewriter, signal } = this;
    const { logs } = applier;
    const rewritten = files.map((file) => `${file}.selected`);
    for (const file of files) {
      const read = () => logs.read(file, signal);
      await rewriter.rewrite(read, logs, `${file}.selected`).catch((error: unknown) => {
        throw translateDiskError(error) ?? error;
      });
      await logs.remove(file);
    }
    const missing = subtractGtidSet(gtids, rewriter.executedGtids);
    if (missing.size > 0) throw new Error(`the binary logs do not contain ${formatGtidSet(missing)}`);
    const assigned = rewriter.renumberer.takeAssigned();
    if (assigned.size > 0)
      return applier.apply(rewritten, assigned, onProgress).catch((cause: unknown) => {
        throw explainServerFailure(cause);
      });
    for (const file of rewritten) await logs.remove(file);
    onProgress(1);
  }
}

/**
 * MySQL supports a foreign key to a table that does not exist, but can crash on one to a table without its file.
 * The selected tables keep their keys.
 */
async function dropNeighbours(
  query: SqlQueryFunction,
  { neighbours }: ForeignKeyGraph,
  scope: SelectiveScope,
): Promise<void> {
  const [first] = neighbours;
  if (!first) return;
  // The restore rejects such a key unless it was dropped in time, which only a full replay shows.
  if (scope.hasEntireDatabases)
    throw new FullRestoreNeededError(
      `in the backup, a foreign key links the selected databases to ${formatTableName(first)}`,
    );
  // Only a prepared XA transaction can hold a lock here, and it never releases it.
  await query("SET SESSION foreign_key_checks=0, lock_wait_timeout=1, innodb_lock_wait_timeout=1");
  const tables = neighbours.map(({ database, name }) => quoteQualifiedName(database, name));
  await query(`DROP TABLE IF EXISTS ${tables.join(", ")}`);
}

async function listTriggers(query: SqlQueryFunction, scope: SelectiveScope): Promise<string[]> {
  const rows = await query(
    "SELECT trigger_name name, event_object_schema db, event_object_table owner FROM information_schema.triggers",
  );
  return rows
    .filter(({ db, owner }) => scope.hasTable({ database: String(db), name: String(owner) }))
    .map(({ name }) => String(name));
}
