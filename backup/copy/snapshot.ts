/**
 * A volume snapshot is crash-consistent, so InnoDB recovers it as it would after a power failure. The binary
 * logs are deleted first: a replica flushes lazily, so they may be ahead of InnoDB, and mysqld would count
 * transactions as executed that the data does not contain. InnoDB records its own commits, and the GTIDs of
 * no-op transactions are read from a member with complete logs (docs/adr/0019).
 */
import { constants } from "node:fs";
import { copyFile, mkdir, readdir, rename, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import {
  containsGtid,
  formatGtidSet,
  parseGtidSet,
  subtractGtid,
  type GtidSet,
  type GtidText,
} from "../../api/mysql/gtid";
import { POD_PATHS } from "../../api/wire/paths";
import type { Manifest } from "../../api/wire/backups";
import type { SnapshotConfig } from "../../api/wire/snapshots";
import { readBackupStamp } from "../binlogs/commitStamps";
import { withIneffective } from "../binlogs/withoutEffect";
import { entriesOf, isOfData } from "./archive";
import { conclude, madeOnce, type Surroundings, type Work } from "./backup";
import { closedBy } from "./closedBy";
import { connectDonor } from "./donor";
import { FOREIGN_DATA, Mysqld, PASSING, programOf, type Options, type Program } from "./mysqld";
import { removeFrom } from "./opened";
import { verifyCopy } from "./verify";
import type { Progress } from "./progress";
import { readManifest } from "./storedBackups";

/** InnoDB uses these files to repair torn pages. */
const DOUBLEWRITE = /^#ib_.*dblwr$/;

/** Returns the data directory on a Porpoise volume. */
export const datadirOn = (volume: string): string => join(volume, basename(POD_PATHS.datadir));

/**
 * Runs crash recovery and shuts down cleanly. `gtids` is the data's complete GTID set, including transactions
 * that InnoDB does not record.
 * @throws Error if mysqld fails or the data contains other transactions
 */
export async function recover(
  program: Program,
  datadir: string,
  { options, gtids }: { readonly options: Options; readonly gtids?: GtidText },
): Promise<void> {
  await removeFrom(datadir, (name) => !isOfData(name) && !DOUBLEWRITE.test(name));
  const server = await Mysqld.start(program, datadir, { ...options, ...FOREIGN_DATA });
  try {
    if (gtids !== undefined) await complete(server, parseGtidSet(gtids));
    await server.stop();
  } finally {
    await server.kill();
  }
}

async function complete(server: Mysqld, gtids: GtidSet): Promise<void> {
  const [row] = await server.query("SELECT @@GLOBAL.gtid_executed gtids");
  const held = parseGtidSet(String(row?.["gtids"]));
  if (!containsGtid(gtids, held))
    throw new Error(
      `the snapshot contains transactions that are not in its manifest: ${formatGtidSet(subtractGtid(held, gtids))}`,
    );
  const rest = subtractGtid(gtids, held);
  if (rest.size > 0) await server.query(`SET GLOBAL gtid_purged = '+${formatGtidSet(rest)}'`);
}

/** Verifies a snapshot and records it as a backup. Only the manifest is written to the store. */
export const proveSnapshot = (config: SnapshotConfig, around: Surroundings): Promise<Manifest> =>
  madeOnce(config, around, { read: readManifest, make: prove });

async function prove({ config, around, account, key }: Work<SnapshotConfig>): Promise<Manifest> {
  const { progress, signal } = around;
  const begunAt = new Date().toISOString();
  // Only the version and data format options are needed, and they are the same on every member.
  const donor = await connectDonor(config, account);
  donor.close();
  const { version, options } = donor;
  progress.phase("checking");
  const program = programOf(config, signal);
  const datadir = datadirOn(config.scratch);
  await recover(program, datadir, { options });
  const opened = await verifyCopy({ program, datadir, options: { ...options, ...PASSING } }, config.takenOf);
  const gtids = formatGtidSet(await withIneffective(config, parseGtidSet(opened.gtids)));
  const whose = await closedBy(datadir);
  const dataBytes = (await entriesOf(datadir)).reduce((sum, { bytes }) => sum + bytes, 0);
  const lastTransaction = await readBackupStamp(config, parseGtidSet(gtids), begunAt);
  const { clusterId, cluster, namespace, backup, snapshot, takenOf } = config;
  const manifest: Manifest = {
    format: 3,
    snapshot,
    clusterId,
    cluster,
    namespace,
    backup,
    gtids,
    version,
    source: takenOf,
    begunAt,
    endedAt: new Date().toISOString(),
    dataBytes,
    storedBytes: 0,
    parts: [],
    options,
    ...(whose && { closedBy: whose }),
    ...(lastTransaction && { lastTransaction }),
  };
  return conclude(manifest, { config, around, key });
}

/**
 * Renames the volume's data directory to `partial` and deletes everything else, which belonged to the source
 * instance.
 * @throws Error if an earlier attempt has used the volume
 */
export async function takeOver(volume: string, partial: string, datadir = datadirOn(volume)): Promise<void> {
  const names = await readdir(volume);
  if (names.includes(basename(partial)))
    throw new Error(
      "an interrupted restore has already modified this volume. The next attempt will recreate it from the snapshot",
    );
  const others = names.filter((name) => name !== LOST);
  if (datadir === volume) {
    await mkdir(partial, { mode: 0o750 });
    for (const name of others) await rename(join(volume, name), join(partial, name));
    return;
  }
  await rename(datadir, partial);
  for (const name of others) await rm(join(volume, name), { recursive: true, force: true });
}

/** Belongs to the file system and is readable only by root. */
export const LOST = "lost+found";

/** Moves a snapshot's data to `partial` if both are on the same volume, and copies it otherwise. */
export async function bringSnapshot(
  partial: string,
  { data, snapshot }: { readonly data: string; readonly snapshot: string },
  work: {
    readonly program: Program;
    readonly manifest: Pick<Manifest, "options" | "gtids">;
    readonly progress: Progress;
  },
): Promise<void> {
  const { program, manifest, progress } = work;
  if (snapshot === data) {
    await takeOver(data, partial);
    return recover(program, partial, manifest);
  }
  const datadir = datadirOn(snapshot);
  await recover(program, datadir, manifest);
  const entries = await entriesOf(datadir);
  progress.phase(
    "copying",
    entries.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  await mkdir(partial, { mode: 0o750 });
  for (const { name, bytes, isDirectory } of entries) {
    if (isDirectory) await mkdir(join(partial, name), { mode: 0o750 });
    else await copyFile(join(datadir, name), join(partial, name), constants.COPYFILE_FICLONE);
    progress.add(bytes);
  }
}
