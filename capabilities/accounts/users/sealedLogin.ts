/**
 * Encrypts a login so that it can reach replica clusters inside the replicated data (docs/adr/0058). Pure.
 */
import { createCipheriv, createDecipheriv, createHmac } from "node:crypto";
import { passwordHashesSchema } from "../../../api/wire/passwords";
import type { BuiltInSecret } from "../../../api/wire/users";
import {
  booleanSchema,
  maybe,
  nameSchema,
  objectSchema,
  parseWireMessageJson,
  patternSchema,
  trueOrAbsentSchema,
  type InferMessage,
} from "../../../api/wire/schema";

const timestampSchema = patternSchema(/^\d{4}-\d\d-\d\dT[\d:.]+Z$/, "a time");

const SHARED_LOGIN_SCHEMA = objectSchema({
  password: nameSchema,
  next: maybe(nameSchema),
  record: objectSchema({
    hashes: passwordHashesSchema(1),
    changedAt: timestampSchema,
    until: maybe(timestampSchema),
    next: trueOrAbsentSchema,
  }),
  /** The source cluster trusts the namespace of the account's MySQLUser. */
  isTrusted: booleanSchema,
});
export type SharedLogin = InferMessage<typeof SHARED_LOGIN_SCHEMA>;

const SHARED_SECRET_SCHEMA = objectSchema({
  username: nameSchema,
  password: nameSchema,
  database: maybe(nameSchema),
  "password-hashes": maybe(nameSchema),
  "next-password": maybe(nameSchema),
  compromise: maybe(nameSchema),
});
export const SHARED_SECRET_KEYS = Object.keys(SHARED_SECRET_SCHEMA.entries);

/** A sealed login opens only for the account and the recorded owner for which it was sealed. */
interface SealedAccount {
  readonly owner: string;
  readonly name: string;
}

const CIPHER = "aes-256-gcm";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

const derive = (key: string, ...parts: readonly string[]): Buffer =>
  createHmac("sha256", key).update(JSON.stringify(parts)).digest();

export const sealLogin = (key: string, account: SealedAccount, login: SharedLogin): string =>
  seal(key, account, JSON.stringify(login));

/** Returns undefined if the text was changed, or was sealed with another key or for another account. */
export function openSealedLogin(
  key: string,
  account: SealedAccount,
  sealed: string,
): SharedLogin | undefined {
  const text = open(key, account, sealed);
  const login = text === undefined ? "" : parseWireMessageJson(SHARED_LOGIN_SCHEMA, text);
  return typeof login === "string" ? undefined : login;
}

/** The decoded values of the application or root Secret, by key. */
export type SharedSecret = Readonly<Record<string, string | undefined>>;

/** No MySQLUser has this owner, because theirs contain a slash. */
const SECRET_OWNER = "Secret";

export const sealSecret = (key: string, name: BuiltInSecret, values: SharedSecret): string =>
  seal(key, { owner: SECRET_OWNER, name }, JSON.stringify(values));

/** Returns only the keys of a login, so that the other site cannot set the addresses in this site's Secret. */
export function openSealedSecret(key: string, name: BuiltInSecret, sealed: string): SharedSecret | undefined {
  const text = open(key, { owner: SECRET_OWNER, name }, sealed);
  const values = text === undefined ? "" : parseWireMessageJson(SHARED_SECRET_SCHEMA, text);
  if (typeof values === "string") return undefined;
  return Object.fromEntries(Object.entries(values).filter(([one]) => SHARED_SECRET_KEYS.includes(one)));
}

/** The nonce depends on the content, so an unchanged login causes no statement in MySQL. */
function seal(key: string, { owner, name }: SealedAccount, text: string): string {
  const nonce = derive(key, "nonce", owner, name, text).subarray(0, NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, derive(key, "key", owner, name), nonce);
  return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString(
    "base64url",
  );
}

function open(key: string, { owner, name }: SealedAccount, sealed: string): string | undefined {
  const bytes = Buffer.from(sealed, "base64url");
  if (bytes.length < NONCE_BYTES + TAG_BYTES) return undefined;
  const decipher = createDecipheriv(CIPHER, derive(key, "key", owner, name), bytes.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  const text = decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES));
  try {
    decipher.final();
  } catch {
    return undefined;
  }
  return text.toString();
}
