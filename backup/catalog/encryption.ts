/**
 * Encryption of backups. Each part is encrypted by aes-256-ctr with an iv of its own, so that `openssl enc
 * -d` can decrypt it. The manifest has the digests of the parts, its own path, and an HMAC-SHA256 of itself:
 * a part or manifest that was changed, left out or replaced is detected.
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import { readFile } from "node:fs/promises";
import { sortedJson } from "../../api/kinds/sortedJson";
import type { Manifest } from "../../api/wire/backups";
import { formatCount } from "../../lib/formatCount";
import { foreignAt, type Placed } from "./place";

/** An object that can be signed: a backup manifest, a segment manifest or an archive checkpoint. */
type Sealed = Pick<Manifest, "encrypted"> & Placed;

export const CIPHER = "aes-256-ctr";

export class BadKey extends Error {}

/** Parses the contents of a key file. @throws BackupKeyError if the key is invalid */
export function parseKey(text: string): Buffer {
  const digits = text.trim();
  if (!/^[0-9a-fA-F]{64}$/.test(digits))
    throw new BadKey(
      `the backup encryption key must be 64 hexadecimal digits; got ${formatCount(digits.length, "character")}. Generate a key with: openssl rand -hex 32`,
    );
  return Buffer.from(digits, "hex");
}

/** Reads the Job's key file. Without a file, nothing is encrypted. @throws BackupKeyError */
export const readKey = async (file: string | undefined): Promise<Buffer | undefined> =>
  file === undefined ? undefined : parseKey(await readFile(file, "utf8"));

const code = (key: Buffer, text: string): Buffer => createHmac("sha256", key).update(text).digest();

/** Identifies a key without revealing anything about it. */
export const keyIdOf = (key: Buffer): string => code(key, "porpoise backup key").toString("hex").slice(0, 16);

/** Adds the key ID and MAC to a manifest, whose `path` should already be set. */
export function sealed<T extends Sealed>(manifest: T, key: Buffer): T {
  const encrypted = { cipher: CIPHER, keyId: keyIdOf(key) } as const;
  return { ...manifest, encrypted: { ...encrypted, mac: macOf(manifest, key) } };
}

/**
 * Checks that the key matches the backup, or that the backup is unencrypted if there is no key.
 * @throws BackupKeyError for a wrong key or path, or Error if the manifest was modified
 */
export function assertKey(path: string, manifest: Sealed, key: Buffer | undefined): void {
  const { encrypted } = manifest;
  if (encrypted === undefined) {
    if (key !== undefined)
      throw new BadKey(
        `${path} is not encrypted, so its origin cannot be verified. If you trust it, restore it without an encryption key`,
      );
    return;
  }
  if (key === undefined)
    throw new BadKey(`${path} is encrypted with key ${encrypted.keyId}, but no key was supplied`);
  if (keyIdOf(key) !== encrypted.keyId)
    throw new BadKey(
      `${path} is encrypted with key ${encrypted.keyId}, but the supplied key is ${keyIdOf(key)}`,
    );
  if (!timingSafeEqual(Buffer.from(encrypted.mac, "hex"), Buffer.from(macOf(manifest, key), "hex")))
    throw new Error(
      `${path} failed its integrity check: the manifest was modified after it was written (MAC mismatch)`,
    );
  const foreign = foreignAt(path, manifest);
  if (foreign !== undefined)
    throw new BadKey(
      `${foreign}, so it must have been copied to its current path. Copy it back and restore it from its original path, or restore another backup`,
    );
}

/** Checks whether the manifest names this key. A manifest signed with another key cannot be verified. */
export const isOfKey = ({ encrypted }: Sealed, key: Buffer | undefined): boolean =>
  key !== undefined && encrypted?.keyId === keyIdOf(key);

function macOf({ encrypted: _, ...manifest }: Sealed, key: Buffer): string {
  return code(key, sortedJson(manifest) ?? "").toString("hex");
}
