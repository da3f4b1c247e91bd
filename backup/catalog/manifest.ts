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
    throw badManifest(path, `lists part ${manifest.parts[unlike]?.name} instead of ${partName(unlike)}`);
  return manifest;
}

/** A snapshot backup keeps its data in a VolumeSnapshot, not in the store. */
function isOfSnapshot(text: string): boolean {
  const parsed = jsonIn(text);
  return isFields(parsed) && parsed["snapshot"] !== undefined;
}

function ofSnapshot(path: string, manifest: Manifest): Manifest {
  if (!isText(manifest.snapshot)) throw badManifest(path, "does not name its VolumeSnapshot");
  if (manifest.parts.length > 0)
    throw badManifest(path, "describes a volume snapshot but also lists parts in the store");
  return manifest;
}

const badManifest = (path: string, what: string): BadManifest =>
  new BadManifest(`the manifest of ${path} ${what}`);

/** Validates the fields that all manifest formats share. @throws InvalidManifestError */
export function readFields(path: string, text: string, format: number): Fields {
  const wrong = (what: string): BadManifest => badManifest(path, what);
  const parsed = jsonIn(text);
  if (parsed === undefined) throw wrong("is not valid JSON: it was truncated or replaced by another file");
  if (!isFields(parsed)) throw wrong("is not a JSON object");
  if (parsed["format"] !== format)
    throw wrong(
      parsed["files"] === undefined
        ? `has format ${JSON.stringify(parsed["format"])}, but this release supports format ${format}`
        : "describes a logical backup (SQL dump), but a physical backup is required",
    );
  for (const [name, is, expected] of FIELDS)
    if (!is(parsed[name]))
      throw wrong(`has ${JSON.stringify(parsed[name])} in "${name}", expected ${expected}`);
  const { encrypted, parts, options } = parsed as unknown as Manifest;
  if (parts.length === 0 && format !== 3) throw wrong('has [] in "parts", expected at least one part');
  const refused = wrongOption(options);
  if (refused !== undefined)
    throw wrong(`is invalid: ${refused}. It may have been tampered with, so restore another backup`);
  if (encrypted !== undefined && parts.some(({ iv }) => iv === undefined))
    throw wrong('describes an encrypted backup, but one of its parts has no "iv"');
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
  ["clusterId", isText, "a non-empty string"],
  ["cluster", isText, "a non-empty string"],
  ["namespace", isText, "a non-empty string"],
  ["backup", isText, "a non-empty string"],
  ["gtids", isGtids, "a GTID set"],
  ["lastTransaction", isCommitStamp, "gtid and committedAt"],
  ["version", isVersion, "a version such as 9.7.4"],
  ["source", isText, "a non-empty string"],
  ["begunAt", isTime, "a time"],
  ["endedAt", isTime, "a time"],
  ["dataBytes", isCount, "a number of bytes"],
  ["storedBytes", isCount, "a number of bytes"],
  ["parts", isParts, "a list of parts with name, bytes and sha256"],
  ["options", isFields, "a map of mysqld options"],
  ["encrypted", isEncryption, "cipher aes-256-ctr, keyId and mac"],
  ["closedBy", isClosedBy, "salt and keyId"],
  ["path", isPath, "a path"],
];
