/**
 * An encrypted binary or relay log is a 512-byte header followed by the ordinary log under a stream cipher,
 * so it can be truncated at any offset. The header contains the file password, encrypted with a master key.
 *
 * Sources: files written by MySQL 9.7.4, and the manual's "Encrypting Binary Log Files and Relay Log Files".
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from "node:crypto";
import { ENCRYPTED_BINLOG_MAGIC } from "../../api/mysql/binlog";

export const ENCRYPTION_HEADER_BYTES = 512;
const PASSWORD_BYTES = 32;
const BLOCK_BYTES = 16;
const FIELD = { keyName: 1, password: 2, iv: 3 } as const;

/** Returns the master key that an encryption header names, or undefined if the keyring does not have it. */
export type BinlogKeyLookup = (name: string) => Buffer | undefined;

interface EncryptionHeader {
  readonly keyName: string;
  readonly password: Buffer;
  readonly iv: Buffer;
}

/** @throws Error if the header is corrupt. */
export function parseEncryptionHeader(head: Buffer): EncryptionHeader {
  const found = new Map<number, Buffer>();
  for (let at = ENCRYPTED_BINLOG_MAGIC.length + 1; head[at] !== undefined && head[at] !== 0;) {
    const field = head.readUInt8(at);
    const isNamed = field === FIELD.keyName;
    const from = at + (isNamed ? 2 : 1);
    const length = isNamed ? (head[at + 1] ?? 0) : field === FIELD.password ? PASSWORD_BYTES : BLOCK_BYTES;
    found.set(field, head.subarray(from, from + length));
    at = from + length;
  }
  const [name, password, iv] = [FIELD.keyName, FIELD.password, FIELD.iv].map((field) => found.get(field));
  if (name === undefined || password?.length !== PASSWORD_BYTES || iv?.length !== BLOCK_BYTES)
    throw new Error("invalid encryption header");
  return { keyName: name.toString("latin1"), password, iv };
}

/** Encrypts or decrypts the bytes at `offset` of a log. The offset excludes the encryption header. */
export type BinlogCipher = (offset: number, bytes: Buffer) => Buffer;

/** @throws Error if the master key is missing. */
export function createBinlogCipher(head: Buffer, keys: BinlogKeyLookup): BinlogCipher {
  const { keyName, password, iv } = parseEncryptionHeader(head);
  const key = keys(keyName);
  if (key === undefined) throw new Error(`the keyring does not contain key ${keyName}`);
  const decipher = createDecipheriv("aes-256-cbc", key, iv).setAutoPadding(false);
  return createCipherFromPassword(Buffer.concat([decipher.update(password), decipher.final()]));
}

function createCipherFromPassword(password: Buffer): BinlogCipher {
  const derived = createHash("sha512").update(password).digest();
  return (offset, bytes) => {
    const counter = Buffer.from(derived.subarray(32, 48));
    counter.writeBigUInt64BE(BigInt(Math.floor(offset / BLOCK_BYTES)), 8);
    const cipher = createCipheriv("aes-256-ctr", derived.subarray(0, 32), counter);
    cipher.update(Buffer.alloc(offset % BLOCK_BYTES));
    return cipher.update(bytes);
  };
}

/** Creates the header and cipher for a new log under the named master key. @throws Error if that key is missing. */
export function createEncryptedLog(
  keyName: string,
  keys: BinlogKeyLookup,
): { readonly header: Buffer; readonly encrypt: BinlogCipher } {
  const key = keys(keyName);
  if (key === undefined) throw new Error(`the keyring does not contain key ${keyName}`);
  const [password, iv] = [randomBytes(PASSWORD_BYTES), randomBytes(BLOCK_BYTES)];
  const cipher = createCipheriv("aes-256-cbc", key, iv).setAutoPadding(false);
  const fields = [
    Buffer.from([...ENCRYPTED_BINLOG_MAGIC, 1, FIELD.keyName, keyName.length]),
    Buffer.from(keyName, "latin1"),
    Buffer.from([FIELD.password]),
    cipher.update(password),
    Buffer.from([FIELD.iv]),
    iv,
  ];
  return {
    header: Buffer.concat([...fields, Buffer.alloc(ENCRYPTION_HEADER_BYTES)], ENCRYPTION_HEADER_BYTES),
    encrypt: createCipherFromPassword(password),
  };
}
