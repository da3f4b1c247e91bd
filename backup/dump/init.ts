/**
 * The data of a new cluster, made from the SQL that its spec names. It runs as the account of the
 * application, with the rights of an administrator for as long as it takes: so the application owns what it
 * makes, as after an import.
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

/** In place of a backup's path. */
const PATH = "sql";
/** The administrator's rights, for one account and one time. */
const ROLE = "porpoise_init";
export const ANYWHERE = "`%`.*";

export interface InitSurroundings {
  readonly store: Store | undefined;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

/**
 * Fills the volume, or finds it filled. @throws Error naming the file, the line and MySQL's words; the volume
 * is empty then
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
      // The agent gives it the one of the Secret.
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
    throw new Error(`database ${database}: ${errorText(error)}`, { cause: error });
  });
}

/**
 * What he has made is his. In a grant the name of a database is a pattern, but not with `partial_revokes`.
 */
export async function grantDatabases(server: Pick<Mysqld, "query">, owner: string): Promise<void> {
  const [row] = await server.query("SELECT @@partial_revokes is_literal");
  const isLiteral = Number(row?.["is_literal"]) === 1;
  for (const { name } of peoplesDatabases(await server.query(DATABASES))) {
    const pattern = isLiteral ? name : name.replace(/([_%\\])/g, "\\$1");
    await server.query(`GRANT ALL ON ${escapeId(pattern, true)}.* TO ${escape(owner)}@'%'`);
  }
}

/** The account that may do for now what root may in a cluster. */
function first({ owner }: InitConfig, version: string): string[] {
  const [anyDefiner = ""] = abilitiesOf(version).anyDefiner;
  const who = `${escape(owner)}@'%'`;
  return [
    `CREATE ROLE ${ROLE}`,
    `GRANT ${ROOT_PRIVILEGES} ON *.* TO ${ROLE} WITH GRANT OPTION`,
    `GRANT ${ROOT_DYNAMIC}, ${anyDefiner} ON *.* TO ${ROLE} WITH GRANT OPTION`,
    `CREATE USER ${who}`,
    `GRANT ${ROLE} TO ${who}`,
    // For his views: MySQL looks at the rights of a definer without his roles.
    `GRANT ALL ON ${ANYWHERE} TO ${who}`,
  ];
}

interface SqlFile {
  readonly title: string;
  readonly isSecret: boolean;
  open(): AsyncIterable<Buffer>;
}

/** @throws Error where there is none */
async function filesOf(
  { title, folder, path, isSecret = false }: SqlSource,
  store: Store | undefined,
): Promise<SqlFile[]> {
  if (folder !== undefined) {
    // Kubernetes puts folders of its own there, which begin with two dots.
    const names = (await readdir(folder)).filter((name) => !name.startsWith("..")).sort();
    if (names.length === 0) throw new Error(`${title} is empty`);
    return names.map((name) => ({
      ...{ title: `${title}, ${name}`, isSecret },
      open: () => createReadStream(join(folder, name)) as AsyncIterable<Buffer>,
    }));
  }
  if (store === undefined || path === undefined) throw new Error(`${title} names no SQL`);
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

/** A view or a program of nobody fails when the application calls it. @throws Error naming the account */
async function assertDefiners(server: Pick<Mysqld, "query">, { title }: SqlFile): Promise<void> {
  const accounts = await server.query("SELECT user user, host host FROM mysql.user");
  const [lost] = await definersBut((statement) => server.query(statement), accounts);
  if (lost !== undefined) throw new Error(`${title}: there is no account ${lost}. ${LOST_DEFINER}`);
}

/** With the file's name before it. */
function told({ title, isSecret }: SqlFile, error: unknown): unknown {
  if (error instanceof NoSql) return new Error(`${title} ${error.message}`, { cause: error });
  if (error instanceof StatementRefused)
    return new Error(`${title}: ${refusalText(error.message, { isSecret })}`, { cause: error });
  return error;
}
