/** Formats, parses and validates a backup's `manifest.json`, without I/O. */
import type { BackupPart, DumpManifest, Manifest } from "../../api/wire/backups";
import { isGtids } from "../../api/mysql/gtid";
import { partName } from "./layout";
import { wrongOption } from "./options";

export class BadManifest extends Error {}

export const formatManifest = (manifest: Manifest | DumpManifest): string =>
  `${JSON.stringify(manifest, undefined, 1)}\n`;

/**
 * @param path the backup's path, for error messages
 * @throws InvalidManifestError
 */
export function parseManifest(path: string, text: string): Manifest {
  const manifest = readFields(path, text, isOfSnapshot(text) ? 3 : 1) as unknown as Manifest;
  if (manifest.format === 3) return ofSnapshot(path, manifest);
  const unlike = manifest.parts.findIndex(({ name }, at) => name !== partName(at));
  if (unlike >= 0)
    throw badManifest(path, `names ${manifest.parts[unlike]?.name} where ${partName(unlike)} belongs`);
  return manifest;
}

/** A snapshot backup keeps its data in a VolumeSnapshot, not in the store. */
function isOfSnapshot(text: string): boolean {
  const parsed = jsonIn(text);
  return isFields(parsed) && parsed["snapshot"] !== undefined;
}

function ofSnapshot(path: string, manifest: Manifest): Manifest {
  if (!isText(manifest.snapshot)) throw badManifest(path, "does not name its VolumeSnapshot");
  if (manifest.parts.length > 0) throw badManifest(path, "is of a snapshot, and names parts in the store");
  return manifest;
}

export const badManifest = (path: string, what: string): BadManifest =>
  new BadManifest(`the manifest of ${path} ${what}`);

/** Validates the fields that all manifest formats share. @throws InvalidManifestError */
export function readFields(path: string, text: string, format: number): Fields {
  const wrong = (what: string): BadManifest => badManifest(path, what);
  const parsed = jsonIn(text);
  if (parsed === undefined) throw wrong(NO_JSON);
  if (!isFields(parsed)) throw wrong("is not a JSON object");
  if (parsed["format"] !== format)
    throw wrong(
      parsed["files"] === undefined
        ? `has format ${JSON.stringify(parsed["format"])}, and this release reads format ${format}`
        : "is of a dump: it holds statements, and this reads copies of a data directory",
    );
  for (const [name, is, expected] of FIELDS)
    if (!is(parsed[name]))
      throw wrong(`has ${JSON.stringify(parsed[name])} in "${name}", expected ${expected}`);
  const { encrypted, parts, options } = parsed as unknown as Manifest;
  if (parts.length === 0 && format !== 3) throw wrong('has [] in "parts", expected those of its data');
  const refused = wrongOption(options);
  if (refused !== undefined) throw wrong(refused);
  if (encrypted !== undefined && parts.some(({ iv }) => iv === undefined))
    throw wrong("is of an encrypted backup and lacks the iv of a part");
  return parsed;
}

/**
 * Returns undefined for invalid JSON. JavaScript's own error would quote the text, and so could leak a file
 * that an attacker substituted for the manifest.
 */
export function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export const NO_JSON = "is not JSON: it was cut off, or something else lies in its place";

export type Fields = Readonly<Record<string, unknown>>;

export const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);
export const isText = (value: unknown): value is string => typeof value === "string" && value !== "";
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;
export const isTime = (value: unknown): boolean => isText(value) && !Number.isNaN(Date.parse(value));
const isVersion = (value: unknown): boolean => isText(value) && /^\d+\.\d+\.\d+$/.test(value);

const isHex = (value: unknown, digits: number): boolean =>
  isText(value) && new RegExp(`^[0-9a-f]{${digits}}$`).test(value);

export function isPart(value: unknown): value is BackupPart {
  if (!isFields(value)) return false;
  const { name, bytes, sha256, iv } = value;
  return isText(name) && isCount(bytes) && isHex(sha256, 64) && (iv === undefined || isHex(iv, 32));
}

const isParts = (value: unknown): boolean => Array.isArray(value) && value.every(isPart);

export function isEncryption(value: unknown): boolean {
  if (value === undefined) return true;
  if (!isFields(value)) return false;
  return value["cipher"] === "aes-256-ctr" && isHex(value["keyId"], 16) && isHex(value["mac"], 64);
}

export const isPath = (value: unknown): boolean => value === undefined || isText(value);

export const isCommitStamp = (value: unknown): boolean =>
  value === undefined ||
  (isFields(value) && isText(value["gtid"]) && isGtids(value["gtid"]) && isTime(value["committedAt"]));

const isClosedBy = (value: unknown): boolean =>
  value === undefined || (isFields(value) && isHex(value["salt"], 32) && isHex(value["keyId"], 16));

const FIELDS: readonly (readonly [
  name: keyof Manifest,
  is: (value: unknown) => boolean,
  expected: string,
])[] = [
  ["clusterId", isText, "a text"],
  ["cluster", isText, "a text"],
  ["namespace", isText, "a text"],
  ["backup", isText, "a text"],
  ["gtids", isGtids, "a GTID set"],
  ["lastTransaction", isCommitStamp, "gtid and committedAt"],
  ["version", isVersion, "a version such as 9.7.4"],
  ["source", isText, "a text"],
  ["begunAt", isTime, "a time"],
  ["endedAt", isTime, "a time"],
  ["dataBytes", isCount, "a number of bytes"],
  ["storedBytes", isCount, "a number of bytes"],
  ["parts", isParts, "a list of parts with name, bytes and sha256"],
  ["options", isFields, "options of mysqld"],
  ["encrypted", isEncryption, "cipher aes-256-ctr, keyId and mac"],
  ["closedBy", isClosedBy, "salt and keyId"],
  ["path", isPath, "a path"],
];
