/** A query that needs about 10 GB for a table of 3 MB. Run it only where mysqld's memory is limited. */
import type { Connection } from "mysql2/promise";

export const MEMORY_HUNGRY_QUERY = "SELECT JSON_LENGTH(JSON_ARRAYAGG(a.v)) FROM o a, o b";

/** Creates 3,000 rows of 1 kB in the connection's default database. */
export async function createMemoryHungryTable(connection: Connection): Promise<void> {
  const rows = Array.from({ length: 3_000 }, (_, id) => [id, "x".repeat(1_000)]);
  await connection.query("CREATE TABLE o (id INT PRIMARY KEY, v VARCHAR(1000))");
  await connection.query("INSERT INTO o VALUES ?", [rows]);
}
