/** Reads the restored volume with a temporary mysqld. */
import { join } from "node:path";
import { parseGtidSet } from "../../api/mysql/gtid";
import { FOREIGN_DATA, Mysqld, PASSING, type Program } from "../../backup/copy/mysqld";
import type { RestoredRows } from "./verdict";

export async function readRestored(program: Program, volume: string): Promise<RestoredRows> {
  const server = await Mysqld.start(program, join(volume, "mysql"), { ...FOREIGN_DATA, ...PASSING });
  try {
    const rows = await server.query("SELECT writer, seq FROM app.entries");
    const totals = await server.query("SELECT writer, n FROM app.totals");
    const [executed] = await server.query("SELECT @@GLOBAL.gtid_executed gtids");
    return {
      gtids: parseGtidSet(String(executed?.["gtids"])),
      rows: new Set(rows.map(({ writer, seq }) => `${String(writer)}/${String(seq)}`)),
      totals: new Map(totals.map(({ writer, n }) => [Number(writer), Number(n)])),
    };
  } finally {
    await server.kill();
  }
}
