/**
 * Stores which tablespaces are corrupt. The file is in the data directory, so it stays with the damaged data
 * through a restore, its rollback or a volume snapshot. Earlier releases ignore it.
 */
import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import {
  CORRUPTION_RECORD_FILE,
  CORRUPTION_RECORD_SCHEMA,
  type Corruption,
  type CorruptionRecord,
} from "../../../api/wire/corruption";
import { parseWireMessage } from "../../../api/wire/schema";
import { replaceFileAtomically } from "../../../utils/replaceFile";

/** The donor's record waits in a file of its own, because a clone that fails may leave the old data. */
const FILES = { own: CORRUPTION_RECORD_FILE, donor: "porpoise-donor-corruption.json" } as const;
type RecordOwner = keyof typeof FILES;

/** An unreadable file counts as absent, because InnoDB reports the page again when it next reads it. */
export function readCorruptionRecord(
  datadir: string,
  owner: RecordOwner = "own",
): CorruptionRecord | undefined {
  try {
    const record = parseWireMessage(
      CORRUPTION_RECORD_SCHEMA,
      JSON.parse(readFileSync(join(datadir, FILES[owner]), "utf8")),
    );
    return typeof record === "string" ? undefined : record;
  } catch {
    return undefined;
  }
}

/** @throws the file system's error */
export const saveCorruptionRecord = (
  datadir: string,
  record: CorruptionRecord | undefined,
  owner: RecordOwner = "own",
): Promise<void> =>
  record === undefined
    ? rm(join(datadir, FILES[owner]), { force: true })
    : replaceFileAtomically(join(datadir, FILES[owner]), JSON.stringify(record), {
        durability: "contentAndName",
      });

const MAX_REPORTED_TABLES = 10;

export function summariseCorruption(record: CorruptionRecord | undefined): Corruption | undefined {
  if (record === undefined) return undefined;
  const { since, tablespaces, inheritedTables } = record;
  const tables = new Set([...tablespaces.flatMap(({ table }) => table ?? []), ...(inheritedTables ?? [])]);
  return {
    since,
    tables: [...tables].slice(0, MAX_REPORTED_TABLES),
    ...(!inheritedTables && { spaces: tablespaces.map(({ space }) => space) }),
  };
}

export function buildInheritedRecord({ tables, spaces }: Corruption, since: string): CorruptionRecord {
  return spaces
    ? { since, tablespaces: spaces.map((space) => ({ space })) }
    : { since, tablespaces: [], inheritedTables: tables };
}
