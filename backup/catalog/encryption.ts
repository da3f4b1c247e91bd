/**
 * Encryption of backups. Each part is encrypted by aes-256-ctr with an iv of its own, so that `openssl enc
 * -d` can decrypt it. The manifest has the digests of the parts, its own path, and an HMAC-SHA256 of itself:
 * a part or manifest that was changed, left out or replaced is detected.
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import { readFile } from "node:fs/promises";
import { sortedJson } from "../../api/kinds/sortedJson";
import type { Manifest } from "../../api/wire/backups";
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
      `the key must be 64 hexadecimal digits; got ${digits.length} characters. Make one by: openssl rand -hex 32`,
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
        `${path} is not encrypted: anybody could have made it. Restore it without a key, if you trust it`,
      );
    return;
  }
  if (key === undefined)
    throw new BadKey(`${path} is encrypted (key ${encrypted.keyId}), and no key was given`);
  if (keyIdOf(key) !== encrypted.keyId)
    throw new BadKey(`${path} is encrypted with key ${encrypted.keyId}; got key ${keyIdOf(key)}`);
  if (!timingSafeEqual(Buffer.from(encrypted.mac, "hex"), Buffer.from(macOf(manifest, key), "hex")))
    throw new Error(`the manifest of ${path} was changed after it was written: its code does not fit`);
  const foreign = foreignAt(path, manifest);
  if (foreign !== undefined)
    throw new BadKey(
      `${path} ${foreign}: somebody has copied it there. Copy it back, and restore it from its own place, or take another one`,
    );
}

/** Checks whether the manifest names this key. A manifest signed with another key cannot be verified. */
export const isOfKey = ({ encrypted }: Sealed, key: Buffer | undefined): boolean =>
  key !== undefined && encrypted?.keyId === keyIdOf(key);

function macOf({ encrypted: _, ...manifest }: Sealed, key: Buffer): string {
  return code(key, sortedJson(manifest) ?? "").toString("hex");
}
