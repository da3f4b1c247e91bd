/**
 * Identifies the key that encrypts a cluster's data at rest, so that a restore with the wrong key fails
 * before it downloads anything.
 */
import type { KeyringKeySource, BackupManifest } from "../../api/wire/backups";
import { isSealedWithKey } from "../../lib/keyring/sealed";
import { describeUserKey, readCurrentUserKey, readFormerUserKey } from "../../lib/keyring/userKey";
import { readSealedKeyring } from "../../lib/keyring/volume";

/** Returns the manifest's `closedBy` field, or undefined if the data is not encrypted. */
export async function readDataKeyFingerprint(datadir: string): Promise<BackupManifest["closedBy"]> {
  const sealed = await readSealedKeyring(datadir);
  return sealed && { salt: sealed.salt, keyId: sealed.keyId };
}

/** @throws Error if neither the current nor the former key can decrypt the backup's data */
export async function assertDataKeyMatches(
  path: string,
  { closedBy: key }: Pick<BackupManifest, "closedBy">,
  encryption: KeyringKeySource | undefined,
): Promise<void> {
  if (key === undefined) return;
  if (encryption === undefined)
    throw new Error(
      `cannot restore ${path}: its data is encrypted at rest. Set spec.encryption to the key that it was encrypted with`,
    );
  for (const read of [readCurrentUserKey, readFormerUserKey]) {
    const userKey = await read(encryption);
    if (userKey !== undefined && (await isSealedWithKey(key, userKey))) return;
  }
  const location =
    "file" in encryption ? encryption.file : `Secret ${encryption.secretName} (entry "${encryption.key}")`;
  throw new Error(
    `the encryption key in ${location} cannot decrypt ${path}, which was encrypted with a different key. Add that key ${describeUserKey(encryption).formerPlace}`,
  );
}
