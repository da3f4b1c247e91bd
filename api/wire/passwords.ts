/**
 * POST /v1/passwords (port 9443) sends the passwords of declared accounts to every agent, which logs each
 * account in once on its own mysqld.
 */
import {
  countSchema,
  objectSchema,
  nameSchema,
  secretSchema,
  stringSchema,
  type InferMessage,
} from "./schema";

/** Recognises a stored `caching_sha2_password` hash. */
export const isPasswordHash = (value: unknown): boolean =>
  typeof value === "string" && /^\$A\$005\$[./A-Za-z0-9]{63}$/.test(value);

const MAX_HASHES = 2;

export const passwordHashesSchema = (minCount: number) =>
  secretSchema<string[]>(
    (value) =>
      Array.isArray(value) &&
      value.length >= minCount &&
      value.length <= MAX_HASHES &&
      value.every(isPasswordHash),
    `${minCount} to ${MAX_HASHES} password hashes`,
  );

/** Adds passwords to those that the agent already has. */
export const PASSWORDS_REQUEST_SCHEMA = objectSchema({
  clusterId: nameSchema,
  /** The keys are the hashes in DesiredUser. */
  passwords: secretSchema<Record<string, string>>(
    (value) =>
      typeof value === "object" &&
      value !== null &&
      Object.entries(value).every(([hash, password]) => isPasswordHash(hash) && typeof password === "string"),
    "a map from hashes to passwords",
  ),
});
export type PasswordsRequest = InferMessage<typeof PASSWORDS_REQUEST_SCHEMA>;

export const PASSWORDS_RESPONSE_SCHEMA = objectSchema({
  /** Identifies the agent process, which keeps the passwords only in memory. */
  since: stringSchema,
  /** The number of passwords that the agent now has. */
  known: countSchema,
});
export type PasswordsResponse = InferMessage<typeof PASSWORDS_RESPONSE_SCHEMA>;
