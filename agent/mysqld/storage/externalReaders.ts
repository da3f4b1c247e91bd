/**
 * Finds out how far the primary's CDC clients and external replicas have read, through the gateway or directly, so
 * that every member keeps the binary logs that they would need after a change of primary (docs/adr/0168).
 */
import { basename } from "node:path";
import type { ExternalReaders } from "../../../api/wire/memberStatus";
import { isBinlogDumpThread, parseProcesslistRow } from "../clients/processlist";
import type { MysqlSession } from "../connections/session";
import { listBinlogFiles, readPreviousGtids, type BinlogFile } from "./binlogFiles";

const QUERY_TIMEOUT_MS = 10_000;
/** A client resumes from what it has processed. The rest may have been in socket buffers or in its own queue. */
const IN_FLIGHT_BYTES = 16 * 2 ** 20;

/** MySQL does not show a reader's position, but it does show which files are open. */
const OPEN_FILES_QUERY = `SELECT file_name name FROM performance_schema.file_instances
  WHERE event_name = 'wait/io/file/sql/binlog' AND open_count > 0`;

/** Returns the oldest file that a reader may need, which is the first one if none is known to be open. Pure. */
export function findOldestNeededFile(
  files: readonly BinlogFile[],
  open: readonly string[],
): string | undefined {
  let at = files.findIndex(({ name }) => open.includes(name));
  for (let bytes = 0; at > 0 && bytes < IN_FLIGHT_BYTES; bytes += files[at]?.bytes ?? 0) at -= 1;
  return files[Math.max(at, 0)]?.name;
}

/** Returns undefined if only `ownUsers` read the binary log. @throws the server's error */
export async function observeExternalReaders(
  session: Pick<MysqlSession, "query">,
  { datadir, ownUsers }: { readonly datadir: string; readonly ownUsers: readonly string[] },
): Promise<ExternalReaders | undefined> {
  const query = (sql: string) => session.query(sql, QUERY_TIMEOUT_MS);
  const ids = (await query("SHOW PROCESSLIST"))
    .map(parseProcesslistRow)
    .filter((row) => isBinlogDumpThread(row) && !ownUsers.includes(row.user))
    .map(({ id }) => id);
  if (ids.length === 0) return undefined;
  // A reader has no file open at the moment when it moves to the next one, so the list is read twice.
  const open = [...(await query(OPEN_FILES_QUERY)), ...(await query(OPEN_FILES_QUERY))];
  const names = open.map(({ name }) => basename(String(name)));
  const file = findOldestNeededFile(await listBinlogFiles(datadir), names);
  return { ids, gtids: file === undefined ? "" : await readPreviousGtids({ query }, file) };
}
