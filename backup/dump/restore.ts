/** Restores a logical backup into the data directory of a new cluster's first instance. */
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { escape } from "mysql2";
import type { DumpFile, DumpManifest, RestoreConfig } from "../../api/wire/backups";
import type { GtidText } from "../../api/mysql/gtid";
import { EVENT_TABLE } from "../../api/mysql/ownData";
import { dumpFileTitle, isDump, parseDump, partsOf } from "../catalog/dump";
import { assertKey, readKey } from "../catalog/encryption";
import { keyOf, missingOf } from "../catalog/layout";
import type { Surroundings } from "../copy/backup";
import { manifestText, objectsIn } from "../copy/storedBackups";
import { programOf, type Mysqld, type Options } from "../copy/mysqld";
import { noteOn } from "../copy/note";
import { paceOf } from "../copy/pace";
import { joinParts } from "../copy/parts";
import { assertEmpty, targetOf } from "../copy/target";
import { peoplesAccounts } from "../copy/peoplesAccounts";
import { decompressor } from "../copy/zstd";
import type { Reached } from "./client";
import { withDefiners } from "./definers";
import { load, StatementRefused } from "./load";
import { LOADER, makeData } from "./newData";

export interface FoundDump {
  readonly path: string;
  readonly manifest: DumpManifest;
}

export interface RestoredDump {
  readonly gtids: GtidText;
  /** The user accounts, as user@host. */
  readonly accounts?: readonly string[];
}

/** Returns undefined if the path does not hold a logical backup. @throws InvalidManifestError */
export async function findDump(
  { path = "" }: Pick<RestoreConfig, "path">,
  { store }: Surroundings,
): Promise<FoundDump | undefined> {
  if (path === "") return undefined;
  const text = await manifestText(store, path);
  return text !== undefined && isDump(text) ? { path, manifest: parseDump(path, text) } : undefined;
}

/** Fills the volume unless an earlier attempt has done so. After a failure the volume is empty. */
export async function restoreDump(
  { path, manifest }: FoundDump,
  config: RestoreConfig,
  around: Surroundings,
): Promise<RestoredDump> {
  assertFits(path, config);
  const key = await readKey(config.key);
  assertKey(path, manifest, key);
  const target = targetOf(config);
  const done = await noteOn(target);
  if (done?.path === path) return { gtids: done.gtids, accounts: done.accounts };
  await assertEmpty(config.data);
  const missing = missingOf(path, manifest, await objectsIn(around.store, path));
  if (missing.length > 0) throw new Error(`${path} cannot be restored: ${missing.join("; ")}`);
  const program = programOf(config, around.signal);
  const options = { ...(config.options ?? manifest.options), ...AS_THEY_WERE };
  const { clusterId } = manifest;
  around.progress.phase("loading", manifest.storedBytes);
  let accounts: readonly string[] = [];
  const making = { program, options, path, clusterId, listAccounts: () => accounts };
  const gtids = await makeData(target, making, async (server) => {
    const { signal } = around;
    const reached: Reached = { socket: server.socket, user: LOADER, signal, clients: config.clients };
    const loadAll = async (...holds: readonly DumpFile["holds"][]): Promise<void> => {
      for (const file of manifest.files)
        if (holds.includes(file.holds))
          await loadFile(reached, file, { found: { path, manifest }, config, around, key });
    };
    await inOrder(server, manifest.lostDefiners, loadAll);
    // These rows tell the agent which accounts to lock or give new passwords
    // (agent/mysqld/restoredAccounts.ts).
    for (const name of manifest.administrators)
      await server.query(
        `REPLACE INTO porpoise.account (name, salt, digest) VALUES (${escape(`root:${name}`)}, '', '')`,
      );
    accounts = await peoplesAccounts(server);
    if (config.follows === true) for (const one of toFollow(manifest)) await server.query(one);
  });
  return { gtids, accounts };
}

/**
 * The source cluster's agents keep updating `porpoise.event`, which a dump does not contain, so a replica
 * needs it recreated.
 */
const toFollow = ({ gtids }: DumpManifest): readonly string[] => [
  EVENT_TABLE,
  "INSERT INTO porpoise.event SELECT event_schema, event_name, status = 'ENABLED', UNIX_TIMESTAMP(last_altered) FROM information_schema.events",
  `SET GLOBAL gtid_purged=${escape(`+${gtids}`)}`,
];

/** Accepts any table that the source server had, even if it predates a stricter rule of the cluster. */
export const AS_THEY_WERE: Options = {
  innodb_strict_mode: "OFF",
  // The `loose` prefix is needed because a series without this rule would exit on the unknown option.
  loose_restrict_fk_on_non_standard_key: "OFF",
  sql_require_primary_key: "OFF",
};

/** @param loadAll loads all files of the given kinds */
export async function inOrder(
  server: Mysqld,
  lostDefiners: readonly string[],
  loadAll: (...holds: readonly DumpFile["holds"][]) => Promise<void>,
): Promise<void> {
  await loadAll("accounts");
  await withDefiners(server, lostDefiners, () => loadAll("structure", "database"));
  await loadAll("accounts", "grants");
}

/**
 * A logical backup may contain only some databases and has no transaction history. @throws Error if the
 * restore needs either
 */
function assertFits(path: string, { to, beside, joins }: RestoreConfig): void {
  if (to !== undefined)
    throw new Error(
      `${path} is a logical backup, which does not support point-in-time recovery. Remove "to"`,
    );
  if (beside === true || joins === true)
    throw new Error(
      `${path} is a logical backup, but only a physical backup can replace an instance's data. Restore it into a new cluster, or load it manually`,
    );
}

interface Loading {
  readonly found: FoundDump;
  readonly config: Pick<RestoreConfig, "bytesPerSecond">;
  readonly around: Surroundings;
  readonly key: Buffer | undefined;
}

/** Loads one file of a dump into a server that may be in use. @throws Error naming the file and the line */
export async function loadFile(server: Reached, file: DumpFile, loading: Loading): Promise<void> {
  try {
    await load(server, statementsOf(file, loading));
  } catch (error) {
    if (!(error instanceof StatementRefused)) throw error;
    const at = error.line === undefined ? "" : `, line ${error.line}`;
    throw new Error(`failed to load ${dumpFileTitle(file)}${at}: ${error.message}`, { cause: error });
  }
}

async function* statementsOf(
  file: DumpFile,
  { found: { path, manifest }, config, around, key }: Loading,
): AsyncGenerator<Buffer> {
  const { store, progress, signal } = around;
  const pace = paceOf(config.bytesPerSecond, signal);
  const stored = async function* (): AsyncGenerator<Buffer> {
    const get = (name: string): Promise<Readable> => store.get(keyOf(path, name));
    for await (const chunk of joinParts(partsOf(manifest, file), { get, key })) {
      await pace(chunk.length);
      progress.add(chunk.length);
      yield chunk;
    }
  };
  const unpacked = decompressor();
  const feeding = pipeline(Readable.from(stored(), { objectMode: false }), unpacked, { signal });
  feeding.catch(() => undefined);
  yield* unpacked as AsyncIterable<Buffer>;
  await feeding;
}
