/**
 * Initialises a new cluster's data from the SQL files in its spec. The SQL runs as the application account
 * with temporary administrator privileges, so the application owns the objects that it creates, as it does
 * after an import.
 */
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { escape, escapeId } from "mysql2";
import type { InitConfig, SqlSource } from "../../api/wire/backups";
import { errorText } from "../../api/kinds/errorText";
import { ROOT_DYNAMIC, ROOT_PRIVILEGES } from "../../api/mysql/ownData";
import { abilitiesOf } from "../../api/mysql/series";
import { programOf, versionOf, type Mysqld } from "../copy/mysqld";
import { noteOn } from "../copy/note";
import type { Progress } from "../copy/progress";
import { assertEmpty, targetOf } from "../copy/target";
import type { Store } from "../store/store";
import type { Reached } from "./client";
import { DATABASES, peoplesDatabases } from "./databases";
import { definersBut } from "./definers";
import { filtered, isToolMade, lineBefore } from "./importFilter";
import { load, StatementRefused } from "./load";
import { makeData } from "./newData";
import { LOST_DEFINER, refusalText } from "./refusalText";
import { begin, NoSql, sqlText } from "./sqlText";

/** Recorded in the restore marker instead of a backup path. */
const PATH = "sql";
/** A temporary role with the administrator's privileges. */
const ROLE = "porpoise_init";
export const ANYWHERE = "`%`.*";

