/** Parses an archive's segment manifests (`<number>.json`) and checkpoints (`reached.json`). */
import { formatSegmentNumber, type ArchiveSegment, type ArchiveCheckpoint } from "../../../api/wire/archive";
import { isGtidSetText } from "../../../api/mysql/gtid";
import { isJsonObject } from "../../../utils/isJsonObject";
import {
  isOptionalCommitStamp,
  isOptionalEncryptionInfo,
  isBackupPart,
  isOptionalPath,
  isTimestampString,
} from "./manifest";
import { tryParseJson } from "../../../utils/tryParseJson";
import { isOptionalDataOptions } from "./options";

type Check = readonly [name: string, is: (value: unknown) => boolean];

const SIGNATURE_CHECKS: readonly Check[] = [
  ["encrypted", isOptionalEncryptionInfo],
  ["path", isOptionalPath],
];

const isTimeline = (value: unknown): boolean =>
  value === undefined ||
  (isJsonObject(value) && Number.isSafeInteger(value["id"]) && isTimestampString(value["startedAt"]));

/**
 * @param name the object's name, for error messages
 * @throws Error if the manifest is invalid
 */
export function parseSegmentManifest(name: string, text: string): ArchiveSegment {
  const fields = parseFields(name, text, [
    ["number", (value) => typeof value === "number" && name.endsWith(`${formatSegmentNumber(value)}.json`)],
    ...["before", "gtids"].map((field): Check => [field, isGtidSetText]),
    ["lost", (value) => value === undefined || isGtidSetText(value)],
    ...["firstCommit", "lastCommit"].map((field): Check => [field, isTimestampString]),
    ["version", (value) => typeof value === "string"],
    ["dataOptions", isOptionalDataOptions],
    ["timeline", isTimeline],
    ["previous", isOptionalCommitStamp],
    ...SIGNATURE_CHECKS,
  ]);
  if (!isBackupPart({ ...fields, name: fields["data"] }))
    throw new Error(`${name} must have valid "data", "bytes" and "sha256" fields`);
  return fields as unknown as ArchiveSegment;
}

export function parseArchiveCheckpoint(name: string, text: string): ArchiveCheckpoint {
  return parseFields(name, text, [
    ["at", isTimestampString],
    ["gtids", isGtidSetText],
    ["number", Number.isSafeInteger],
    ...SIGNATURE_CHECKS,
  ]) as unknown as ArchiveCheckpoint;
}

function parseFields(
  name: string,
  text: string,
  checks: readonly Check[],
): Readonly<Record<string, unknown>> {
  const parsed = tryParseJson(text);
  if (parsed === undefined)
    throw new Error(`${name} is not valid JSON: it was truncated or replaced by another file`);
  if (!isJsonObject(parsed)) throw new Error(`${name} is not a JSON object`);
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
