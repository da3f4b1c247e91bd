/** A session on a server that Porpoise does not manage. Porpoise never writes to that server. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { errorText } from "../../api/kinds/errorText";
import { parseGtidSet, type GtidSet } from "../../api/mysql/gtid";
import type { Outside } from "../../api/wire/outside";
import { socketOf } from "../binlogs/source";
import type { Row } from "../copy/mysqld";
import { setOf } from "./mariadb";
import { logNameParts, serverMark, type Place } from "./positions";

const CONNECT_MS = 3_000;
const GOODBYE_MS = 1_000;
const ANSWER_MS = 120_000;

type Endpoint = Outside["endpoints"][number];

export const nameOf = ({ host, port }: Endpoint): string => `${host}:${port}`;

export const isMariadb = (version: string): boolean => /mariadb/i.test(version);

export const errnoOf = (error: unknown): number | undefined =>
  error instanceof Error && "errno" in error && Number(error.errno) > 0 ? Number(error.errno) : undefined;

/**
 * Reads the server's committed transactions, expressed as the GTIDs that the replicating cluster uses for
 * them.
 */
export type ReadCommitted = (server: OutsideServer) => Promise<GtidSet>;

export class OutsideServer {
  private constructor(
    readonly endpoint: Endpoint,
    readonly connection: Connection,
    private readonly answerMs: number,
    readonly version: string,
  ) {}

  /** Reads the credentials again for every connection. @throws Error naming the endpoint */
  static async at(outside: Outside, endpoint: Endpoint, answerMs = ANSWER_MS): Promise<OutsideServer> {
    const { account, verify, ca } = outside;
    const read = async (name: string): Promise<string> =>
      (await readFile(join(account, name), "utf8")).replace(/\r?\n$/, "");
    const [user, password] = await Promise.all([read("username"), read("password")]);
    const ssl = {
      rejectUnauthorized: verify !== "none",
      verifyIdentity: verify === "identity",
      ...(ca !== undefined && { ca: await readFile(ca) }),
    };
    try {
      // LOCAL_FILES is disabled so that a server cannot request files from this pod.
      const options = {
        ...endpoint,
        user,
        password,
        ssl,
        flags: ["-LOCAL_FILES"],
        connectTimeout: CONNECT_MS,
      };
      const connection = await createConnection({ ...options, charset: "UTF8MB4_GENERAL_CI" });
      connection.on("error", () => undefined); // The caller receives the same error.
      const [[said]] = await connection.query<RowDataPacket[]>({
        sql: "SELECT VERSION() version",
        timeout: answerMs,
      });
      return new OutsideServer(endpoint, connection, answerMs, String(said?.["version"]));
    } catch (cause) {
      const reason = errorText(cause) || String((cause as NodeJS.ErrnoException).code);
      throw new Error(`cannot connect to ${nameOf(endpoint)}: ${reason}`, { cause });
    }
  }

  /** Connects to the first reachable endpoint. @throws Error with every endpoint's failure */
  static async first(outside: Outside, answerMs?: number): Promise<OutsideServer> {
    const refused: string[] = [];
    for (const endpoint of outside.endpoints) {
      try {
        return await OutsideServer.at(outside, endpoint, answerMs);
      } catch (error) {
        refused.push(errorText(error));
      }
    }
    throw new Error(refused.join("; "));
  }

  /** @throws the server's error */
  async rows(sql: string): Promise<readonly Row[]> {
    const [rows] = await this.connection.query<RowDataPacket[]>({ sql, timeout: this.answerMs });
    return Array.isArray(rows) ? rows : [];
  }

  /** Returns values as the text that the server sent, omitting NULLs. */
  async texts(sql: string): Promise<readonly Readonly<Record<string, string>>[]> {
    const [rows] = await this.connection.query<RowDataPacket[]>({
      sql,
      timeout: this.answerMs,
      typeCast: (field) => field.string("utf8"),
    });
    const known = (row: Row) =>
      Object.entries(row).filter(([, value]) => value !== null) as [string, string][];
    return Array.isArray(rows) ? rows.map((row) => Object.fromEntries(known(row))) : [];
  }

  async row(sql: string): Promise<Row> {
    return (await this.rows(sql))[0] ?? {};
  }

  get isMariadb(): boolean {
    return isMariadb(this.version);
  }

  /** An SQL expression that identifies the server. */
  get identity(): string {
    return this.isMariadb ? "CONCAT(@@hostname, ':', @@server_id)" : "@@server_uuid";
  }

  async identify(): Promise<string> {
    return String((await this.row(`SELECT ${this.identity} id`))["id"]);
  }

  /** For MariaDB, returns only the last GTID of each domain, which implies all earlier ones. */
  async committed(): Promise<GtidSet> {
    if (this.isMariadb)
      return setOf(String((await this.row("SELECT @@GLOBAL.gtid_binlog_pos last"))["last"]));
    const { gtids } = await this.row("SELECT @@GLOBAL.gtid_executed gtids");
    return parseGtidSet(String(gtids));
  }

  /** Checks whether every transaction gets a GTID. */
  async hasGtids(): Promise<boolean> {
    return this.isMariadb || (await this.row("SELECT @@GLOBAL.gtid_mode mode"))["mode"] === "ON";
  }

  /** Returns the position of the next transaction. `base` is the log's file name without its number. */
  async logEnd(): Promise<Place & { readonly base: string }> {
    const isOld = /^(5\.|8\.[01]\.)/.test(this.version);
    const { File: name, Position: at } = await this.row(`SHOW ${isOld ? "MASTER" : "BINARY LOG"} STATUS`);
    return { ...logNameParts(String(name)), position: Number(at), server: serverMark(await this.identify()) };
  }

  /** Reads global variables. Those that the server does not have are absent. */
  async variables(names: readonly string[]): Promise<Readonly<Record<string, string>>> {
    const rows = await this.rows(`SHOW GLOBAL VARIABLES WHERE variable_name IN ('${names.join("', '")}')`);
    return Object.fromEntries(rows.map((row) => [String(row["Variable_name"]), String(row["Value"])]));
  }

  /** Sends COM_QUIT first, because the server logs every aborted connection. */
  close(): void {
    const socket = socketOf(this.connection);
    this.connection.end().catch(() => undefined);
    setTimeout(() => socket.destroy(), GOODBYE_MS).unref();
  }
}
