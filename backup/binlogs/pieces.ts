/** Lists, reads, adds and deletes the segments of a binary log archive. */
import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { ARCHIVE_FOLDER, pieceNumber, type ArchivedPiece, type ArchiveReached } from "../../api/wire/archive";
import { errorText } from "../../api/kinds/errorText";
import { assertKey, isOfKey, sealed } from "../catalog/encryption";
import { keyOf } from "../catalog/layout";
import { parsePiece } from "../catalog/piece";
import { objectsIn, readText } from "../copy/storedBackups";
import { storeParts } from "../copy/parts";
import { compressed } from "../copy/zstd";
import { NoObject, type Store, type StoredObject } from "../store/store";
import { isBelieved, Marks, unlessKept } from "./marks";

/** A segment's manifest without the fields that are filled in when it is stored. */
export type PieceFacts = Omit<
  ArchivedPiece,
  "format" | "number" | "data" | "bytes" | "sha256" | "iv" | "encrypted" | "path"
>;

const MANIFEST = /^(\d{10})\.json$/;

export class Pieces {
  readonly marks: Marks;
  private readonly folder: string;

  /** @param key the user's encryption key. Without it, segments are stored unencrypted. */
  constructor(
    private readonly store: Store,
    clusterId: string,
    private readonly key?: Buffer,
  ) {
    this.folder = keyOf(clusterId, ARCHIVE_FOLDER);
    this.marks = new Marks(store, this.folder, key);
  }

  /** Lists the objects with keys relative to the archive's folder. */
  async list(): Promise<readonly StoredObject[]> {
    const objects = await objectsIn(this.store, this.folder);
    return objects.map(({ key, ...about }) => ({ ...about, key: key.slice(this.folder.length + 1) }));
  }

  /** @returns undefined if the segment does not exist */
  async read(number: number): Promise<ArchivedPiece | undefined> {
    const path = this.pathOf(number);
    try {
      return parsePiece(path, await readText(this.store, path));
    } catch (error) {
      if (error instanceof NoObject) return undefined;
      throw error;
    }
  }

  /** Returns the latest checkpoint if it can be trusted, given the last segment. */
  async reached(last?: ArchivedPiece): Promise<ArchiveReached | undefined> {
    const mark = await this.marks.read();
    return mark && isBelieved(mark, last, this.key) ? mark : undefined;
  }

  /**
   * Reads a segment from which archiving resumes, and verifies it unless it was signed with another key.
   * @throws Error if the segment was modified
   */
  async readProven(number: number): Promise<ArchivedPiece | undefined> {
    const piece = await this.read(number);
    if (piece === undefined || !isOfKey(piece, this.key)) return piece;
    try {
      assertKey(this.pathOf(number), piece, this.key);
      return piece;
    } catch (error) {
      throw new Error(
        `${errorText(error)}. Someone else has write access to the store, so rotate its credentials. Then delete ${this.pathOf(number)} so that the segment is archived again`,
        { cause: error },
      );
    }
  }

  /**
   * Stores a segment's data and then its manifest.
   * @returns undefined, after deleting the data, if another archiver stored this segment first
   */
  async add(
    number: number,
    { data, facts }: { readonly data: AsyncIterable<Buffer>; readonly facts: PieceFacts },
  ): Promise<ArchivedPiece | undefined> {
    const { key } = this;
    const name = `${pieceNumber(number)}-${randomBytes(4).toString("hex")}.binlog.zst`;
    let about: Pick<ArchivedPiece, "bytes" | "sha256" | "iv"> | undefined;
    await pipeline(
      Readable.from(data, { objectMode: false }),
      (source: AsyncIterable<Buffer>) => compressed(source),
      async (packed: AsyncIterable<Buffer>) => {
        const put = (_: string, body: Readable): Promise<void> =>
          this.store.put(keyOf(this.folder, name), body);
        const [part] = await storeParts(packed, { put, key, partBytes: Infinity });
        about = part && {
          bytes: part.bytes,
          sha256: part.sha256,
          ...(part.iv !== undefined && { iv: part.iv }),
        };
      },
    );
    if (about === undefined) throw new Error(`binary log segment ${number} has no data`);
    const piece: ArchivedPiece = { format: 1, number, data: name, ...about, ...facts };
    const path = this.pathOf(number);
    const whole = key === undefined ? piece : sealed({ ...piece, path }, key);
    const text = `${JSON.stringify(whole, undefined, 1)}\n`;
    if (await this.store.putIfAbsent(path, Buffer.from(text))) return whole;
    await this.remove([name]);
    return undefined;
  }

  /** Objects under a retention policy stay until a later call. */
  async remove(names: readonly string[]): Promise<void> {
    await this.store.delete(names.map((name) => keyOf(this.folder, name))).catch(unlessKept);
  }

  private pathOf(number: number): string {
    return keyOf(this.folder, `${pieceNumber(number)}.json`);
  }
}

/** Returns the numbers of the segments that have a manifest, in ascending order. */
export const numbersIn = (objects: readonly StoredObject[]): number[] =>
  objects
    .flatMap(({ key }) => MANIFEST.exec(key)?.[1] ?? [])
    .map(Number)
    .sort((a, b) => a - b);
