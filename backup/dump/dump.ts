/**
 * Takes a logical backup: one SQL file per database, which MySQL of the same or a newer series can load. The
 * dump is taken from a clone of one instance (docs/adr/0015-dumps-from-a-copy.md), so it is consistent and
 * puts no more load on the instance than a physical backup.
 */
import { rm } from "node:fs/promises";
import type { BackupPart, DumpConfig, DumpFile, DumpManifest } from "../../api/wire/backups";
import { dumpPartName, parseDump } from "../catalog/dump";
import {
  conclude,
  copySource,
  madeOnce,
  storeStream,
  type Copied,
  type Surroundings,
  type Work,
} from "../copy/backup";
import { manifestText } from "../copy/storedBackups";
import { PASSING, type Mysqld } from "../copy/mysqld";
import { serveCopy } from "../copy/opened";
import type { Store } from "../store/store";
import { accountsOf } from "./accounts";
import { choose, DATABASES, peoplesDatabases } from "./databases";
import { settleEvents } from "./events";
import { keep, prove, type Script } from "./proof";
import { dumpOf, type Source } from "./read";

/** Takes the backup unless an earlier attempt completed it. A failure leaves nothing behind. */
export const dump = (config: DumpConfig, around: Surroundings): Promise<DumpManifest> =>
  madeOnce(config, around, { read: readDump, make: copyAndDump });

/**
 * @returns undefined if there is no backup at the path
 * @throws InvalidManifestError
 */
export async function readDump(store: Store, path: string): Promise<DumpManifest | undefined> {
  const text = await manifestText(store, path);
  return text === undefined ? undefined : parseDump(path, text);
}

async function copyAndDump(work: Work<DumpConfig>): Promise<DumpManifest> {
  const { config, around, data } = work;
  const { program, begunAt, version, options } = await copySource(work);
  const { gtids, scripts, files, administrators, lostDefiners } = await dumpCopy(work, { program, options });
  around.progress.phase("checking");
  const { scratch, clients } = config;
  await rm(data, { recursive: true, force: true });
  await prove(scripts, { program, options, scratch, lostDefiners, clients, signal: around.signal });
  const parts = files.flatMap((file) => file.parts);
  const { clusterId, cluster, namespace, backup, source } = config;
  const manifest: DumpManifest = {
    format: 2,
    clusterId,
    cluster,
    namespace,
    backup,
    gtids,
    version,
    source: source.instance,
    begunAt,
    endedAt: new Date().toISOString(),
    dataBytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
    storedBytes: parts.reduce((sum, { bytes }) => sum + bytes, 0),
    options,
    parts,
    administrators,
    lostDefiners,
    files: files.map(({ what, parts: own }) => ({ ...what, parts: own.map(({ name }) => name) })),
  };
  return conclude(manifest, work);
}

async function dumpCopy(
  work: Work<DumpConfig>,
  { program, options }: Pick<Copied, "program" | "options">,
): Promise<Contents & Pick<DumpManifest, "gtids">> {
  const serving = { ...options, ...PASSING, max_allowed_packet: "1G" };
  const { server, gtids } = await serveCopy(program, work.data, serving);
  try {
    return { gtids, ...(await storeFiles(server, work)) };
  } finally {
    await server.kill();
  }
}

type What = Omit<DumpFile, "parts">;

interface Stored {
  readonly what: What;
  readonly parts: readonly BackupPart[];
  /** The uncompressed size. */
  readonly bytes: number;
}

interface Contents extends Pick<DumpManifest, "administrators" | "lostDefiners"> {
  readonly files: readonly Stored[];
  /** The same files without rows, for verification. */
  readonly scripts: readonly Script[];
}

/** Returns the files in the order in which they must be loaded. */
async function storeFiles(server: Mysqld, work: Work<DumpConfig>): Promise<Contents> {
  const { config, around } = work;
  const [row] = await server.query("SELECT @@lower_case_table_names <> 0 ignored");
  const all = peoplesDatabases(await server.query(DATABASES));
  const wanted = choose(all, config.databases, { ignoresCase: Number(row?.["ignored"]) === 1 });
  await server.inOneSession(settleEvents);
  const source: Source = { server, signal: around.signal, clients: config.clients };
  const total = wanted.reduce((sum, { bytes }) => sum + bytes, 0);
  around.progress.phase("storing", total);
  const files: Stored[] = [];
  const scripts: Script[] = [];
  const store = async ({ what, read, readBare = read }: Piece): Promise<void> => {
    files.push(await storeFile(what, read(), work));
    scripts.push(await keep(what, readBare()));
  };
  const names = wanted.map(({ name }) => name);
  for (const piece of piecesOf(source, names)) await store(piece);
  // Accounts are dumped last, because the server accepts no new connections afterwards.
  const { accounts, grants, ...named } = await server.inOneSession((ask) =>
    accountsOf(ask, { databases: names, isBare: true }),
  );
  await store({ what: { holds: "grants" }, read: () => once(grants) });
  await store({ what: { holds: "accounts" }, read: () => once(accounts) });
  return { files: [...files.slice(-1), ...files.slice(0, -1)], scripts, ...named };
}

interface Piece {
  readonly what: What;
  read(): AsyncIterable<Buffer>;
  /** Reads the file without its rows, if it has any. */
  readBare?(): AsyncIterable<Buffer>;
}

function piecesOf(source: Source, names: readonly string[]): Piece[] {
  if (names.length === 0) return [];
  const databases = names.map((name) => ({
    what: { holds: "database", database: name } as const,
    read: () => dumpOf(source, [name]),
    readBare: () => dumpOf(source, [name], "frame"),
  }));
  return [{ what: { holds: "structure" }, read: () => dumpOf(source, names, "structure") }, ...databases];
}

async function* once(text: string): AsyncGenerator<Buffer> {
  yield Buffer.from(text);
}

async function storeFile(what: What, data: AsyncIterable<Buffer>, work: Work<DumpConfig>): Promise<Stored> {
  let bytes = 0;
  const counted = async function* (): AsyncGenerator<Buffer> {
    for await (const chunk of data) {
      bytes += chunk.length;
      yield chunk;
    }
  };
  const parts = await storeStream(counted(), { ...work, nameOf: (number) => dumpPartName(what, number) });
  return { what, parts, bytes };
}
