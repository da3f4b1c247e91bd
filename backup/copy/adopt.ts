/**
 * A new cluster on a volume that was made of somebody's VolumeSnapshot (spec.storage.dataSource): of an
 * instance of ours, or of any MySQL server that keeps its data in one file system.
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
  /** Of people, as user@host. */
  readonly accounts: readonly string[];
}

/** The dictionary of every MySQL since 8.0; other names of other folders do not matter. */
const DICTIONARY = "mysql.ibd";
/** Images of others keep the data in a folder of a folder. */
const DEPTH = 2;

/** Opens the data where they are, or finds that done. @throws Error with the reason */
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
    throw new Error(`${path} has no data of MySQL 8.0 or newer: none of its folders has ${DICTIONARY}`);
  around.progress.phase("checking");
  await takeOver(data, partial, datadir);
  await recover(program, partial, { options });
  const { gtids, accounts } = await openData(program, partial, options);
  const dataBytes = (await entriesOf(partial)).reduce((sum, { bytes }) => sum + bytes, 0);
  await conclude(target, { path, clusterId: "", gtids, accounts });
  return { ...about, gtids, dataBytes, accounts };
}

/** On a volume of ours other folders may have a dictionary, too: data that were set aside. */
async function dataOn(volume: string): Promise<string | undefined> {
  const own = datadirOn(volume);
  return (await findData(own, 0)) ?? findData(volume);
}

/** The folder with a data dictionary, the nearest first. */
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
