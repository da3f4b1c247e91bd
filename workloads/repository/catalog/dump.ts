/** Pure functions for the manifest and object names of a logical backup. */
import { createHash } from "node:crypto";
import type { BackupPart, DumpFile, DumpManifest } from "../../../api/wire/backups";
import { isJsonObject } from "../../../utils/isJsonObject";
import { InvalidManifestError, isNonEmptyString, parseCommonManifestFields } from "./manifest";
import { tryParseJson } from "../../../utils/tryParseJson";

type DumpFileIdentity = Pick<DumpFile, "holds" | "database">;

/** Characters in a database name that some store or shell does not accept. */
const UNSAFE_CHARACTERS = /[^A-Za-z0-9_-]/g;

/**
 * Returns a name such as `databases/shop.0000.sql.zst`. Parts sort in order and the folder holds only
 * databases, so `cat` can join a file's parts. A sanitised database name gets a digest to keep it unique.
 * Sections after the first (dump/parallelDump.ts) have names such as `shop.s000001.0000.sql.zst`.
 */
export function formatDumpPartName(
  { holds, database = "" }: DumpFileIdentity,
  number: number,
  section = 0,
): string {
  const infix = section === 0 ? "" : `.s${String(section).padStart(6, "0")}`;
  const end = `${infix}.${String(number).padStart(4, "0")}.sql.zst`;
  if (holds !== "database") return `${holds}${end}`;
  const readable = database.replace(UNSAFE_CHARACTERS, "_");
  const digest = createHash("sha256").update(database).digest("hex").slice(0, 8);
  return `databases/${readable === database ? database : `${readable}~${digest}`}${end}`;
}

export const describeDumpFile = ({ holds, database = "" }: DumpFileIdentity): string =>
  holds === "database" ? `database ${database}` : holds;

/** Checks whether a manifest describes a logical backup rather than a physical one. */
export function isDumpManifest(text: string): boolean {
  const parsed = tryParseJson(text);
  return isJsonObject(parsed) && parsed["files"] !== undefined;
}

const isNameList = (names: unknown): boolean => Array.isArray(names) && names.every(isNonEmptyString);

const isRowList = (rows: unknown): boolean =>
  Array.isArray(rows) &&
  rows.every((row) => Array.isArray(row) && row.every((one) => typeof one === "string"));

const isOptionalRowsByTable = (tables: unknown = {}): boolean =>
  isJsonObject(tables) && Object.values(tables).every(isRowList);

/**
 * @param path the backup's path, for error messages
 * @throws InvalidManifestError
 */
export function parseDumpManifest(path: string, text: string): DumpManifest {
  const manifest = parseCommonManifestFields(path, text, 2) as unknown as DumpManifest;
  const {
    files,
    parts,
    administrators,
    lostDefiners,
    checksums = [],
    dualPasswordAccounts,
    owners,
  } = manifest;
  if (![administrators, lostDefiners].every(isNameList))
    throw new InvalidManifestError(
      `the manifest of ${path} has no valid "administrators" or "lostDefiners" list`,
    );
  if (!Array.isArray(files) || files.length === 0 || !files.every(isFile))
    throw new InvalidManifestError(`the manifest of ${path} has no valid "files" list`);
  if (!Array.isArray(checksums) || !checksums.every(isTableChecksum))
    throw new InvalidManifestError(`the manifest of ${path} has an invalid "checksums" list`);
  for (const [field, names] of Object.entries({ dualPasswordAccounts, owners }))
    if (names !== undefined && !isNameList(names))
      throw new InvalidManifestError(`the manifest of ${path} has an invalid "${field}" list`);
  if (!isOptionalRowsByTable(manifest.agentRows))
    throw new InvalidManifestError(`the manifest of ${path} has invalid "agentRows"`);
  const named = files.flatMap((file) => file.parts);
  const mismatchIndex = parts.findIndex(({ name }, at) => name !== named[at]);
  if (mismatchIndex >= 0 || named.length !== parts.length)
    throw new InvalidManifestError(`the manifest of ${path} lists different parts in "files" and "parts"`);
  return manifest;
}

function isTableChecksum(value: unknown): boolean {
  if (!isJsonObject(value)) return false;
  const { database, name, columns, rows = "", generated = {} } = value;
  return (
    [database, name].every(isNonEmptyString) &&
    Number.isInteger(columns) &&
    typeof rows === "string" &&
    isJsonObject(generated)
  );
}

function isFile(value: unknown): value is DumpFile {
  if (!isJsonObject(value)) return false;
  const { holds, database, parts } = value;
  if (!Array.isArray(parts) || parts.length === 0 || !parts.every(isNonEmptyString)) return false;
  return holds === "database"
    ? isNonEmptyString(database)
    : ["accounts", "structure", "grants"].includes(String(holds));
}

export function getDumpFileParts({ parts }: DumpManifest, file: DumpFile): BackupPart[] {
  const names = new Set(file.parts);
  return parts.filter(({ name }) => names.has(name));
}
