/**
 * Bootstraps a cluster from a volume created from a user's VolumeSnapshot (spec.storage.dataSource). The
 * snapshot may be of a Porpoise instance or of any MySQL server that keeps its data in one file system.
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { AdoptConfig } from "../../api/wire/snapshots";
import type { GtidText } from "../../api/mysql/gtid";
import { entriesOf } from "./archive";
import type { Surroundings } from "./backup";
import { programOf, versionOf } from "./mysqld";
import { conclude, noteOn, partialOf } from "./note";
import { openData } from "./opened";
import { datadirOn, recover, takeOver } from "./snapshot";
import { targetOf } from "./target";

export interface Adopted {
  readonly path: string;
  readonly gtids: GtidText;
  readonly version: string;
  readonly dataBytes: number;
  /** The user accounts, as user@host. */
  readonly accounts: readonly string[];
}

/**
 * The data dictionary, which identifies a data directory of MySQL 8.0 or newer whatever the folder is called.
 */
const DICTIONARY = "mysql.ibd";
/** Third-party images keep the data directory up to two levels deep. */
const DEPTH = 2;

/** Recovers the data in place, unless an earlier attempt has already done so. */
export async function adopt(
  config: AdoptConfig,
  around: Pick<Surroundings, "progress" | "signal">,
): Promise<Adopted> {
  const { data, options, snapshot } = config;
  const target = targetOf({ data });
  const path = `VolumeSnapshot ${snapshot}`;
  const program = programOf(config, around.signal);
  const about = { path, version: await versionOf(program) };
  const done = await noteOn(target);
  if (done?.path === path)
    return { ...about, gtids: done.gtids, dataBytes: 0, accounts: done.accounts ?? [] };
  const partial = partialOf(target);
  const datadir = await dataOn(data);
  if (datadir === undefined)
    throw new Error(`${path} contains no data directory of MySQL 8.0 or newer: ${DICTIONARY} was not found`);
  around.progress.phase("checking");
  await takeOver(data, partial, datadir);
  await recover(program, partial, { options });
  const { gtids, accounts } = await openData(program, partial, options);
  const dataBytes = (await entriesOf(partial)).reduce((sum, { bytes }) => sum + bytes, 0);
  await conclude(target, { path, clusterId: "", gtids, accounts });
  return { ...about, gtids, dataBytes, accounts };
}

/** Tries the standard location first, because a Porpoise volume may also hold data that was set aside. */
async function dataOn(volume: string): Promise<string | undefined> {
  const own = datadirOn(volume);
  return (await findData(own, 0)) ?? findData(volume);
}

/** Finds a folder with a data dictionary, checking each folder before its subfolders. */
async function findData(folder: string, depth = DEPTH): Promise<string | undefined> {
  const names = await readdir(folder).catch((): string[] => []); // A file, or a folder that only root may read.
  if (names.includes(DICTIONARY)) return folder;
  if (depth === 0) return undefined;
  for (const name of names.sort()) {
    const found = await findData(join(folder, name), depth - 1);
    if (found !== undefined) return found;
  }
  return undefined;
}
