/** Reads a member's agent status and MySQL data directly, at its pod's address. */
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { HEALTH_PORT, MYSQL_PORT } from "../../api/wire/agent";
import type { MemberStatus } from "../../api/wire/memberStatus";

/** What an application needs to connect to a cluster over TLS. */
export interface Access {
  readonly user: string;
  readonly password: string;
  /** The database that contains the writers' table. */
  readonly database: string;
  /** The CA certificate in PEM format. */
  readonly ca: string;
}

export const TABLE = "porpoise_writes";

/**
 * Connects to the mysqld or Service at `host`, and throws after `connectTimeout` ms. If the connection is
 * lost later, the next statement fails.
 */
export async function connectTo(access: Access, host: string, connectTimeout: number): Promise<Connection> {
  const { ca, ...account } = access;
  const where = { host, port: MYSQL_PORT, ssl: { ca }, connectTimeout };
  const connection = await createConnection({ ...account, ...where });
  connection.on("error", () => undefined);
  return connection;
}

/** Returns undefined if the request fails or times out. */
export async function askAgent(ip: string, timeoutMs: number): Promise<MemberStatus | undefined> {
  try {
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await fetch(`http://${ip}:${HEALTH_PORT}/status`, { signal });
    return response.ok ? ((await response.json()) as MemberStatus) : undefined;
  } catch {
    return undefined;
  }
}

export interface DataCopy {
  readonly instance: string;
  readonly executed: string;
  /** The CHECKSUM TABLE result of every non-system table. */
  readonly checksums: Readonly<Record<string, string>>;
  /** The rows of the requested runs, in the format of `formatWriterRowKey`. */
  readonly rows: ReadonlySet<string>;
}

export const rowKey = (run: string, writer: number, seq: number): string => `${run}/${writer}/${seq}`;

export interface CopyRequest {
  readonly instance: string;
  readonly ip: string;
  readonly runs: readonly string[];
  /** Whether to compute checksums, which reads every table. Defaults to true. */
  readonly checksums?: boolean;
}

/** Throws if the instance does not respond. */
export async function readCopy(access: Access, asked: CopyRequest): Promise<DataCopy> {
  const { instance, ip, runs, checksums: wanted = true } = asked;
  // The database may not exist yet.
  const connection = await connectTo({ ...access, database: "" }, ip, 5000);
  const rowsOf = async (sql: string, values: unknown[] = []): Promise<RowDataPacket[]> =>
    (await connection.query<RowDataPacket[]>({ sql, values, timeout: 60_000 }))[0];
  try {
    // Read the GTID set first, so that the tables contain at least those transactions.
    const [gtid] = await rowsOf("SELECT @@GLOBAL.gtid_executed AS executed");
    const checksums = wanted ? await readChecksums(rowsOf) : {};
    const rows = runs.length === 0 ? [] : await rowsOf(selectRows(access.database), [runs]);
    return {
      instance,
      executed: String(gtid?.executed).replaceAll("\n", ""),
      checksums,
      rows: new Set(rows.map(({ run, writer, seq }) => rowKey(String(run), Number(writer), Number(seq)))),
    };
  } finally {
    connection.destroy();
  }
}

type RowsOf = (sql: string, values?: unknown[]) => Promise<RowDataPacket[]>;

async function readChecksums(rowsOf: RowsOf): Promise<Record<string, string>> {
  const tables = await rowsOf(
    `SELECT table_schema AS s, table_name AS t FROM information_schema.tables WHERE table_type = 'BASE TABLE'
      AND table_schema NOT IN ('mysql', 'sys', 'performance_schema', 'information_schema') ORDER BY 1, 2`,
  );
  const checksums: Record<string, string> = {};
  for (const { s, t } of tables) {
    const [sum] = await rowsOf("CHECKSUM TABLE ??.??", [s, t]);
    checksums[`${s}.${t}`] = String(sum?.Checksum);
  }
  return checksums;
}

// The writers' table is in the database named by the Secret `<cluster>-app`.
const selectRows = (database: string): string =>
  `SELECT run, writer, seq FROM \`${database}\`.${TABLE} WHERE run IN (?)`;
