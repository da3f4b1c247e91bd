/** Reads a member's agent status and MySQL data directly, at its pod's address. */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { AGENT_HEALTH_PORT, MYSQL_PORT } from "../../../api/wire/agent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { openConnection } from "../process/query";

/** What an application needs to connect to a cluster over TLS. */
export interface ApplicationCredentials {
  readonly user: string;
  readonly password: string;
  /** The database that contains the writers' table. */
  readonly database: string;
  /** The CA certificate in PEM format. */
  readonly ca: string;
}

export const WRITE_LOAD_TABLE = "porpoise_writes";

/**
 * Connects to the mysqld or Service at `host`, and throws after `connectTimeout` ms. If the connection is
 * lost later, the next statement fails.
 */
export function connectWithCredentials(
  access: ApplicationCredentials,
  host: string,
  connectTimeout: number,
): Promise<Connection> {
  const { ca, ...account } = access;
  return openConnection({ ...account, host, port: MYSQL_PORT, ssl: { ca }, connectTimeout });
}

/** Returns undefined if the request fails or times out. */
export async function fetchAgentStatus(ip: string, timeoutMs: number): Promise<MemberStatus | undefined> {
  try {
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await fetch(`http://${ip}:${AGENT_HEALTH_PORT}/status`, { signal });
    return response.ok ? ((await response.json()) as MemberStatus) : undefined;
  } catch {
    return undefined;
  }
}

export interface InstanceDataSnapshot {
  readonly instance: string;
  readonly executedGtids: string;
  /** The CHECKSUM TABLE result of every non-system table. */
  readonly checksums: Readonly<Record<string, string>>;
  /** The rows of the requested runs, in the format of `formatWriterRowKey`. */
  readonly rows: ReadonlySet<string>;
}

export const formatWriterRowKey = (run: string, writer: number, seq: number): string =>
  `${run}/${writer}/${seq}`;

export interface InstanceDataRequest {
  readonly instance: string;
  readonly ip: string;
  readonly runs: readonly string[];
  /** Whether to compute checksums, which reads every table. Defaults to true. */
  readonly computeChecksums?: boolean;
}

/** Throws if the instance does not respond. */
export async function readInstanceData(
  access: ApplicationCredentials,
  request: InstanceDataRequest,
): Promise<InstanceDataSnapshot> {
  const { instance, ip, runs, computeChecksums: needsChecksums = true } = request;
  // The database may not exist yet.
  const connection = await connectWithCredentials({ ...access, database: "" }, ip, 5000);
  const queryRows = async (sql: string, values: unknown[] = []): Promise<RowDataPacket[]> =>
    (await connection.query<RowDataPacket[]>({ sql, values, timeout: 60_000 }))[0];
  try {
    // Read the GTID set first, so that the tables contain at least those transactions.
    const [gtid] = await queryRows("SELECT @@GLOBAL.gtid_executed AS executed");
    const checksums = needsChecksums ? await readChecksums(queryRows) : {};
    const rows = runs.length === 0 ? [] : await queryRows(buildRowQuery(access.database), [runs]);
    return {
      instance,
      executedGtids: String(gtid?.executed).replaceAll("\n", ""),
      checksums,
      rows: new Set(
        rows.map(({ run, writer, seq }) => formatWriterRowKey(String(run), Number(writer), Number(seq))),
      ),
    };
  } finally {
    connection.destroy();
  }
}

type QueryRows = (sql: string, values?: unknown[]) => Promise<RowDataPacket[]>;

async function readChecksums(queryRows: QueryRows): Promise<Record<string, string>> {
  const tables = await queryRows(
    `SELECT table_schema AS s, table_name AS t FROM information_schema.tables WHERE table_type = 'BASE TABLE'
      AND table_schema NOT IN ('mysql', 'sys', 'performance_schema', 'information_schema') ORDER BY 1, 2`,
  );
  const checksums: Record<string, string> = {};
  for (const { s, t } of tables) {
    const [sum] = await queryRows("CHECKSUM TABLE ??.??", [s, t]);
    checksums[`${s}.${t}`] = String(sum?.Checksum);
  }
  return checksums;
}

// The writers' table is in the database named by the Secret `<cluster>-app`.
const buildRowQuery = (database: string): string =>
  `SELECT run, writer, seq FROM \`${database}\`.${WRITE_LOAD_TABLE} WHERE run IN (?)`;
