/**
 * Names the databases that a MySQLRestore keeps alongside the live ones. A grant on the original database
 * does not match these names. Pure.
 */

import { hashFnv1a } from "../../utils/fnv1a";

/** `restored` is not in use yet. `former` is the database that it replaced. */
export type StagingDatabaseRole = "restored" | "former";

/** MySQL's limit for a database name. */
const MAX_NAME_LENGTH = 64;
/** This much of the UID is enough to distinguish restores. */
const ID_LENGTH = 8;

export const deriveRestoreId = (uid: string): string => uid.slice(0, ID_LENGTH);

/**
 * Returns a name such as `porpoise_former_4b0c1a5e_shop`. A long name is truncated and made unique with a
 * digest.
 */
export function buildStagingDatabaseName(id: string, role: StagingDatabaseRole, database: string): string {
  const fullName = `porpoise_${role}_${id}_${database}`;
  if ([...fullName].length <= MAX_NAME_LENGTH) return fullName;
  const digest = computeDigest(database);
  return `${[...fullName].slice(0, MAX_NAME_LENGTH - digest.length - 1).join("")}_${digest}`;
}

const computeDigest = (text: string): string =>
  hashFnv1a(Array.from(text, (letter) => letter.codePointAt(0) ?? 0))
    .toString(16)
    .padStart(8, "0");