export interface InitSurroundings {
  readonly store: Store | undefined;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

/**
 * Fills the volume unless an earlier attempt has done so.
 * @throws Error with the file, the line and MySQL's message. The volume is then left empty.
 */
export async function init(config: InitConfig, around: InitSurroundings): Promise<void> {
  const { data, options, database, owner, sql } = config;
  const target = targetOf({ data });
  if ((await noteOn(target))?.path === PATH) return;
  await assertEmpty(data);
  const files = (await Promise.all(sql.map((source) => filesOf(source, around.store)))).flat();
  const program = programOf(config, around.signal);
  around.progress.phase("loading");
  const version = await versionOf(program);
  await makeData(
    target,
    { program, options, path: PATH, clusterId: "", first: first(config, version) },
    async (server) => {
      const { signal } = around;
      const reached: Reached = { socket: server.socket, user: owner, signal, clients: config.clients };
      await makeDatabase(server, config);
      for (const file of files) {
        await loadFile(reached, file, { database, progress: around.progress });
        if (abilitiesOf(version).takesLostDefiners === true) await assertDefiners(server, file);
      }
      await server.query(`DROP ROLE ${ROLE}`);
      await server.query(`REVOKE ALL ON ${ANYWHERE} FROM ${escape(owner)}@'%'`);
      await grantDatabases(server, owner);
      // The agent later sets the password from the Secret.
      await server.query(`ALTER USER ${escape(owner)}@'%' IDENTIFIED BY RANDOM PASSWORD`);
    },
  );
}

async function makeDatabase(
  server: Pick<Mysqld, "query">,
  { database, charset, collation }: InitConfig,
): Promise<void> {
  const set = charset === undefined ? "" : ` CHARACTER SET ${escape(charset)}`;
  const order = collation === undefined ? "" : ` COLLATE ${escape(collation)}`;
  await server.query(`CREATE DATABASE ${escapeId(database, true)}${set}${order}`).catch((error: unknown) => {
    throw new Error(`cannot create database ${database}: ${errorText(error)}`, { cause: error });
  });
}

/**
 * Grants the owner all privileges on every user database. A database name in a grant is a pattern unless
 * `partial_revokes` is on.
 */
export async function grantDatabases(server: Pick<Mysqld, "query">, owner: string): Promise<void> {
  const [row] = await server.query("SELECT @@partial_revokes is_literal");
  const isLiteral = Number(row?.["is_literal"]) === 1;
  for (const { name } of peoplesDatabases(await server.query(DATABASES))) {
    const pattern = isLiteral ? name : name.replace(/([_%\\])/g, "\\$1");
    await server.query(`GRANT ALL ON ${escapeId(pattern, true)}.* TO ${escape(owner)}@'%'`);
  }
}

/** Creates the owner's account, temporarily with the privileges that root has in a cluster. */
function first({ owner }: InitConfig, version: string): string[] {
  const [anyDefiner = ""] = abilitiesOf(version).anyDefiner;
  const who = `${escape(owner)}@'%'`;
  return [
    `CREATE ROLE ${ROLE}`,
    `GRANT ${ROOT_PRIVILEGES} ON *.* TO ${ROLE} WITH GRANT OPTION`,
    `GRANT ${ROOT_DYNAMIC}, ${anyDefiner} ON *.* TO ${ROLE} WITH GRANT OPTION`,
    `CREATE USER ${who}`,
    `GRANT ${ROLE} TO ${who}`,
    // Views need this grant, because MySQL ignores roles when it checks a definer's privileges.
    `GRANT ALL ON ${ANYWHERE} TO ${who}`,
  ];
}

interface SqlFile {
  readonly title: string;
  readonly isSecret: boolean;
  open(): AsyncIterable<Buffer>;
}

/** @throws Error if the source has no files */
async function filesOf(
  { title, folder, path, isSecret = false }: SqlSource,
  store: Store | undefined,
): Promise<SqlFile[]> {
  if (folder !== undefined) {
    // Kubernetes adds its own folders, whose names start with two dots.
    const names = (await readdir(folder)).filter((name) => !name.startsWith("..")).sort();
    if (names.length === 0) throw new Error(`${title} is empty`);
    return names.map((name) => ({
      title: `${title}, ${name}`,
      isSecret,
      open: () => createReadStream(join(folder, name)) as AsyncIterable<Buffer>,
    }));
  }
  if (store === undefined || path === undefined) throw new Error(`${title} does not specify an SQL file`);
  const open = async function* (): AsyncGenerator<Buffer> {
    yield* (await store.get(path)) as AsyncIterable<Buffer>;
  };
  return [{ title: `${title}, ${path}`, isSecret, open }];
}

interface Loading {
  readonly database: string;
  readonly progress: Progress;
}

async function loadFile(server: Reached, file: SqlFile, { database, progress }: Loading): Promise<void> {
  const counted = async function* (): AsyncGenerator<Buffer> {
    for await (const chunk of file.open()) {
      progress.add(chunk.length);
      yield chunk;
    }
  };
  const { start, all } = await begin(sqlText(counted())).catch((error: unknown) => {
    throw told(file, error);
  });
  const isFiltered = isToolMade(start);
  try {
    await load(server, isFiltered ? filtered(all) : all, database);
  } catch (error) {
    if (!(error instanceof StatementRefused) || error.line === undefined) throw told(file, error);
    const line = isFiltered ? await lineBefore(sqlText(file.open()), error.line) : error.line;
    throw new Error(`${file.title}, line ${line}: ${refusalText(error.message, file)}`, { cause: error });
  }
}

/**
 * A view or stored program whose definer does not exist fails when it is used. @throws Error naming the
 * account
 */
async function assertDefiners(server: Pick<Mysqld, "query">, { title }: SqlFile): Promise<void> {
  const accounts = await server.query("SELECT user user, host host FROM mysql.user");
  const [lost] = await definersBut((statement) => server.query(statement), accounts);
  if (lost !== undefined)
    throw new Error(`${title}: the definer account ${lost} does not exist. ${LOST_DEFINER}`);
}

function told({ title, isSecret }: SqlFile, error: unknown): unknown {
  if (error instanceof NoSql) return new Error(`${title}: ${error.message}`, { cause: error });
  if (error instanceof StatementRefused)
    return new Error(`${title}: ${refusalText(error.message, { isSecret })}`, { cause: error });
  return error;
}
