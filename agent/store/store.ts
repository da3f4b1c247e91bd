/**
 * Stores `state.json` on the data volume.
 *
 * Writes are queued, so a saved state is on disk when `save` resolves, even if calls overlap.
 */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { POD_PATHS } from "../../api/wire/paths";
import { replaceFile } from "../../api/wire/replaceFile";
import type { Durable } from "../raft/types";
import { retryWhileDiskFull } from "./diskFull";
import {
  mustHaveData,
  formatRecord,
  newRecord,
  parseRecord,
  type HostRecord,
  type StateRecord,
} from "./record";
import { StateFile } from "./stateFile";

export interface Store {
  readonly durable: Durable;
  readonly host: HostRecord;
  /** See `mustVolumeHaveData` in record.ts. */
  readonly mustHaveData: boolean;
  /** The data comes from a backup, and the member has not joined a cluster since. */
  readonly restored: boolean;
  /** Resolves once the state is on disk (I3, I4). If it rejects, the agent must not continue. */
  save(durable: Durable): Promise<void>;
  saveHost(host: HostRecord): Promise<void>;
}

/**
 * Reads the volume's state. If there is none, the volume becomes the new member `<instance>.<8 hex>`.
 * @throws CorruptStateError if the file is invalid, or an Error from the file system.
 */
export async function openStore(directory: string, instance: string): Promise<Store> {
  await mkdir(directory, { recursive: true });
  const found = await readRecord(directory);
  const store = new FileStore(directory, found ?? newRecord(instance, randomBytes(4).toString("hex")));
  if (found === undefined) await store.saveHost(store.host);
  return store;
}

/**
 * Modifies a volume's state before the store is opened.
 * @throws Error if there is no state, and in the same cases as `openAgentStateStore`.
 */
export async function changeRecord(
  directory: string,
  change: (record: StateRecord) => StateRecord,
): Promise<void> {
  const found = await readRecord(directory);
  if (found === undefined) throw new Error(`${directory} has no state.json`);
  await replaceFile(fileIn(directory), formatRecord(change(found)), { synced: "contentAndName" });
}

const fileIn = (directory: string): string => join(directory, "state.json");

async function readRecord(directory: string): Promise<StateRecord | undefined> {
  try {
    return parseRecord(await readFile(fileIn(directory), "utf8"));
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}

class FileStore implements Store {
  private readonly file: StateFile;
  private last: Promise<void> = Promise.resolve();
  /** The marker file that a restore leaves on the volume (api/wire/backups.ts). */
  private readonly note: string;
  private isNoted: boolean;

  constructor(
    directory: string,
    private record: StateRecord,
  ) {
    this.file = new StateFile(fileIn(directory));
    this.note = join(dirname(directory), basename(POD_PATHS.restored));
    this.isNoted = existsSync(this.note);
  }

  get durable(): Durable {
    return this.record.durable;
  }
  get host(): HostRecord {
    return this.record.host;
  }

  get mustHaveData(): boolean {
    return mustHaveData(this.record);
  }

  get restored(): boolean {
    return this.isNoted && this.record.durable.config === undefined;
  }

  async save(durable: Durable): Promise<void> {
    await this.write({ ...this.record, durable });
    if (!this.isNoted || durable.config === undefined) return;
    // The member now belongs to a cluster. Remove the marker so that the volume never bootstraps from it
    // again.
    this.isNoted = false;
    await rm(this.note, { force: true });
  }
  saveHost(host: HostRecord): Promise<void> {
    return this.write({ ...this.record, host });
  }

  private write(record: StateRecord): Promise<void> {
    this.record = record;
    // A failed write affects only its own caller, because the next write contains the whole record.
    const write = (): Promise<void> => this.file.write(formatRecord(record));
    const written = this.last.catch(() => undefined).then(() => retryWhileDiskFull(write));
    this.last = written;
    return written;
  }
}
