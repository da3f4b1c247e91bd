/**
 * Checkpoints record in the store how far archiving has progressed. Normally one object is overwritten. If a
 * retention policy forbids that, each checkpoint is a new object.
 */
import { Readable } from "node:stream";
import { REACHED, type ArchivedPiece, type ArchiveReached } from "../../api/wire/archive";
import { assertKey, isOfKey, sealed } from "../catalog/encryption";
import { keyOf } from "../catalog/layout";
import { parseReached } from "../catalog/piece";
import { readText } from "../copy/storedBackups";
import { Kept, NoObject, type Store } from "../store/store";

/**
 * The checkpoint interval while nothing is committed. Each checkpoint costs a write, and a permanent object
 * in a versioned bucket. A restore waits longer than this for a target time that is not archived yet
 * (replay/planReplay.ts).
 */
const QUIET_MS = 90_000;

const START = REACHED.replace(".json", "");

/** Returns a name such as `reached-20261122T023000.123456Z.json`, which sorts chronologically. */
const nameOf = ({ at }: ArchiveReached): string => `${START}-${at.replace(/[-:]/g, "")}.json`;

const hasNews = (one: ArchiveReached | undefined, other: ArchiveReached): boolean =>
  one?.gtids !== other.gtids || one.number !== other.number;

export class Marks {
  /** The last checkpoint that this process stored. */
  private stored: ArchiveReached | undefined;
  private storedAt = -Infinity;
  /** A newer checkpoint that is not stored yet. */
  private newer: ArchiveReached | undefined;
  private isForbidden = false;

  constructor(
    private readonly store: Store,
    private readonly folder: string,
    private readonly key: Buffer | undefined,
  ) {}

  /** Returns the latest checkpoint, if there is one. */
  async read(): Promise<ArchiveReached | undefined> {
    if (this.newer) return this.newer;
    const names = [REACHED, ...(await this.dated()).slice(-1)];
    const found = (await Promise.all(names.map((name) => this.get(name)))).flatMap((mark) => mark ?? []);
    return found.sort((a, b) => Date.parse(a.at) - Date.parse(b.at)).at(-1);
  }

  async write(reached: ArchiveReached): Promise<void> {
    this.newer = reached;
    if (hasNews(this.stored, reached) || performance.now() - this.storedAt >= QUIET_MS) await this.settle();
  }

  /** Stores the pending checkpoint. */
  async settle(): Promise<void> {
    const { newer } = this;
    if (newer === undefined) return;
    if (!this.isForbidden) this.isForbidden = await this.put(REACHED, newer).then(() => false, unlessKept);
    if (this.isForbidden) await this.put(nameOf(newer), newer);
    [this.stored, this.storedAt, this.newer] = [newer, performance.now(), undefined];
  }

  /**
   * Returns the names of all dated checkpoints except the latest, oldest first and relative to the folder.
   */
  async former(): Promise<readonly string[]> {
    return (await this.dated()).slice(0, -1);
  }

  private async dated(): Promise<string[]> {
    const names: string[] = [];
    for await (const { key } of this.store.list(keyOf(this.folder, `${START}-`)))
      names.push(key.slice(this.folder.length + 1));
    return names.sort();
  }

  private async put(name: string, reached: ArchiveReached): Promise<void> {
    const path = keyOf(this.folder, name);
    const whole = this.key === undefined ? reached : sealed({ ...reached, path }, this.key);
    await this.store.put(path, Readable.from([Buffer.from(`${JSON.stringify(whole, undefined, 1)}\n`)]));
  }

  /** Returns undefined for a checkpoint that is missing, was modified, or was copied from another path. */
  private async get(name: string): Promise<ArchiveReached | undefined> {
    const path = keyOf(this.folder, name);
    try {
      const mark = parseReached(path, await readText(this.store, path));
      return isOfKey(mark, this.key) && !opens(path, mark, this.key) ? undefined : mark;
    } catch (error) {
      if (error instanceof NoObject) return undefined;
      throw error;
    }
  }
}

function opens(path: string, mark: ArchiveReached, key: Buffer | undefined): boolean {
  try {
    assertKey(path, mark, key);
    return true;
  } catch {
    return false;
  }
}

/**
 * A checkpoint is trusted if it is signed in the same way as the last segment. An unsigned checkpoint next to
 * a segment with a signed path was not written by the archiver.
 */
export function isBelieved(mark: ArchiveReached, last: ArchivedPiece | undefined, key?: Buffer): boolean {
  if (key === undefined || isOfKey(mark, key)) return true;
  return mark.encrypted === undefined ? last?.path === undefined : last === undefined || !isOfKey(last, key);
}

/** Returns true if a retention policy caused the error, and rethrows any other error. */
export function unlessKept(error: unknown): true {
  if (error instanceof Kept) return true;
  throw error;
}
