/** A session on a server that Porpoise does not run. Nothing is ever written there. */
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

/** In the GTIDs that the following cluster has for it. */
export type ReadCommitted = (server: OutsideServer) => Promise<GtidSet>;

export class OutsideServer {
  private constructor(
    readonly endpoint: Endpoint,
    readonly connection: Connection,
    private readonly answerMs: number,
    readonly version: string,
  ) {}

  /** The files are read anew each time. @throws Error naming it */
  static async at(outside: Outside, endpoint: Endpoint, answerMs = ANSWER_MS): Promise<OutsideServer> {
    const { account, verify, ca } = outside;
    const read = async (name: string): Promise<string> =>
      (await readFile(join(account, name), "utf8")).replace(/\r?\n$/, "");
    const [user, password] = await Promise.all([read("username"), read("password")]);
    const ssl = {
      ...{ rejectUnauthorized: verify !== "none", verifyIdentity: verify === "identity" },
      ...(ca !== undefined && { ca: await readFile(ca) }),
    };
    try {
      // Without LOCAL_FILES: no server may ask for a file of this pod.
      const options = {
        ...endpoint,
        user,
        password,
        ssl,
        flags: ["-LOCAL_FILES"],
        connectTimeout: CONNECT_MS,
      };
      const connection = await createConnection({ ...options, charset: "UTF8MB4_GENERAL_CI" });
      connection.on("error", () => undefined); // Whoever uses it learns it, too.
      const [[said]] = await connection.query<RowDataPacket[]>({
        sql: "SELECT VERSION() version",
        timeout: answerMs,
      });
      return new OutsideServer(endpoint, connection, answerMs, String(said?.["version"]));
    } catch (cause) {
      const reason = errorText(cause) || String((cause as NodeJS.ErrnoException).code);
      throw new Error(`${nameOf(endpoint)} cannot be read: ${reason}`, { cause });
    }
  }

  /** @throws Error with the reason of each */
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

  /** Values as the server has written them; NULL is left out. */
  async texts(sql: string): Promise<readonly Readonly<Record<string, string>>[]> {
    const [rows] = await this.connection.query<RowDataPacket[]>({
      ...{ sql, timeout: this.answerMs },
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

  /** An expression for what tells it from other servers. */
  get identity(): string {
    return this.isMariadb ? "CONCAT(@@hostname, ':', @@server_id)" : "@@server_uuid";
  }

  async identify(): Promise<string> {
    return String((await this.row(`SELECT ${this.identity} id`))["id"]);
  }

  /** Of MariaDB the last of each domain, which stands for all. */
  async committed(): Promise<GtidSet> {
    if (this.isMariadb)
      return setOf(String((await this.row("SELECT @@GLOBAL.gtid_binlog_pos last"))["last"]));
    const { gtids } = await this.row("SELECT @@GLOBAL.gtid_executed gtids");
    return parseGtidSet(String(gtids));
  }

  /** For every transaction. */
  async hasGtids(): Promise<boolean> {
    return this.isMariadb || (await this.row("SELECT @@GLOBAL.gtid_mode mode"))["mode"] === "ON";
  }

  /** Where the next transaction will be logged; `base`: the files' name without their number. */
  async logEnd(): Promise<Place & { readonly base: string }> {
    const isOld = /^(5\.|8\.[01]\.)/.test(this.version);
    const { File: name, Position: at } = await this.row(`SHOW ${isOld ? "MASTER" : "BINARY LOG"} STATUS`);
    return { ...logNameParts(String(name)), position: Number(at), server: serverMark(await this.identify()) };
  }

  /** Global ones, by their names; one that it does not have is absent. */
  async variables(names: readonly string[]): Promise<Readonly<Record<string, string>>> {
    const rows = await this.rows(`SHOW GLOBAL VARIABLES WHERE variable_name IN ('${names.join("', '")}')`);
    return Object.fromEntries(rows.map((row) => [String(row["Variable_name"]), String(row["Value"])]));
  }

  /** Says goodbye first: a server logs each connection that just ends. */
  close(): void {
    const socket = socketOf(this.connection);
    this.connection.end().catch(() => undefined);
    setTimeout(() => socket.destroy(), GOODBYE_MS).unref();
  }
}
