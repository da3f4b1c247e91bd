/** Reads a cluster's binary log archive from a store. */
import { Readable } from "node:stream";
import { ARCHIVE_FOLDER, formatSegmentNumber, type ArchiveSegment } from "../../../api/wire/archive";
import { getErrorMessage } from "../../../utils/errorMessage";
import { isCheckpointTrusted } from "./checkpoints";
import { listSegmentNumbers, BinlogSegmentStore } from "./segments";
import { verifyManifestSignature } from "../catalog/encryption";
import { joinObjectKey } from "../catalog/layout";
import { CorruptBackupPartError, verifyBackupParts, readBackupParts } from "../backups/parts";
import { createZstdDecompressor } from "../../../utils/zstd";
import type { BackupObjectStore } from "../../store/store";
import type { ArchiveHistory } from "./history";
import { scanBinlogSegment } from "../../binlog/transactions";

export interface StoredBinlogArchive extends ArchiveHistory {
  /** Returns a message for each segment whose data is missing or has the wrong size. */
  describeMissingData(segments: readonly ArchiveSegment[]): string[];
  /**
   * Checks the segment's key and signature. This is separate from reading, because a segment that planning
   * only passes over may use a previous key.
   * @throws BackupKeyError
   */
  assertOpens(piece: ArchiveSegment): void;
  /** @throws Error if the archive is encrypted and segments may have been removed from its end */
  assertEnd(): void;
  /** Streams a segment's binary log, which is verified only when the stream ends. @throws BackupKeyError */
  open(piece: ArchiveSegment): Readable;
  /**
   * Explains a failed read. A corrupt segment usually fails to decompress before its digest is checked, so
   * this checks the digest.
   */
  explain(piece: ArchiveSegment, error: unknown): Promise<Error>;
}

/**
 * @param cluster the cluster's folder in the store (getBackupFolder)
 * @param ignored the numbers of segments to treat as missing
 */
export async function openBinlogArchive(
  store: BackupObjectStore,
  cluster: string,
  key: Buffer | undefined,
  ignored: readonly number[] = [],
): Promise<StoredBinlogArchive> {
  const segments = new BinlogSegmentStore(store, cluster, key);
  // The checkpoint is read before the listing. Archiving continues meanwhile, and the checkpoint must not
  // refer to a segment that was not listed.
  const checkpoint = await segments.marks.read();
  const objects = await segments.list();
  const sizesByName = new Map(objects.map(({ key: name, bytes }) => [name, bytes]));
  const numbers = listSegmentNumbers(objects).filter((number) => !ignored.includes(number));
  const folder = joinObjectKey(cluster, ARCHIVE_FOLDER);
  const get = (name: string): Promise<Readable> => store.get(joinObjectKey(folder, name));
  const cache = new Map<number, Promise<ArchiveSegment>>();
  const read = async (number: number): Promise<ArchiveSegment> => {
    const name = joinObjectKey(folder, `${formatSegmentNumber(number)}.json`);
    const piece = await segments.read(number);
    if (piece === undefined)
      throw new Error(`${name} was deleted while the archive was being read. Try again`);
    return piece;
  };
  const assertOpens = (piece: ArchiveSegment): void =>
    verifyManifestSignature(joinObjectKey(folder, `${formatSegmentNumber(piece.number)}.json`), piece, key);
  const lastNumber = numbers.at(-1);
  const last = lastNumber === undefined ? undefined : await read(lastNumber);
  const reached = checkpoint && isCheckpointTrusted(checkpoint, last, key) ? checkpoint : undefined;
  const assertEnd = (): void => {
    if (last === undefined || key === undefined) return;
    assertOpens(last);
    if (last.path !== undefined && reached === undefined)
      throw new Error(
        `cannot verify where the binary log archive of cluster ${cluster} ends, so its last segments may have been removed. Specify a time or a GTID instead of latest`,
      );
  };
  const open = (piece: ArchiveSegment): Readable => {
    assertOpens(piece);
    return decompress(readBackupParts([toBackupPart(piece)], { get, key }));
  };
  const explain = async (piece: ArchiveSegment, error: unknown): Promise<Error> => {
    const checked =
      error instanceof CorruptBackupPartError
        ? undefined
        : await verifyBackupParts([toBackupPart(piece)], get).catch(getErrorMessage);
    const text = `cannot read binary log segment ${piece.number}: ${checked ?? getErrorMessage(error)}`;
    return new Error(text, { cause: error });
  };
  return {
    numbers,
    assertOpens,
    assertEnd,
    open,
    explain,
    ...(reached && { reached }),
    readSegment(index) {
      const number = numbers[index] ?? 0;
      const piece = cache.get(number) ?? read(number);
      cache.set(number, piece);
      return piece;
    },
    async scan(piece, isBeyond) {
      const data = open(piece);
      try {
        return await scanBinlogSegment(data as AsyncIterable<Buffer>, isBeyond);
      } catch (error) {
        throw await explain(piece, error);
      } finally {
        data.destroy();
      }
    },
    describeMissingData: (wanted) =>
      wanted.flatMap(({ data, bytes }) => {
        const found = sizesByName.get(data);
        if (found === undefined) return [`${joinObjectKey(folder, data)} is missing`];
        return found === bytes
          ? []
          : [`${joinObjectKey(folder, data)} has ${found} bytes instead of ${bytes}`];
      }),
  };
}

const toBackupPart = ({ data: name, bytes, sha256, iv }: ArchiveSegment) => ({
  name,
  bytes,
  sha256,
  ...(iv !== undefined && { iv }),
});

/** Errors of the source are passed on to the returned stream. */
function decompress(source: AsyncIterable<Buffer>): Readable {
  const data = createZstdDecompressor();
  const stored = Readable.from(source, { objectMode: false });
  stored.on("error", (error) => data.destroy(error));
  data.once("close", () => stored.destroy());
  return stored.pipe(data);
}
