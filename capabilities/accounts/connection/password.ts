/** Generates passwords with a cryptographically secure random source. */
import { randomInt } from "node:crypto";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";

const LETTERS = "ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
const DIGITS = "23456789";
/** These symbols need no escaping in a URL, a shell or an option file. */
const SYMBOLS = "-_";
const DEFAULT_LENGTH = 24;

/**
 * 24 characters give 141 bits. The first is a letter, because "-x" would be parsed as a command-line flag.
 */
export function generatePassword({ length = DEFAULT_LENGTH, symbols = SYMBOLS } = {}): string {
  const pick = (alphabet: string) => alphabet.charAt(randomInt(alphabet.length));
  const all = LETTERS + DIGITS + symbols;
  return pick(LETTERS) + Array.from({ length: length - 1 }, () => pick(all)).join("");
}

/**
 * Follows `spec.passwords`. Not for the agents' own password, because MySQL limits a replication password to
 * 32 characters.
 */
export function createPasswordGenerator(passwords: MySQLClusterSpec["passwords"]): () => string {
  const { length = DEFAULT_LENGTH, symbols, policy } = passwords ?? {};
  const wanted = {
    length: Math.max(length, policy?.minLength ?? 0),
    ...(symbols !== undefined && { symbols }),
  };
  return () => generatePassword(wanted);
}

/** The key under which a Secret records its withdrawn passwords (docs/adr/0143). */
export const COMPROMISE_KEY = "compromise";
