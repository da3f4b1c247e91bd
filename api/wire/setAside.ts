/**
 * Names the databases that a MySQLRestore keeps alongside the live ones. A grant on the original database
 * does not match these names. Pure.
 */

import { fnv1a } from "../kinds/fnv1a";

/** `restored` is not in use yet. `former` is the database that it replaced. */
export type Aside = "restored" | "former";

/** MySQL's limit for a database name. */
const LENGTH_MAX = 64;
/** This much of the UID is enough to distinguish restores. */
const ID_LENGTH = 8;

export const restoreId = (uid: string): string => uid.slice(0, ID_LENGTH);

/**
 * Returns a name such as `porpoise_former_4b0c1a5e_shop`. A long name is truncated and made unique with a
 * digest.
 */
export function asideName(id: string, which: Aside, database: string): string {
  const whole = `porpoise_${which}_${id}_${database}`;
  if ([...whole].length <= LENGTH_MAX) return whole;
  const digest = digestOf(database);
  return `${[...whole].slice(0, LENGTH_MAX - digest.length - 1).join("")}_${digest}`;
}

const digestOf = (text: string): string =>
  fnv1a(Array.from(text, (letter) => letter.codePointAt(0) ?? 0))
    .toString(16)
    .padStart(8, "0");
