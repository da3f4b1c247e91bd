/** Parses an archive's segment manifests (`<number>.json`) and checkpoints (`reached.json`). */
import { pieceNumber, type ArchivedPiece, type ArchiveReached } from "../../api/wire/archive";
import { isGtids } from "../../api/mysql/gtid";
import { isCommitStamp, isEncryption, isFields, isPart, isPath, isTime, jsonIn } from "./manifest";

type Check = readonly [name: string, is: (value: unknown) => boolean];

const SEAL: readonly Check[] = [
  ["encrypted", isEncryption],
  ["path", isPath],
];

const isTimeline = (value: unknown): boolean =>
  value === undefined || (isFields(value) && Number.isSafeInteger(value["id"]) && isTime(value["startedAt"]));

/**
 * @param name the object's name, for error messages
 * @throws Error if the manifest is invalid
 */
export function parsePiece(name: string, text: string): ArchivedPiece {
  const fields = read(name, text, [
    ["number", (value) => typeof value === "number" && name.endsWith(`${pieceNumber(value)}.json`)],
    ...["before", "gtids"].map((field): Check => [field, isGtids]),
    ["lost", (value) => value === undefined || isGtids(value)],
    ...["firstCommit", "lastCommit"].map((field): Check => [field, isTime]),
    ["version", (value) => typeof value === "string"],
    ["timeline", isTimeline],
    ["previous", isCommitStamp],
    ...SEAL,
  ]);
  if (!isPart({ ...fields, name: fields["data"] }))
    throw new Error(`${name} must have valid "data", "bytes" and "sha256" fields`);
  return fields as unknown as ArchivedPiece;
}

export function parseReached(name: string, text: string): ArchiveReached {
  return read(name, text, [
    ["at", isTime],
    ["gtids", isGtids],
    ["number", Number.isSafeInteger],
    ...SEAL,
  ]) as unknown as ArchiveReached;
}

function read(name: string, text: string, checks: readonly Check[]): Readonly<Record<string, unknown>> {
  const parsed = jsonIn(text);
  if (parsed === undefined)
    throw new Error(`${name} is not valid JSON: it was truncated or replaced by another file`);
  if (!isFields(parsed)) throw new Error(`${name} is not a JSON object`);
  const fields = parsed;
  if (fields["format"] !== 1)
    throw new Error(
      `${name} has format ${JSON.stringify(fields["format"])}, but this release supports format 1`,
    );
  const wrong = checks.find(([field, is]) => !is(fields[field]));
  if (wrong)
    throw new Error(`${name} has the invalid value ${JSON.stringify(fields[wrong[0]])} in "${wrong[0]}"`);
  return fields;
}
