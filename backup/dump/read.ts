/** Dumps databases as SQL from which another server recreates them bit for bit. */
import type { Mysqld } from "../copy/mysqld";
import { startClient, type Reached } from "./client";
import { filled } from "./frame";
import { readRows } from "./rows";
import { readTable } from "./table";

/**
 * `rows`: everything in the databases.
 * `frame`: everything except rows.
 * `structure`: tables, views and routines, without rows, triggers or events.
 */
export type Extent = "rows" | "frame" | "structure";

const ALL = ["--routines", "--events", "--triggers"];
const EXTENT: Readonly<Record<Extent, readonly string[]>> = {
  rows: [...ALL, "--where=FALSE"],
  frame: [...ALL, "--no-data"],
  structure: ["--routines", "--no-data", "--skip-triggers"],
};
const OPTIONS = ["--single-transaction", "--set-gtid-purged=OFF", "--no-tablespaces", "--skip-dump-date"];

/** The Job's own server, which nobody else modifies. */
export interface Source {
  readonly server: Mysqld;
  readonly signal: AbortSignal;
  readonly clients?: Reached["clients"];
}

/**
 * Streams the dump, so memory use does not depend on the size of the databases. Definers are preserved.
 * @throws Error with MySQL's message
 */
export async function* dumpOf(
  { server, signal, clients }: Source,
  databases: readonly string[],
  extent: Extent = "rows",
): AsyncGenerator<Buffer> {
  const reached: Reached = { socket: server.socket, user: "root", signal, clients };
  const client = startClient(reached, "mysqldump", [
    ...[...OPTIONS, ...EXTENT[extent]],
    ...["--databases", "--", ...databases],
  ]);
  client.stdin.end();
  const rows = readRows(reached);
  try {
    yield* filled(client.stdout as AsyncIterable<Buffer>, {
      table: (db, name) => server.inOneSession((ask) => readTable(ask, db, name)),
      rows: (db, name, { columns }) => rows.of(db, name, columns),
    });
    const { code, complaints } = await client.ended;
    if (code !== 0) throw new Error(failure(databases, complaints || `mysqldump exited with code ${code}`));
  } finally {
    client.kill();
    rows.close();
  }
}

/** ER_VIEW_INVALID. */
const BROKEN_VIEW = "(1356)";

function failure(databases: readonly string[], words: string): string {
  const remedy = words.includes(BROKEN_VIEW) ? ". Drop or fix that view" : "";
  return `failed to dump ${databases.join(", ")}: ${words}${remedy}`;
}
