/**
 * Verifies a dump by loading everything except its rows, because MySQL does not always accept the definitions
 * that it prints. Rows are plain literals, which it does accept (literals.ts).
 */
import { join } from "node:path";
import { rm } from "node:fs/promises";
import { Readable } from "node:stream";
import type { DumpFile, DumpManifest } from "../../api/wire/backups";
import { dumpFileTitle } from "../catalog/dump";
import type { Options, Program } from "../copy/mysqld";
import { compressed, decompressor } from "../copy/zstd";
import type { Reached } from "./client";
import { lines } from "./lines";
import { load, StatementRefused } from "./load";
import { LOADER, onEmptyServer } from "./newData";
import { AS_THEY_WERE, inOrder } from "./restore";

/** Kept compressed, because the definitions of thousands of tables may not fit into the Job's memory. */
export interface Script {
  readonly what: Omit<DumpFile, "parts">;
  readonly packed: readonly Buffer[];
}

export async function keep(what: Script["what"], source: AsyncIterable<Buffer>): Promise<Script> {
  const packed: Buffer[] = [];
  for await (const chunk of compressed(source)) packed.push(chunk);
  return { what, packed };
}

interface Proving extends Pick<DumpManifest, "lostDefiners">, Pick<Reached, "clients" | "signal"> {
  readonly program: Program;
  readonly options: Options;
  /** A folder with a few hundred MiB of space for the temporary server. */
  readonly scratch: string;
}

/** @throws Error naming the object that MySQL rejects */
export async function prove(scripts: readonly Script[], proving: Proving): Promise<void> {
  const { program, options, scratch, lostDefiners, clients, signal } = proving;
  const datadir = join(scratch, "proof");
  try {
    await rm(datadir, { recursive: true, force: true });
    await onEmptyServer(datadir, { program, options: { ...options, ...AS_THEY_WERE } }, (server) => {
      const reached: Reached = { socket: server.socket, user: LOADER, signal, clients };
      return inOrder(server, lostDefiners, async (...holds) => {
        for (const script of scripts) if (holds.includes(script.what.holds)) await loadOne(reached, script);
      });
    });
  } finally {
    await rm(datadir, { recursive: true, force: true });
  }
}

const unpacked = ({ packed }: Script): AsyncIterable<Buffer> =>
  Readable.from(packed).pipe(decompressor()) as AsyncIterable<Buffer>;

async function loadOne(server: Reached, script: Script): Promise<void> {
  try {
    await load(server, unpacked(script));
  } catch (error) {
    if (!(error instanceof StatementRefused)) throw error;
    const at = (await partAt(unpacked(script), error.line ?? 0)) ?? dumpFileTitle(script.what);
    throw new Error(
      `the dump cannot be reloaded, because MySQL rejects its own definition of ${at}: ${error.message}. Change the definition and take another backup`,
      {
        cause: error,
      },
    );
  }
}

/** Matches mysqldump's section headings, such as "Table structure for table `orders`". */
const PART = /^-- .* for (table|view|database) [`'](.+)[`']$/;
const ACCOUNT = /^(?:CREATE USER IF NOT EXISTS|GRANT .* TO) `(.*?)`@`(.*?)`/;
const USE = /^USE `(.+)`;$/;

/** Returns the object that a line belongs to, if it is known. Exported for tests. */
export async function partAt(source: AsyncIterable<Buffer>, line: number): Promise<string | undefined> {
  let [database, part, number]: [string, string | undefined, number] = ["", undefined, 0];
  for await (const bytes of lines(source)) {
    if (++number > line) break;
    const text = bytes.toString().trimEnd();
    database = USE.exec(text)?.[1] ?? database;
    part = announced(text, database) ?? part;
  }
  return part;
}

function announced(text: string, database: string): string | undefined {
  const [, user, host] = ACCOUNT.exec(text) ?? [];
  if (user !== undefined) return `account ${user}@${host}`;
  const [, kind, name] = PART.exec(text) ?? [];
  if (kind === undefined) return undefined;
  return kind === "database" ? `the stored programs of ${name}` : `${kind} ${database}.${name}`;
}
