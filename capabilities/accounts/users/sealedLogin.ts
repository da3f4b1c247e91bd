/**
 * Encrypts a generated password so that it can reach replica clusters as an attribute of its account
 * (docs/adr/0058). Pure.
 */
import { createCipheriv, createDecipheriv, createHmac } from "node:crypto";
import { passwordHashesSchema } from "../../../api/wire/passwords";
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

/** The nonce depends on the content, so an unchanged login causes no statement in MySQL. */
export function sealLogin(key: string, { owner, name }: SealedAccount, login: SharedLogin): string {
  const text = JSON.stringify(login);
  const nonce = derive(key, "nonce", owner, name, text).subarray(0, NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, derive(key, "key", owner, name), nonce);
  return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString(
    "base64url",
  );
}

/** Returns undefined if the text was changed, or was sealed with another key or for another account. */
export function openSealedLogin(
  key: string,
  { owner, name }: SealedAccount,
  sealed: string,
): SharedLogin | undefined {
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
  const login = parseWireMessageJson(SHARED_LOGIN_SCHEMA, text.toString());
  return typeof login === "string" ? undefined : login;
}
