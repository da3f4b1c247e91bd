/**
 * MySQL cannot encrypt temporary files, temporary tables, query logs or core dumps, all of which contain rows. An
 * encrypted member keeps them in memory (config.ts), or does not write them.
 */
import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runUnloggedOnFencedServer } from "../connections/unlogged";
import type { MysqldServer } from "../server";

const LEFTOVER_FILE = /^(ibtmp1|[^/]+\.log(\.1)?|#innodb_temp\/.+|mysql\/(slow|general)_log\.CSV\.1)$/;
const LOG_TABLES = ["mysql.slow_log", "mysql.general_log"];

/** Deletes what mysqld wrote to the volume before its pod had temporary space in memory. */
export async function removePlainFiles(server: MysqldServer): Promise<void> {
  const { encryption, paths } = server.options;
  if (encryption?.temporary === undefined) return;
  for (const folder of ["", "#innodb_temp", "mysql"])
    for (const entry of await readdir(join(paths.datadir, folder), { withFileTypes: true }).catch(() => []))
      if (entry.isFile() && LEFTOVER_FILE.test(join(folder, entry.name)))
        await rm(join(entry.parentPath, entry.name), { force: true });
  for (const table of LOG_TABLES) {
    // A damaged log table must not prevent a start.
    const rows = await server
      .session("control")
      .query(`SELECT 1 FROM ${table} LIMIT 1`)
      .catch(() => []);
    if (rows.length > 0) await runUnloggedOnFencedServer(server, [`TRUNCATE TABLE ${table}`]);
  }
}

/** The node decides whether a crashed process dumps core, and where. The process decides what the dump contains. */
export async function excludeMemoryFromCoreDumps({ options, runningPid }: MysqldServer): Promise<void> {
  if (options.encryption === undefined) return;
  for (const pid of [process.pid, runningPid ?? []].flat())
    await writeFile(`/proc/${pid}/coredump_filter`, "0").catch((error: unknown) =>
      options.log("failed to exclude memory from core dumps", { pid, error: String(error) }),
    );
}
