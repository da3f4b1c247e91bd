/**
 * A plain mysqld for building a recovery history. Its data can be stored as a backup, and its binary logs as
 * archive segments of a chosen size.
 */
import { createReadStream } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { BackupPart, Manifest } from "../../api/wire/backups";
import { formatGtidSet, hasGtid, parseGtidSet, unionGtid, type GtidSet } from "../../api/mysql/gtid";
import { DISABLED_ENGINES, HASHING, SQL_MODE } from "../../api/mysql/ownData";
import { knownAfter } from "../../backup/binlogs/beginning";
import { Pieces } from "../../backup/binlogs/pieces";
import { timeOf } from "../../backup/binlogs/spool";
import { sealed } from "../../backup/catalog/encryption";
import { formatManifest } from "../../backup/catalog/manifest";
import { archive, entriesOf } from "../../backup/copy/archive";
import { Mysqld, type Options, type Program, type Row } from "../../backup/copy/mysqld";
import { storeParts } from "../../backup/copy/parts";
import { compressed } from "../../backup/copy/zstd";
import { transactionsOf, type Placed } from "../../backup/replay/transactions";
import type { Store } from "../../backup/store/store";
import { TESTED_VERSION } from "../../testkit/process/mysqlPackage";

export class PastServer {
  private server: Mysqld | undefined;

  constructor(
    private readonly program: Program,
    readonly datadir: string,
    private readonly options: Options,
  ) {}

  /** Starts mysqld. A missing data directory is first initialised like a cluster's. */
  async start(): Promise<this> {
    const isThere = await readdir(this.datadir).then(
      () => true,
      () => false,
    );
    if (!isThere) {
      await Mysqld.initialise(this.program, this.datadir, {});
      const server = await Mysqld.start(this.program, this.datadir, {});
      await server.query(HASHING);
      await server.stop();
    }
    const own = { sql_mode: SQL_MODE, disabled_storage_engines: DISABLED_ENGINES };
    const log = { ...own, disable_log_bin: "OFF", log_bin: "binlog", gtid_mode: "ON" };
    this.server = await Mysqld.start(this.program, this.datadir, { ...log, ...this.options });
    return this;
  }

  async sql(...statements: readonly string[]): Promise<readonly Row[]> {
    let rows: readonly Row[] = [];
    for (const statement of statements) rows = (await this.server?.query(statement)) ?? [];
    return rows;
  }

  async executed(): Promise<GtidSet> {
    return parseGtidSet(String((await this.sql("SELECT @@GLOBAL.gtid_executed gtids"))[0]?.["gtids"]));
  }

  async stop(): Promise<void> {
    await this.server?.stop();
    this.server = undefined;
  }

  async kill(): Promise<void> {
    await this.server?.kill();
  }

  /** Lists every transaction in the binary logs, with its file. */
  async transactions(): Promise<readonly Logged[]> {
    const found: Logged[] = [];
    for (const name of (await readdir(this.datadir)).filter((one) => /^binlog\.\d+$/.test(one)).sort()) {
      const file = join(this.datadir, name);
      for await (const one of transactionsOf(createReadStream(file) as AsyncIterable<Buffer>))
        found.push({ ...one, file });
    }
    return found;
  }
}

export interface Logged extends Placed {
  readonly file: string;
}

export interface Shelf {
  readonly store: Store;
  readonly clusterId: string;
  readonly key?: Buffer;
}

/** Stores a stopped server's data as a backup that has just finished. */
export async function shelve(
  { store, clusterId, key }: Shelf,
  datadir: string,
  gtids: GtidSet,
): Promise<string> {
  const now = new Date().toISOString();
  const path = `${clusterId}/base/${now.replace(/[-:]|\.\d+/g, "")}-00000000`;
  const entries = await entriesOf(datadir);
  let parts: readonly BackupPart[] = [];
  await pipeline(
    Readable.from(archive(datadir, entries), { objectMode: false }),
    compressed,
    async (packed: AsyncIterable<Buffer>) => {
      const put = (name: string, body: Readable): Promise<void> => store.put(`${path}/${name}`, body);
      parts = await storeParts(packed, { put, ...(key && { key }) });
    },
  );
  const manifest: Manifest = {
    format: 1,
    clusterId,
    cluster: "shop",
    namespace: "test",
    backup: "nightly",
    gtids: formatGtidSet(gtids),
    version: TESTED_VERSION,
    source: "shop-1",
    begunAt: now,
    endedAt: now,
    dataBytes: entries.reduce((sum, { bytes }) => sum + bytes, 0),
    storedBytes: 1,
    parts,
    options: {},
  };
  await store.putIfAbsent(
    `${path}/manifest.json`,
    Buffer.from(formatManifest(key ? sealed(manifest, key) : manifest)),
  );
  return path;
}

/** Archives the transactions that are not in `known`, in segments of `size` transactions. */
export async function archiveLogs(
  shelf: Shelf,
  server: PastServer,
  known: GtidSet,
  size: number,
): Promise<GtidSet> {
  const pieces = new Pieces(shelf.store, shelf.clusterId, shelf.key);
  const left = (await server.transactions()).filter(({ gtid }) => !hasGtid(known, gtid));
  const have = (await pieces.list()).filter(({ key }) => /^\d+\.json$/.test(key)).length;
  let before = known;
  for (let number = have + 1; left.length > 0; number += 1) {
    const file = left[0]?.file ?? "";
    const end = left.findIndex((one) => one.file !== file);
    const own = left.splice(0, Math.min(size, end < 0 ? left.length : end));
    const [first, last] = [own[0], own.at(-1) as Logged];
    const gtids = parseGtidSet(own.map(({ gtid }) => gtid).join(","));
    const facts = {
      before: formatGtidSet(before),
      gtids: formatGtidSet(gtids),
      version: TESTED_VERSION,
      serverUuid: "",
      firstCommit: timeOf(first.committed),
      lastCommit: timeOf(last.committed),
    };
    const data = partOf(file, first.offset, last.end);
    const piece = await pieces.add(number, { data, facts });
    if (piece) before = unionGtid(before, knownAfter(piece));
  }
  return before;
}

/** Yields the file's header, followed by the given byte range. */
async function* partOf(file: string, from: number, to: number): AsyncGenerator<Buffer> {
  let head = from;
  for await (const { offset } of transactionsOf(createReadStream(file) as AsyncIterable<Buffer>)) {
    head = offset;
    break;
  }
  yield* createReadStream(file, { end: head - 1 }) as AsyncIterable<Buffer>;
  yield* createReadStream(file, { start: from, end: to - 1 }) as AsyncIterable<Buffer>;
}

export const removeAll = (directory: string): Promise<void> =>
  rm(directory, { recursive: true, force: true });
