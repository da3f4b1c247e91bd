/**
 * GTIDs for a MySQL that has none. A UUID names a place in the server's binary log, an anchor: where the copy
 * was taken, or the beginning of a file. Number 1 stands for all before it, and the transactions from there
 * to the end of the file are 2, 3 and so on. So whoever has the GTIDs knows where to go on. Pure.
 */
import { createHash } from "node:crypto";
import { parseGtidSet, uuidText, type GtidSet } from "../../api/mysql/gtid";

export interface Place {
  /** As `serverMark` gives it: a place means nothing on another server. */
  readonly server: string;
  readonly file: number;
  readonly position: number;
}

/** "pos" */
const MARK = "706f73";
/** A server's own UUID may begin with the mark; but none has the version 0. */
const ANCHOR = new RegExp(`^${MARK}.{6}0`);

export function serverMark(uuid: string): string {
  const hash = createHash("sha256").update(uuid).digest("hex");
  return `${hash.slice(0, 6)}0${hash.slice(6, 9)}`;
}

export function uuidAt({ server, file, position }: Place): Buffer {
  const bytes = Buffer.concat([Buffer.from(`${MARK}${server}`, "hex"), Buffer.alloc(8)]);
  bytes.writeUInt32BE(file, 8);
  bytes.writeUInt32BE(position, 12);
  return bytes;
}

/** Whoever has executed these has all that was logged before the last of them. */
export const numberedFrom = (anchor: Place, last = 1): GtidSet =>
  parseGtidSet(`${uuidText(uuidAt(anchor))}:1-${last}`);

export const isBefore = (one: Place, other: Place): boolean =>
  one.file === other.file ? one.position < other.position : one.file < other.file;

/** Where one who has these goes on; undefined = it does not follow by positions. */
export function lastAnchor(known: GtidSet): Place | undefined {
  let last: Place | undefined;
  for (const source of known.keys()) {
    const hex = source.replaceAll("-", "");
    if (!ANCHOR.test(hex)) continue;
    const [file, position] = [parseInt(hex.slice(16, 24), 16), parseInt(hex.slice(24, 32), 16)];
    const anchor = { server: hex.slice(MARK.length, 16), file, position };
    if (last === undefined || isBefore(last, anchor)) last = anchor;
  }
  return last;
}

export function logNameParts(name: string): { readonly base: string; readonly file: number } {
  const [, base, digits] = /^(.+)\.(\d+)$/.exec(name) ?? [];
  if (base === undefined) throw new Error(`"${name}" is no name of a binary log`);
  return { base, file: Number(digits) };
}
