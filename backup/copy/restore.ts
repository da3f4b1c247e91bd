/**
 * A backup as the data directory of a new cluster's first instance, and what was archived after it, up to a
 * moment. What is said to be restored has been opened by a mysqld and holds exactly the transactions that the
 * manifest or the plan names.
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
  /** What the data hold. */
  readonly gtids: GtidText;
  /** Of a restore beyond the backup: when its last transaction was committed. */
  readonly restoredTo?: string;
  /** Of people, as user@host. */
  readonly accounts?: readonly string[];
}

interface Goal extends Restored {
  /** What is archived after the backup, and how far it counts; absent = the backup alone. */
  readonly way?: PlannedReplay;
}

/**
 * Fills the volume, or finds it filled by an attempt before this one. @throws Error with the reason; the
 * volume is empty then, unless it was created from a snapshot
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

/** The volume was made of the snapshot that is restored. */
const isThere = ({ snapshot, data }: RestoreConfig): boolean => snapshot === data;

/** Of an attempt that was killed; its binary logs, too, take room that this one needs. */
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

/** @returns people's accounts @throws Error when the data are not what they should be */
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
    throw new Error(`the data hold ${gtids || "no transactions"}, and it should be ${goal.gtids}`);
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
        ? `${goal.path} is a copy, and the volume was made of a snapshot`
        : `${goal.path} is a snapshot, VolumeSnapshot ${named}: restore it by the name of its MySQLBackup, or with spec.storage.dataSource of a new cluster`,
    );
  if (snapshot !== undefined)
    return bringSnapshot(partial, { data, snapshot }, { program, manifest, progress: around.progress });
  await mkdir(partial, { mode: 0o750 });
  await fetchData(partial, goal, work);
}

/** Of a restore beyond a backup: what is archived grows, and a second plan would be another one. */
const askedBy = ({ path, clusterId, to, skipGtids }: RestoreConfig): string | undefined =>
  to && JSON.stringify({ path, clusterId, to, skipGtids });

async function doneBefore(note: RestoredData, { store }: Surroundings): Promise<Restored> {
  const { path, gtids, restoredTo, accounts } = note;
  const manifest = await readManifest(store, path);
  if (manifest === undefined) throw new Error(`the data are restored, and backup ${path} was deleted since`);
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
    if (clusterId === undefined)
      throw new Error("neither the path of a backup nor the id of a cluster was given");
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
    // Its neighbour writes on meanwhile.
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
    // A broken part seldom unpacks, and then it was not read to its end, where its digest is checked.
    if (!(error instanceof BrokenPart))
      await checkParts(
        manifest.parts.filter(({ name }) => name === current),
        get,
      );
    throw error;
  }
}
