/**
 * Synthesises GTIDs for a MySQL server that has them disabled. Each UUID encodes an anchor in the binary log:
 * the position of the initial copy or the start of a file. Number 1 represents everything before the anchor,
 * and the transactions up to the end of the file are 2, 3 and so on. The GTID set therefore shows where to
 * resume.
 */
import { createHash } from "node:crypto";
import { parseGtidSet, formatUuid, type GtidSet } from "../../api/mysql/gtid";

export interface ExternalBinlogPosition {
  /** The result of `hashServerUuid`. A position is meaningless on any other server. */
  readonly serverHash: string;
  readonly fileNumber: number;
  readonly position: number;
}

/** "pos" in hexadecimal. */
const UUID_PREFIX = "706f73";
/** A real server UUID may start with the same prefix, but never has version 0. */
const ANCHOR = new RegExp(`^${UUID_PREFIX}.{6}0`);

export function hashServerUuid(uuid: string): string {
  const hash = createHash("sha256").update(uuid).digest("hex");
  return `${hash.slice(0, 6)}0${hash.slice(6, 9)}`;
}

export function encodeBinlogAnchorUuid({ serverHash, fileNumber, position }: ExternalBinlogPosition): Buffer {
  const bytes = Buffer.concat([Buffer.from(`${UUID_PREFIX}${serverHash}`, "hex"), Buffer.alloc(8)]);
  bytes.writeUInt32BE(fileNumber, 8);
  bytes.writeUInt32BE(position, 12);
  return bytes;
}

/** A server that has executed this set has everything that was logged up to transaction `last`. */
export const buildAnchorGtidSet = (anchor: ExternalBinlogPosition, last = 1): GtidSet =>
  parseGtidSet(`${formatUuid(encodeBinlogAnchorUuid(anchor))}:1-${last}`);

export const isBinlogPositionBefore = (one: ExternalBinlogPosition, other: ExternalBinlogPosition): boolean =>
  one.fileNumber === other.fileNumber ? one.position < other.position : one.fileNumber < other.fileNumber;

/** Returns the anchor from which replication resumes, or undefined if it does not use positions. */
export function findLastBinlogAnchor(known: GtidSet): ExternalBinlogPosition | undefined {
  let last: ExternalBinlogPosition | undefined;
  for (const source of known.keys()) {
    const hex = source.replaceAll("-", "");
    if (!ANCHOR.test(hex)) continue;
    const [fileNumber, position] = [parseInt(hex.slice(16, 24), 16), parseInt(hex.slice(24, 32), 16)];
    const anchor = { serverHash: hex.slice(UUID_PREFIX.length, 16), fileNumber, position };
    if (last === undefined || isBinlogPositionBefore(last, anchor)) last = anchor;
  }
  return last;
}

export function parseBinlogFileName(name: string): {
  readonly baseName: string;
  readonly fileNumber: number;
} {
  const [, baseName, digits] = /^(.+)\.(\d+)$/.exec(name) ?? [];
  if (baseName === undefined) throw new Error(`"${name}" is not a valid binary log file name`);
  return { baseName, fileNumber: Number(digits) };
}
