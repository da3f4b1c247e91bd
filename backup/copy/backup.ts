/**
 * Takes a physical backup: clones one instance with remote CLONE, verifies the copy by starting mysqld on it,
 * and uploads it in parts with the manifest last. The instance's own mysqld only sends the data.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { BackupConfig, BackupPart, DumpManifest, Manifest } from "../../api/wire/backups";
import { parseGtidSet } from "../../api/mysql/gtid";
import { readBackupStamp } from "../binlogs/commitStamps";
import { readKey, sealed } from "../catalog/encryption";
import { keyOf, MANIFEST, missingOf } from "../catalog/layout";
import { formatManifest } from "../catalog/manifest";
import { Kept, type Store } from "../store/store";
import { archive, entriesOf } from "./archive";
import { cloneInto } from "./clone";
import { closedBy } from "./closedBy";
import { connectDonor, readAccount, type Donor } from "./donor";
import { deleteBackup, objectsIn, readManifest } from "./storedBackups";
import { PASSING, programOf, type Program } from "./mysqld";
import { paceOf } from "./pace";
import { storeParts, type PartsOptions } from "./parts";
import type { Progress } from "./progress";
import { verifyCopy } from "./verify";
import { AS_IT_IS, compressed } from "./zstd";

export interface Surroundings {
  readonly store: Store;
  readonly progress: Progress;
  /** Aborts when the Job is terminated. */
  readonly signal: AbortSignal;
}

/** Limits the deletion of a failed backup's objects, because the pod may be terminating. */
const CLEAR_MS = 5_000;

export const backUp = (config: BackupConfig, around: Surroundings): Promise<Manifest> =>
  madeOnce(config, around, { read: readManifest, make: copyAndStore });

/** The steps that differ between backup methods. */
interface Kind<Of extends BackupConfig, Made> {
  read(store: Store, path: string): Promise<Made | undefined>;
  make(work: Work<Of>): Promise<Made>;
}

/**
 * Takes the backup unless an earlier attempt completed it. After a failure, removes its data from the scratch
 * folder and the store.
 */
export async function madeOnce<Of extends BackupConfig, Made>(
  config: Of,
  around: Surroundings,
  { read, make }: Kind<Of, Made>,
): Promise<Made> {
  const { store, signal } = around;
  const { path, scratch } = config;
  const done = await read(store, path);
  if (done !== undefined) return done;
  const key = await readKey(config.key);
  const account = await readAccount(config.account);
  await assertWritable(store, path);
  const data = join(scratch, "data");
  try {
    await rm(data, { recursive: true, force: true });
    return await make({ config, around, key, account, data });
  } catch (error) {
    const late = new Promise((resolve) => setTimeout(resolve, CLEAR_MS).unref());
    await Promise.race([deleteBackup(store, path).catch(() => undefined), late]);
    signal.throwIfAborted();
    throw error;
  } finally {
    await rm(data, { recursive: true, force: true });
  }
}

/**
 * Tests write access before any instance is contacted, and deletes the leftovers of an earlier attempt. The
 * test object stays if a retention policy forbids deleting it.
 */
async function assertWritable(store: Store, path: string): Promise<void> {
  const begun = keyOf(path, "begun");
  await deleteBackup(store, path);
  await store.put(begun, Readable.from([Buffer.from("")]));
  await store.delete([begun]).catch((error: unknown) => {
    if (!(error instanceof Kept)) throw error;
  });
}

export interface Work<Of extends BackupConfig = BackupConfig> {
  readonly config: Of;
  readonly around: Surroundings;
  readonly key: Buffer | undefined;
  readonly account: Awaited<ReturnType<typeof readAccount>>;
  readonly data: string;
}

export interface Copied extends Pick<Donor, "version" | "options"> {
  /** The mysqld that can open the copy. */
  readonly program: Program;
  readonly begunAt: string;
}

/** Clones the source instance into `data`. */
export async function copySource({ config, around, account, data }: Work): Promise<Copied> {
  const { progress, signal } = around;
  const begunAt = new Date().toISOString();
  const program = programOf(config, signal);
  const donor = await connectDonor(config, account);
  progress.phase("copying");
  await cloneInto(data, { program, config, account, donor, progress }).finally(() => donor.close());
  progress.phase("checking");
  return { program, begunAt, version: donor.version, options: donor.options };
}

async function copyAndStore(work: Work): Promise<Manifest> {
  const { config, around, key, data } = work;
  const { progress } = around;
  const { program, begunAt, version, options } = await copySource(work);
  const copy = { program, datadir: data, options: { ...options, ...PASSING } };
  const { gtids } = await verifyCopy(copy, config.source.instance);
  const whose = await closedBy(data);
  const entries = await entriesOf(data);
  const dataBytes = entries.reduce((sum, { bytes }) => sum + bytes, 0);
  const lastTransaction = await readBackupStamp(config, parseGtidSet(gtids), begunAt);
  progress.phase("storing", dataBytes);
  const parts = await storeStream(archive(data, entries), { config, around, key });
  const { clusterId, cluster, namespace, backup, source } = config;
  const manifest: Manifest = {
    format: 1,
    clusterId,
    cluster,
    namespace,
    backup,
    gtids,
    version,
    source: source.instance,
    begunAt,
    endedAt: new Date().toISOString(),
    dataBytes,
    storedBytes: parts.reduce((sum, { bytes }) => sum + bytes, 0),
    parts,
    options,
    ...(whose && { closedBy: whose }),
    ...(lastTransaction && { lastTransaction }),
  };
  return conclude(manifest, { config, around, key });
}

type Storing = Pick<Work, "config" | "around" | "key">;

/** Stores the manifest, which completes the backup. @returns the manifest, signed if there is a key */
export async function conclude<Made extends Manifest | DumpManifest>(
  manifest: Made,
  { config: { path }, around: { store, signal }, key }: Storing,
): Promise<Made> {
  const missing = missingOf(path, manifest, await objectsIn(store, path));
  if (missing.length > 0) throw new Error(`the store has lost uploaded data: ${missing.join("; ")}`);
  signal.throwIfAborted();
  const whole = key === undefined ? manifest : sealed({ ...manifest, path }, key);
  if (!(await store.putIfAbsent(keyOf(path, MANIFEST), Buffer.from(formatManifest(whole)))))
    throw new Error(`another backup was stored at ${path} while this backup was running`);
  return whole;
}

/** Compresses a stream and uploads it in parts. */
export async function storeStream(
  data: AsyncIterable<Buffer>,
  { config, around, key, nameOf }: Storing & Pick<PartsOptions, "nameOf">,
): Promise<readonly BackupPart[]> {
  const { store, progress, signal } = around;
  const pace = paceOf(config.bytesPerSecond, signal);
  const counted = async function* (): AsyncGenerator<Buffer> {
    for await (const chunk of data) {
      progress.add(chunk.length);
      yield chunk;
    }
  };
  const paced = async function* (source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of source) {
      await pace(chunk.length);
      yield chunk;
    }
  };
  let parts: readonly BackupPart[] = [];
  await pipeline(
    Readable.from(counted(), { objectMode: false }),
    (source: AsyncIterable<Buffer>) =>
      compressed(source, config.compression === "none" ? { level: AS_IT_IS } : {}),
    async (source: AsyncIterable<Buffer>) => {
      parts = await storeParts(paced(source), {
        key,
        nameOf,
        put: (name, body) => store.put(keyOf(config.path, name), body),
      });
    },
    { signal },
  );
  return parts;
}
