/**
 * Restores a physical backup into a data directory and optionally replays archived binary logs up to a
 * target. A restore succeeds only after mysqld has opened the data and found exactly the transactions in the
 * manifest or replay plan.
 */
import { mkdir, rm, statfs } from "node:fs/promises";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { RestoreConfig, RestoredData } from "../../api/wire/backups";
import { formatGtidSet, parseGtidSet, type GtidText } from "../../api/mysql/gtid";
import { assertKey, readKey } from "../catalog/encryption";
import { clusterFolder, keyOf, missingOf } from "../catalog/layout";
import { unsuitable } from "../catalog/restorable";
import { BATCH_BYTES, relayOf, replay } from "../replay/replay";
import { findWay, type PlannedReplay } from "../replay/planReplay";
import { unpack } from "./archive";
import type { Surroundings } from "./backup";
import { assertOpens } from "./closedBy";
import { diskError } from "./disk";
import { newestOf, objectsIn, readManifest, type FoundBackup } from "./storedBackups";
import { programOf, versionOf, type Program } from "./mysqld";
import { conclude, noteOn, partialOf } from "./note";
import { openData } from "./opened";
import { paceOf } from "./pace";
import { BrokenPart, checkParts, joinParts } from "./parts";
import { bringSnapshot } from "./snapshot";
import { assertEmpty, emptyBeside, SPARE, targetOf } from "./target";
import { decompressor } from "./zstd";

export interface Restored extends FoundBackup {
  /** The transactions in the restored data. */
  readonly gtids: GtidText;
  /** For a point-in-time recovery, the commit time of the last transaction. */
  readonly restoredTo?: string;
  /** The user accounts, as user@host. */
  readonly accounts?: readonly string[];
}

interface Goal extends Restored {
  /** The binary logs to replay after the backup. Absent if only the backup is restored. */
  readonly way?: PlannedReplay;
}

/**
 * Fills the volume unless an earlier attempt has done so. After a failure the volume is empty, unless it was
 * created from a snapshot.
 */
export async function restore(config: RestoreConfig, around: Surroundings): Promise<Restored> {
  const key = await readKey(config.key);
  const target = targetOf(config);
  if (config.beside === true) await emptyBeside(target);
  const note = await noteOn(target);
  if (note?.asked !== undefined && note.asked === askedBy(config)) return doneBefore(note, around);
  const goal = await findGoal(config, { around, key });
  if (note?.path === goal.path && config.to === undefined) return { ...goal, accounts: note.accounts };
  const partial = partialOf(target);
  if (!isThere(config)) await clear(partial, config);
  const program = programOf(config, around.signal);
  await assertSuitable(goal, program, config);
  await assertOpens(goal.path, goal.manifest, config.encryption);
  try {
    const accounts = await fill(partial, goal, { config, around, key, program });
    const { path, manifest, gtids, restoredTo } = goal;
    const { clusterId } = manifest;
    await conclude(target, { path, clusterId, gtids, restoredTo, accounts, asked: askedBy(config) });
    return { ...goal, accounts };
  } catch (error) {
    around.signal.throwIfAborted();
    throw error;
  } finally {
    // On a snapshot's own volume the folder tells the next attempt that the volume has been used.
    if (!isThere(config)) await rm(partial, { recursive: true, force: true });
  }
}

/** Checks whether the target volume was itself created from the snapshot. */
const isThere = ({ snapshot, data }: RestoreConfig): boolean => snapshot === data;

/** Removes what a killed attempt left, including its binary logs, which use space that this attempt needs. */
async function clear(partial: string, { beside, data }: RestoreConfig): Promise<void> {
  for (const left of [partial, relayOf(partial)]) await rm(left, { recursive: true, force: true });
  if (beside !== true) await assertEmpty(data);
}

interface Access {
  readonly around: Surroundings;
  readonly key: Buffer | undefined;
}

interface Work extends Access {
  readonly config: RestoreConfig;
  readonly program: Program;
}

/**
 * @returns the user accounts
 * @throws Error if the restored data does not match the plan
 */
async function fill(partial: string, goal: Goal, work: Work): Promise<readonly string[]> {
  const { config, around, program } = work;
  const missing = missingOf(goal.path, goal.manifest, await objectsIn(around.store, goal.path));
  if (missing.length > 0) throw new Error(`${goal.path} cannot be restored: ${missing.join("; ")}`);
  await bringData(partial, goal, work);
  const pace = paceOf(config.bytesPerSecond, around.signal);
  if (goal.way) await replay(partial, { ...goal.way, program, around, pace });
  around.progress.phase("checking");
  const { gtids, accounts } = await openData(program, partial, goal.manifest.options);
  if (gtids !== goal.gtids)
    throw new Error(
      `the restored data contains ${gtids || "no transactions"}, but it should contain ${goal.gtids}`,
    );
  return accounts;
}

