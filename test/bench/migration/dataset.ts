/** Generates a shop's database, with the kinds of keys and columns that affect the speed of a copy. */
import type { RowDataPacket } from "mysql2/promise";
import type { ExternalTestServer } from "../../kit/migration/externalServer";

const BATCH_ROWS = 1_000;
const TIME = "'2026-01-01' + INTERVAL n SECOND";

/** `values` is a select list in which `n` is the number of the row. */
const TABLES = [
  {
    name: "orders",
    rowsPerGib: 1_800_000,
    columns:
      "id BIGINT AUTO_INCREMENT PRIMARY KEY, customer INT, total DECIMAL(10,2), state ENUM('open','paid','sent'), placed DATETIME, address VARCHAR(200), note VARCHAR(200), KEY (customer)",
    values: `n, CRC32(n) % 500000, n % 99999 / 100, 1 + n % 3, ${TIME}, CONCAT(n, ' O''Connell Street, Zürich ', MD5(n)), IF(n % 4, REPEAT(MD5(-n), 4), NULL)`,
  },
  {
    name: "order_lines",
    rowsPerGib: 2_000_000,
    columns:
      "order_id BIGINT, line INT, product INT, quantity SMALLINT, price DECIMAL(8,2), PRIMARY KEY (order_id, line)",
    values: "n DIV 3, n % 3, CRC32(n) % 20000, 1 + n % 5, n % 9999 / 100",
  },
  {
    name: "customers",
    rowsPerGib: 400_000,
    columns: "id CHAR(26) PRIMARY KEY, email VARCHAR(100) UNIQUE, score DOUBLE, profile VARCHAR(500)",
    values: "LPAD(HEX(n), 26, '0'), CONCAT(LEFT(MD5(n), 8), n, '@example.com'), SQRT(n), REPEAT(MD5(n), 8)",
  },
  {
    name: "documents",
    rowsPerGib: 60_000,
    columns: "id INT PRIMARY KEY, body TEXT, thumbnail BLOB",
    values: "n, REPEAT(CONCAT(MD5(n), '\\n'), 75), REPEAT(UNHEX(SHA2(n, 512)), 16)",
  },
  {
    name: "events",
    rowsPerGib: 200_000,
    columns: "id BIGINT PRIMARY KEY, payload JSON",
    values:
      "n, JSON_OBJECT('order', n, 'kind', 'paid', 'trace', SHA2(n, 512), 'tags', JSON_ARRAY('web', n % 7))",
  },
  {
    name: "audit_log",
    rowsPerGib: 300_000,
    columns: "logged DATETIME, message VARCHAR(200)",
    values: `${TIME}, REPEAT(MD5(n), 4)`,
  },
];

export interface BenchmarkDataset {
  readonly database: string;
  readonly rows: number;
  /** The size of the rows and indexes in InnoDB. */
  readonly bytes: number;
}

export async function createBenchmarkDataset(
  source: ExternalTestServer,
  database: string,
  gib: number,
): Promise<BenchmarkDataset> {
  await source.run([`CREATE DATABASE ${database}`]);
  let rows = 0;
  await Promise.all(
    TABLES.map(({ name, rowsPerGib, columns, values }) => {
      const inserts = Array.from(
        { length: Math.ceil((rowsPerGib * gib) / BATCH_ROWS) },
        (_, batch) =>
          `INSERT INTO ${name} WITH RECURSIVE numbers (n) AS (SELECT ${batch * BATCH_ROWS + 1} UNION ALL SELECT n + 1 FROM numbers WHERE n % ${BATCH_ROWS}) SELECT ${values} FROM numbers`,
      );
      rows += inserts.length * BATCH_ROWS;
      const create = `CREATE TABLE ${name} (${columns})`;
      return source.run([
        "SET sql_log_bin=0",
        `USE ${database}`,
        create,
        ...inserts,
        `ANALYZE TABLE ${name}`,
      ]);
    }),
  );
  const connection = await source.connect();
  const [[size]] = await connection.query<RowDataPacket[]>(
    "SELECT SUM(data_length + index_length) bytes FROM information_schema.tables WHERE table_schema = ?",
    [database],
  );
  await connection.end();
  return { database, rows, bytes: Number(size?.["bytes"]) };
}
