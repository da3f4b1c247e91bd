/**
 * POST /v1/passwords (port 9443) sends the passwords of declared accounts to every agent, which logs each
 * account in once on its own mysqld.
 */
import { count, fields, name, secret, text, type MessageOf } from "./schema";

/** Recognises a stored `caching_sha2_password` hash. */
const isHash = (value: unknown): boolean =>
  typeof value === "string" && /^\$A\$005\$[./A-Za-z0-9]{63}$/.test(value);

const HASHES_MAX = 2;

export const hashes = (least: number) =>
  secret<string[]>(
    (value) =>
      Array.isArray(value) && value.length >= least && value.length <= HASHES_MAX && value.every(isHash),
    `${least} to ${HASHES_MAX} password hashes`,
  );

/** Adds passwords to those that the agent already has. */
export const TOLD_PASSWORDS = fields({
  clusterId: name,
  /** The keys are the hashes in DesiredUser. */
  passwords: secret<Record<string, string>>(
    (value) =>
      typeof value === "object" &&
      value !== null &&
      Object.entries(value).every(([hash, password]) => isHash(hash) && typeof password === "string"),
    "a map from hashes to passwords",
  ),
});
export type ToldPasswords = MessageOf<typeof TOLD_PASSWORDS>;

export const PASSWORDS_ANSWER = fields({
  /** Identifies the agent process, which keeps the passwords only in memory. */
  since: text,
  known: count,
});
export type PasswordsAnswer = MessageOf<typeof PASSWORDS_ANSWER>;
