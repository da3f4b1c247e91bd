/** A session on a server that Porpoise does not manage. Porpoise never writes to that server. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { getErrorMessage } from "../../utils/errorMessage";
import { parseGtidSet, type GtidSet } from "../../api/mysql/gtid";
import type { ExternalServerConfig } from "../../api/wire/externalServer";
import type { SqlResultRow } from "../job/mysqld";
import { quitConnection } from "../../lib/mysqlProtocol/mysql2Client";
import { parseMariadbPosition } from "./mariadb";
import { parseBinlogFileName, hashServerUuid, type ExternalBinlogPosition } from "./positions";
import { buildSourceTlsOptions, explainSourceTlsError } from "./sourceTls";

const CONNECT_TIMEOUT_MS = 3_000;
const QUERY_TIMEOUT_MS = 120_000;

type Endpoint = ExternalServerConfig["endpoints"][number];

export const formatEndpoint = ({ host, port }: Endpoint): string => `${host}:${port}`;

export const isMariadbVersion = (version: string): boolean => /mariadb/i.test(version);

export const getMysqlErrno = (error: unknown): number | undefined =>
  error instanceof Error && "errno" in error && Number(error.errno) > 0 ? Number(error.errno) : undefined;

/**
 * Reads the server's committed transactions, expressed as the GTIDs that the replicating cluster uses for
 * them.
 */
export type CommittedGtidReader = (server: ExternalServerSession) => Promise<GtidSet>;

/** `quoteString` relies on them. */
const ENABLE_BACKSLASH_ESCAPES_SQL = "SET SESSION sql_mode=REPLACE(@@sql_mode, 'NO_BACKSLASH_ESCAPES', '')";

export class ExternalServerSession {
  private constructor(
    readonly endpoint: Endpoint,
    readonly connection: Connection,
    private readonly queryTimeoutMs: number,
    readonly version: string,
  ) {}

  /** Reads the credentials again for every connection. @throws Error naming the endpoint */
  static async connect(
    config: ExternalServerConfig,
    endpoint: Endpoint,
    queryTimeoutMs = QUERY_TIMEOUT_MS,
  ): Promise<ExternalServerSession> {
    const { account } = config;
    const read = async (name: string): Promise<string> =>
      (await readFile(join(account, name), "utf8")).replace(/\r?\n$/, "");
    const [user, password] = await Promise.all([read("username"), read("password")]);
    const ssl = await buildSourceTlsOptions(config);
    try {
      // LOCAL_FILES is disabled so that a server cannot request files from this pod.
      const options = {
        ...endpoint,
        user,
        password,
        ssl,
        // Without TLS, caching_sha2_password needs the server's RSA key. Admission warns about the risk.
        allowPublicKeyRetrieval: ssl === undefined,
        flags: ["-LOCAL_FILES"],
        connectTimeout: CONNECT_TIMEOUT_MS,
      };
      const connection = await createConnection({ ...options, charset: "UTF8MB4_GENERAL_CI" });
      connection.on("error", () => undefined); // The caller receives the same error.
      const [[versionRow]] = await connection.query<RowDataPacket[]>({
        sql: "SELECT VERSION() version",
        timeout: queryTimeoutMs,
      });
      await connection.query({ sql: ENABLE_BACKSLASH_ESCAPES_SQL, timeout: queryTimeoutMs });
      return new ExternalServerSession(endpoint, connection, queryTimeoutMs, String(versionRow?.["version"]));
    } catch (cause) {
      const reason =
        explainSourceTlsError(cause, config) ??
        (getErrorMessage(cause) || String((cause as NodeJS.ErrnoException).code));
      throw new Error(`cannot connect to ${formatEndpoint(endpoint)}: ${reason}`, { cause });
    }
  }

  /** Connects to the first reachable endpoint. @throws Error with every endpoint's failure */
  static async connectToAny(
    config: ExternalServerConfig,
    queryTimeoutMs?: number,
  ): Promise<ExternalServerSession> {
    const errors: string[] = [];
    for (const endpoint of config.endpoints) {
      try {
        return await ExternalServerSession.connect(config, endpoint, queryTimeoutMs);
      } catch (error) {
        errors.push(getErrorMessage(error));
      }
    }
    throw new Error(errors.join("; "));
  }

  /** @throws the server's error */
  async queryRows(sql: string): Promise<readonly SqlResultRow[]> {
    const [rows] = await this.connection.query<RowDataPacket[]>({ sql, timeout: this.queryTimeoutMs });
    return Array.isArray(rows) ? rows : [];
  }

  /** Returns values as the text that the server sent, omitting NULLs. */
  async queryTextRows(sql: string): Promise<readonly Readonly<Record<string, string>>[]> {
    const [rows] = await this.connection.query<RowDataPacket[]>({
      sql,
      timeout: this.queryTimeoutMs,
      typeCast: (field) => field.string("utf8"),
    });
    const omitNulls = (row: SqlResultRow) =>
      Object.entries(row).filter(([, value]) => value !== null) as [string, string][];
    return Array.isArray(rows) ? rows.map((row) => Object.fromEntries(omitNulls(row))) : [];
  }

  async queryRow(sql: string): Promise<SqlResultRow> {
    return (await this.queryRows(sql))[0] ?? {};
  }

  get isMysql57OrMariadb(): boolean {
    return this.isMariadb || this.version.startsWith("5.7.");
  }

  get isMariadb(): boolean {
    return isMariadbVersion(this.version);
  }

  /** An SQL expression that identifies the server. */
  get identitySql(): string {
    return this.isMariadb ? "CONCAT(@@hostname, ':', @@server_id)" : "@@server_uuid";
  }

  async readIdentity(): Promise<string> {
    return String((await this.queryRow(`SELECT ${this.identitySql} id`))["id"]);
  }

  /** For MariaDB, returns only the last GTID of each domain, which implies all earlier ones. */
  async readCommittedGtids(): Promise<GtidSet> {
    if (this.isMariadb)
      return parseMariadbPosition(
        String((await this.queryRow("SELECT @@GLOBAL.gtid_binlog_pos last"))["last"]),
      );
    const { gtids } = await this.queryRow("SELECT @@GLOBAL.gtid_executed gtids");
    return parseGtidSet(String(gtids));
  }

  /** Checks whether every transaction gets a GTID. */
  async hasGtids(): Promise<boolean> {
    return this.isMariadb || (await this.queryRow("SELECT @@GLOBAL.gtid_mode mode"))["mode"] === "ON";
  }

  /** Returns the position of the next transaction. `baseName` is the log's file name without its number. */
  async readBinlogEnd(): Promise<ExternalBinlogPosition & { readonly baseName: string }> {
    const isOld = /^(5\.|8\.[01]\.)/.test(this.version);
    const { File: name, Position: at } = await this.queryRow(
      `SHOW ${isOld ? "MASTER" : "BINARY LOG"} STATUS`,
    );
    return {
      ...parseBinlogFileName(String(name)),
      position: Number(at),
      serverHash: hashServerUuid(await this.readIdentity()),
    };
  }

  /** Reads global variables. Those that the server does not have are absent. */
  async readVariables(names: readonly string[]): Promise<Readonly<Record<string, string>>> {
    const rows = await this.queryRows(
      `SHOW GLOBAL VARIABLES WHERE variable_name IN ('${names.join("', '")}')`,
    );
    return Object.fromEntries(rows.map((row) => [String(row["Variable_name"]), String(row["Value"])]));
  }

  close(): void {
    quitConnection(this.connection);
  }
}