async function bringData(partial: string, goal: Goal, work: Work): Promise<void> {
  const { config, around, program } = work;
  const { data, snapshot } = config;
  const { manifest } = goal;
  const { snapshot: named } = manifest;
  if ((snapshot === undefined) !== (named === undefined))
    throw new Error(
      named === undefined
        ? `${goal.path} is not a snapshot backup, but the volume was created from a snapshot`
        : `${goal.path} is a snapshot backup (VolumeSnapshot ${named}). Restore it by the name of its MySQLBackup, or set spec.storage.dataSource on a new cluster`,
    );
  if (snapshot !== undefined)
    return bringSnapshot(partial, { data, snapshot }, { program, manifest, progress: around.progress });
  await mkdir(partial, { mode: 0o750 });
  await fetchData(partial, goal, work);
}

/**
 * Identifies a point-in-time request, so that a retry does not plan again against an archive that has grown
 * since.
 */
const askedBy = ({ path, clusterId, to, skipGtids }: RestoreConfig): string | undefined =>
  to && JSON.stringify({ path, clusterId, to, skipGtids });

async function doneBefore(note: RestoredData, { store }: Surroundings): Promise<Restored> {
  const { path, gtids, restoredTo, accounts } = note;
  const manifest = await readManifest(store, path);
  if (manifest === undefined)
    throw new Error(`the data was restored, but backup ${path} has since been deleted`);
  return { path, manifest, gtids, accounts, ...(restoredTo !== undefined && { restoredTo }) };
}

async function findGoal(config: RestoreConfig, { around, key }: Access): Promise<Goal> {
  const { store } = around;
  if (config.to) {
    const way = await findWay(config, { store, key, signal: around.signal });
    const { base, gtids, restoredTo } = way.plan;
    const about = { ...base, way, gtids: formatGtidSet(gtids) };
    return { ...about, ...(restoredTo !== undefined && { restoredTo }) };
  }
  const found = await findBackup(config, around);
  const { path, manifest } = found;
  assertKey(path, manifest, key);
  return { ...found, gtids: formatGtidSet(parseGtidSet(manifest.gtids)) };
}

async function findBackup(config: RestoreConfig, { store }: Surroundings): Promise<FoundBackup> {
  const { path, clusterId } = config;
  if (path === undefined || path === "") {
    if (clusterId === undefined) throw new Error("a restore requires either a backup path or a cluster ID");
    return newestOf(store, clusterId);
  }
  const manifest = await readManifest(store, path);
  if (manifest) return { path, manifest };
  if (path === clusterFolder(path)) return newestOf(store, path);
  throw new Error(`there is no backup at ${path}: it has no manifest`);
}

async function assertSuitable(
  { path, manifest, way }: Goal,
  program: Program,
  config: RestoreConfig,
): Promise<void> {
  const { data, beside = false } = config;
  const { bavail, blocks, bsize } = await statfs(data);
  const problem = unsuitable(path, manifest, {
    version: await versionOf(program),
    freeBytes: isThere(config) ? Infinity : bavail * bsize,
    // A live server on the same volume keeps writing during the restore.
    spareBytes: (beside ? SPARE * blocks * bsize : 0) + (way && way.plan.pieces.length > 0 ? BATCH_BYTES : 0),
  });
  if (problem !== undefined) throw new Error(problem);
}

async function fetchData(
  target: string,
  { path, manifest }: FoundBackup,
  { config, around, key }: Work,
): Promise<void> {
  const { store, progress, signal } = around;
  const pace = paceOf(config.bytesPerSecond, signal);
  progress.phase("fetching", manifest.storedBytes);
  let current = "";
  const get = (name: string): Promise<Readable> => store.get(keyOf(path, (current = name)));
  const stored = async function* (): AsyncGenerator<Buffer> {
    for await (const chunk of joinParts(manifest.parts, { get, key })) {
      await pace(chunk.length);
      progress.add(chunk.length);
      yield chunk;
    }
  };
  try {
    await pipeline(
      Readable.from(stored(), { objectMode: false }),
      decompressor(),
      (source: AsyncIterable<Buffer>) => unpack(source, target, manifest.dataBytes),
      { signal },
    );
  } catch (error) {
    signal.throwIfAborted();
    const ofDisk = diskError(error);
    if (ofDisk) throw ofDisk;
    // A corrupt part usually fails to decompress before its digest is checked, so check the digest now.
    if (!(error instanceof BrokenPart))
      await checkParts(
        manifest.parts.filter(({ name }) => name === current),
        get,
      );
    throw error;
  }
}
