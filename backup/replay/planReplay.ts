/** Reads a cluster's backups and archive from the store and plans a point-in-time recovery with them. */
import { setTimeout as sleep } from "node:timers/promises";
import type { RestoreConfig, RestoreTarget } from "../../api/wire/backups";
import { errorText } from "../../api/kinds/errorText";
import { parseGtidSet } from "../../api/mysql/gtid";
import { assertKey, BadKey } from "../catalog/encryption";
import { clusterFolder, isOfOne, missingOf } from "../catalog/layout";
import { BadManifest } from "../catalog/manifest";
import { basesIn, objectsIn, readManifest, type FoundBackup } from "../copy/storedBackups";
import type { Store } from "../store/store";
import { planRestore, type Plan, type Shelf, type Unusable } from "./plan";
import { openArchive, type Archive } from "./stored";

export interface PlannedReplay {
  readonly plan: Plan;
  readonly archive: Archive;
}

interface Access {
  readonly store: Store;
  readonly key: Buffer | undefined;
  readonly signal: AbortSignal;
}

/**
 * The archive lags by one interval, so a recent target may not be archived yet. The restore waits this long
 * for it.
 */
const BEHIND_MS = 120_000;
const LOOK_MS = 5_000;

/**
 * Only reads from the store. @throws Error explaining why the target is unreachable and what can be restored
 * instead
 */
export async function findWay(config: RestoreConfig, access: Access): Promise<PlannedReplay> {
  const { path = config.clusterId ?? "", to, skipGtids = "" } = config;
  if (path === "") throw new Error("a restore requires either a backup path or a cluster ID");
  const folder = clusterFolder(path);
  const archive = await archiveUpTo(to?.time, () => openArchive(access.store, folder, access.key), access);
  if (archive.numbers.length === 0 && archive.reached === undefined)
    throw new Error(
      `the store has no archived binary logs of cluster ${folder}, so point-in-time recovery is not possible. Remove "to" to restore only a backup`,
    );
  const shelf = await shelfOf(path, folder, access);
  const plan = await planRestore(archive, shelf, { to: to ?? {}, skip: parseGtidSet(skipGtids) });
  plan.pieces.forEach(archive.assertOpens);
  if (isToItsEnd(to)) archive.assertEnd();
  const missing = archive.missingOf(plan.pieces);
  if (missing.length > 0)
    throw new Error(`the binary log archive is incomplete: ${missing.slice(0, 5).join("; ")}`);
  return { plan, archive };
}

/** Without an explicit target, missing segments at the end of the archive would go unnoticed. */
const isToItsEnd = ({ time, gtid, beforeGtid }: RestoreTarget = {}): boolean =>
  [time, gtid, beforeGtid].every((one) => one === undefined);

/**
 * Opens the archive once it has reached the target time or the wait has timed out. In the latter case,
 * planning reports how far the archive reaches.
 */
async function archiveUpTo(
  time: string | undefined,
  open: () => Promise<Archive>,
  { signal }: Access,
): Promise<Archive> {
  const begun = Date.now();
  for (;;) {
    const archive = await open();
    const at = Date.parse(archive.reached?.at ?? "");
    const isBehind = time !== undefined && Date.parse(time) > at && at > begun - BEHIND_MS;
    if (!isBehind || Date.now() - begun > BEHIND_MS) return archive;
    await sleep(LOOK_MS, undefined, { signal });
  }
}

/** Lists the named backup, or all of the cluster's backups. */
async function shelfOf(path: string, folder: string, access: Access): Promise<Shelf> {
  if (isOfOne(path)) return { paths: [path], read: (one) => readBackup(one, access) };
  const read = async (one: string): Promise<FoundBackup | Unusable> => {
    const found = await readBackup(one, access);
    // A snapshot cannot be chosen here, because its volume must be mounted before the Job starts.
    const isSnapshot = !("problem" in found) && found.manifest.snapshot !== undefined;
    return isSnapshot
      ? {
          problem: `backup ${one} is a volume snapshot, which must be restored by the name of its MySQLBackup`,
        }
      : found;
  };
  return { paths: await basesIn(access.store, folder), read };
}

/** Returns a problem instead of throwing, because an older backup may still be usable. */
async function readBackup(path: string, { store, key }: Access): Promise<FoundBackup | Unusable> {
  try {
    const manifest = await readManifest(store, path);
    if (manifest === undefined) return { problem: `${path} has no manifest, so it is not a backup` };
    assertKey(path, manifest, key);
    const missing = missingOf(path, manifest, await objectsIn(store, path));
    return missing.length > 0
      ? { problem: `backup ${path} is incomplete: ${missing.join("; ")}` }
      : { path, manifest };
  } catch (error) {
    if (error instanceof BadManifest || error instanceof BadKey)
      return { problem: `backup ${path} cannot be used: ${errorText(error)}` };
    throw error;
  }
}
