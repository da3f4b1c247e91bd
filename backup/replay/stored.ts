/** Reads a cluster's binary log archive from a store. */
import { Readable } from "node:stream";
import { ARCHIVE_FOLDER, pieceNumber, type ArchivedPiece } from "../../api/wire/archive";
import { errorText } from "../../api/kinds/errorText";
import { isBelieved } from "../binlogs/marks";
import { numbersIn, Pieces } from "../binlogs/pieces";
import { assertKey } from "../catalog/encryption";
import { keyOf } from "../catalog/layout";
import { BrokenPart, checkParts, joinParts } from "../copy/parts";
import { decompressor } from "../copy/zstd";
import type { Store } from "../store/store";
import type { History } from "./history";
import { scanPiece } from "./transactions";

export interface Archive extends History {
  /** Returns a message for each segment whose data is missing or has the wrong size. */
  missingOf(pieces: readonly ArchivedPiece[]): string[];
  /**
   * Checks the segment's key and signature. This is separate from reading, because a segment that planning
   * only passes over may use a previous key.
   * @throws BackupKeyError
   */
  assertOpens(piece: ArchivedPiece): void;
  /** @throws Error if the archive is encrypted and segments may have been removed from its end */
  assertEnd(): void;
  /** Streams a segment's binary log, which is verified only when the stream ends. @throws BackupKeyError */
  open(piece: ArchivedPiece): Readable;
  /**
   * Explains a failed read. A corrupt segment usually fails to decompress before its digest is checked, so
   * this checks the digest.
   */
  explain(piece: ArchivedPiece, error: unknown): Promise<Error>;
}

/** @param cluster the cluster's ID, which is its folder in the store */
export async function openArchive(store: Store, cluster: string, key: Buffer | undefined): Promise<Archive> {
  const pieces = new Pieces(store, cluster, key);
  // The checkpoint is read before the listing. Archiving continues meanwhile, and the checkpoint must not
  // refer to a segment that was not listed.
  const mark = await pieces.marks.read();
  const objects = await pieces.list();
  const bytesOf = new Map(objects.map(({ key: name, bytes }) => [name, bytes]));
  const numbers = numbersIn(objects);
  const folder = keyOf(cluster, ARCHIVE_FOLDER);
  const get = (name: string): Promise<Readable> => store.get(keyOf(folder, name));
  const known = new Map<number, Promise<ArchivedPiece>>();
  const read = async (number: number): Promise<ArchivedPiece> => {
    const name = keyOf(folder, `${pieceNumber(number)}.json`);
    const piece = await pieces.read(number);
    if (piece === undefined)
      throw new Error(`${name} was deleted while the archive was being read. Try again`);
    return piece;
  };
  const assertOpens = (piece: ArchivedPiece): void =>
    assertKey(keyOf(folder, `${pieceNumber(piece.number)}.json`), piece, key);
  const lastNumber = numbers.at(-1);
  const last = lastNumber === undefined ? undefined : await read(lastNumber);
  const reached = mark && isBelieved(mark, last, key) ? mark : undefined;
  const assertEnd = (): void => {
    if (last === undefined || key === undefined) return;
    assertOpens(last);
    if (last.path !== undefined && reached === undefined)
      throw new Error(
        `cannot verify where the binary log archive of cluster ${cluster} ends, so its last segments may have been removed. Specify a time or a GTID instead of latest`,
      );
  };
  const open = (piece: ArchivedPiece): Readable => {
    assertOpens(piece);
    return unpacked(joinParts([partOf(piece)], { get, key }));
  };
  const explain = async (piece: ArchivedPiece, error: unknown): Promise<Error> => {
    const checked =
      error instanceof BrokenPart ? undefined : await checkParts([partOf(piece)], get).catch(errorText);
    const text = `cannot read binary log segment ${piece.number}: ${checked ?? errorText(error)}`;
    return new Error(text, { cause: error });
  };
  return {
    numbers,
    assertOpens,
    assertEnd,
    open,
    explain,
    ...(reached && { reached }),
    piece(place) {
      const number = numbers[place] ?? 0;
      const piece = known.get(number) ?? read(number);
      known.set(number, piece);
      return piece;
    },
    async scan(piece, isBeyond) {
      const data = open(piece);
      try {
        return await scanPiece(data as AsyncIterable<Buffer>, isBeyond);
      } catch (error) {
        throw await explain(piece, error);
      } finally {
        data.destroy();
      }
    },
    missingOf: (wanted) =>
      wanted.flatMap(({ data, bytes }) => {
        const found = bytesOf.get(data);
        if (found === undefined) return [`${keyOf(folder, data)} is missing`];
        return found === bytes ? [] : [`${keyOf(folder, data)} has ${found} bytes instead of ${bytes}`];
      }),
  };
}

const partOf = ({ data: name, bytes, sha256, iv }: ArchivedPiece) => ({
  name,
  bytes,
  sha256,
  ...(iv !== undefined && { iv }),
});

/** Errors of the source are passed on to the returned stream. */
function unpacked(source: AsyncIterable<Buffer>): Readable {
  const data = decompressor();
  const stored = Readable.from(source, { objectMode: false });
  stored.on("error", (error) => data.destroy(error));
  data.once("close", () => stored.destroy());
  return stored.pipe(data);
}
