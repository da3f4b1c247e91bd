/** Rewrites a binary log for a selective restore of database `lab`, or of some of its tables. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BINLOG_MAGIC, parseBinlogEventHeader } from "../../api/mysql/binlog";
import { EMPTY_GTID_SET } from "../../api/mysql/gtid";
import { RelayLogFolder } from "../../workloads/restore/replay/relayLogFolder";
import { ForeignKeyGraph } from "../../workloads/restore/selective/foreignKeys";
import { SelectiveLogRewriter } from "../../workloads/restore/selective/rewrite";
import { SelectiveScope } from "../../workloads/restore/selective/scope";
import { StatementSelector } from "../../workloads/restore/selective/statements";

/** Returns views of the log's events, with any checksums. */
export function splitIntoEvents(log: Buffer): Buffer[] {
  const events: Buffer[] = [];
  for (let at = BINLOG_MAGIC.length; at < log.length; at += events.at(-1)?.length ?? 0)
    events.push(log.subarray(at, at + parseBinlogEventHeader(log.subarray(at)).length));
  return events;
}

export async function rewriteForLab(
  read: () => AsyncIterable<Buffer>,
  names?: readonly string[],
  executedGtids = EMPTY_GTID_SET,
): Promise<{ readonly log: Buffer; readonly rewriter: SelectiveLogRewriter }> {
  const tables = names?.map((name) => ({ database: "lab", name }));
  const scope = new SelectiveScope(tables ? { tables } : { databases: ["lab"] });
  const foreignKeys = new ForeignKeyGraph([], scope);
  const statements = new StatementSelector(scope, foreignKeys, []);
  const rules = { scope, foreignKeys, statements, skippedGtids: EMPTY_GTID_SET };
  const rewriter = new SelectiveLogRewriter(rules, executedGtids);
  const folder = mkdtempSync(join(tmpdir(), "selective-"));
  try {
    await rewriter.rewrite(read, new RelayLogFolder(folder), "log");
    return { log: readFileSync(join(folder, "log")), rewriter };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
