/** Acts as a client: logs in, and finds out what a connection may do. */
import { connect } from "node:net";
import type { Connection } from "mysql2/promise";
import { LOOPBACK_PORTS, type LoopbackInstance } from "../kit/process/cluster";
import { openConnection } from "../kit/process/query";
import { awaitWithTimeout } from "../kit/waits";
import { listTargets } from "./model/expectations";
import {
  applyRights,
  GRANT_OPTION,
  listAllPrivileges,
  toRight,
  type PrivilegeLevels,
  type Right,
} from "./model/privileges";
import type { State } from "./model/state";
import type { Requirement } from "./model/steps";

/** A statement that takes this long is being held up. */
const TIMEOUT_MS = 30_000;
export const ACCESS_DENIED = [1044, 1142, 1143, 1227, 1370];
export const READ_ONLY_DATABASE = 3989;
/** These say nothing about privileges: the object is missing or read-only, or MySQL Router refuses the statement. */
const INCONCLUSIVE = [1049, 1146, READ_ONLY_DATABASE, 4501];

export interface ClientCertificate {
  readonly cert: string;
  readonly key: string;
}

export interface Address {
  readonly host: string;
  readonly port?: number;
  /** Prepares each connection. */
  readonly firstStatement?: string;
}

export interface Credentials {
  readonly user: string;
  readonly password: string;
  readonly address: string;
  readonly transport: Requirement;
}

export interface Client {
  readonly connection: Connection;
  /** The host of the account that MySQL chose. */
  readonly host: string;
}

export const getErrorNumber = (error: unknown): number => (error as { errno?: number }).errno ?? 0;

export async function runQuery(connection: Connection, sql: string): Promise<Record<string, unknown>[]> {
  const [rows] = await awaitWithTimeout(TIMEOUT_MS, connection.query(sql));
  return rows as Record<string, unknown>[];
}

/** Returns the error message if the login, or the first statement after it, is refused. */
export async function tryLogin(
  { host, port = LOOPBACK_PORTS.mysql, firstStatement }: Address,
  { user, password, address, transport }: Credentials,
  certificate: ClientCertificate,
): Promise<Client | string> {
  const ssl = { rejectUnauthorized: false, ...(transport === "x509" && certificate) };
  const stream = connect({ host, port, localAddress: address, noDelay: true });
  try {
    const options = {
      stream,
      user,
      password,
      connectTimeout: TIMEOUT_MS,
      trace: false,
      ...(transport === "none" ? { allowPublicKeyRetrieval: true } : { ssl }),
    };
    const connection = await openConnection(options);
    if (firstStatement !== undefined) await runQuery(connection, firstStatement);
    const [{ account } = {}] = await runQuery(connection, "SELECT CURRENT_USER() account");
    return { connection, host: String(account).replace(/.*@/, "") };
  } catch (error) {
    stream.destroy();
    return String(error);
  }
}

export const isOpen = ({ connection }: Client): Promise<boolean> =>
  runQuery(connection, "DO 1").then(
    () => true,
    () => false,
  );

/** Runs statements that change nothing, and returns whether each right let its statement through. */
export async function tryStatements({ connection }: Client, state: State, isPrimary: boolean) {
  // A replica refuses a write before it checks privileges, but it checks them when it prepares the write.
  const write = (sql: string): string => (isPrimary ? sql : `PREPARE probe FROM '${sql}'`);
  const statements = Object.entries(state.data.databases).flatMap(([database, { tables }]) =>
    tables.flatMap((table): [Right, string][] => {
      const [scope, name] = [{ database, table }, `${database}.${table}`];
      return [
        [toRight("SELECT", scope), `SELECT id FROM ${name} LIMIT 0`],
        [toRight("INSERT", scope), write(`INSERT INTO ${name} SELECT 1 FROM DUAL WHERE FALSE`)],
        [toRight("DELETE", scope), write(`DELETE FROM ${name} WHERE FALSE`)],
      ];
    }),
  );
  statements.push(
    ["SELECT on mysql.user", "SELECT user FROM mysql.user LIMIT 0"],
    ["PROCESS on *.*", "SHOW ENGINE INNODB MUTEX"],
    ["REPLICATION SLAVE on *.*", "SHOW REPLICAS"],
  );
  const outcomes = new Map<Right, boolean>();
  for (const [right, sql] of statements)
    try {
      await runQuery(connection, sql);
      outcomes.set(right, true);
    } catch (error) {
      if (ACCESS_DENIED.includes(getErrorNumber(error))) outcomes.set(right, false);
      else if (!INCONCLUSIVE.includes(getErrorNumber(error))) throw new Error(`${sql}: ${error}`);
    }
  return outcomes;
}

/** Returns what SHOW GRANTS permits, including the active roles. This covers the privileges without a statement. */
export async function readShownRights({ connection }: Client, state: State): Promise<ReadonlySet<Right>> {
  const { levels } = state.server;
  const rights = (await runQuery(connection, "SHOW GRANTS")).flatMap((row) => {
    const line = String(Object.values(row)[0]).replace(/[`\\]/g, "");
    const [, list, database = "", table = ""] = /^GRANT (.+) ON (\S+)\.(\S+) TO /.exec(line) ?? [];
    const scope = { database, table };
    const names = list === "ALL PRIVILEGES" ? listAllPrivileges(levels, scope) : (list?.split(/, ?/) ?? []);
    return [...names, ...(line.endsWith(` WITH ${GRANT_OPTION}`) ? [GRANT_OPTION] : [])]
      .filter((name) => name !== "USAGE")
      .map((name) => toRight(name, scope));
  });
  return applyRights(rights, listTargets(state), levels);
}

/** Asks the server for its privileges, and finds the level of each by granting it to a locked account. */
export async function readPrivilegeLevels(primary: LoopbackInstance): Promise<PrivilegeLevels> {
  const connection = await primary.connectAsAgent();
  const levels = new Map<string, "table" | "database" | "server">();
  try {
    await connection.query("CREATE USER levels ACCOUNT LOCK");
    const rows = await runQuery(connection, "SHOW PRIVILEGES");
    for (const name of rows.map((row) => String(row["Privilege"]).toUpperCase()).sort()) {
      const canGrant = (scope: string): Promise<boolean> =>
        connection.query(`GRANT ${name} ON ${scope} TO levels`).then(
          () => true,
          () => false,
        );
      if (await canGrant("app.lagging")) levels.set(name, "table");
      else if (await canGrant("app.*")) levels.set(name, "database");
      else if (await canGrant("*.*")) levels.set(name, "server");
    }
    await connection.query("DROP USER levels");
  } finally {
    connection.destroy();
  }
  return levels;
}
