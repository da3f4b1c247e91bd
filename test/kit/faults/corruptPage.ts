/** Creates a table and damages one of its pages, as a failing disk would. */
import { open } from "node:fs/promises";
import { join } from "node:path";

const PAGE_BYTES = 16_384;
/** A leaf page of the table. */
export const DAMAGED_PAGE = 20;

/** Returns the statements that create a table of about 1 MB. */
export const buildVictimTableSql = (table: string): string[] => [
  `CREATE TABLE ${table} (id INT PRIMARY KEY, payload VARCHAR(2000))`,
  `INSERT INTO ${table} WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < 900)
    SELECT id, REPEAT('x', 1000) FROM n`,
];

export const buildVictimScanSql = (table: string): string =>
  `SELECT SUM(LENGTH(payload)) bytes FROM ${table}`;

/** Overwrites 64 bytes. mysqld notices this only if the page is not in its buffer pool. */
export async function damagePage(datadir: string, table: string, page = DAMAGED_PAGE): Promise<void> {
  const file = await open(join(datadir, `${table.replace(".", "/")}.ibd`), "r+");
  try {
    await file.write(Buffer.alloc(64, 0xa5), 0, 64, page * PAGE_BYTES + 4_000);
    await file.sync();
  } finally {
    await file.close();
  }
}
