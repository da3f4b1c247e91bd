/**
 * Identifies the key that encrypts a cluster's data at rest, so that a restore with the wrong key fails
 * before it downloads anything.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { KeyringSecretConfig, BackupManifest } from "../../../api/wire/backups";
import { isSealedWithKey, parseEncryptionKey } from "../../../lib/keyring/sealed";
import { readSealedKeyring } from "../../../lib/keyring/volume";

/** Returns the manifest's `closedBy` field, or undefined if the data is not encrypted. */
export async function readDataKeyFingerprint(datadir: string): Promise<BackupManifest["closedBy"]> {
  const sealed = await readSealedKeyring(datadir);
  return sealed && { salt: sealed.salt, keyId: sealed.keyId };
}

/** @throws Error if neither the current nor the former key can decrypt the backup's data */
export async function assertDataKeyMatches(
  path: string,
  { closedBy: key }: Pick<BackupManifest, "closedBy">,
  encryption: KeyringSecretConfig | undefined,
): Promise<void> {
  if (key === undefined) return;
  if (encryption === undefined)
    throw new Error(
      `cannot restore ${path}: its data is encrypted at rest. Set spec.encryption to the key that it was encrypted with`,
    );
  const keyName = `${encryption.key} of Secret ${encryption.secretName}`;
  for (const name of ["current", "former"]) {
    const file = await readFile(join(encryption.secret, name)).catch(() => undefined);
    if (file !== undefined && (await isSealedWithKey(key, parseEncryptionKey(file, keyName)))) return;
  }
  throw new Error(
    `the encryption key in Secret ${encryption.secretName} (entry "${encryption.key}") cannot decrypt ${path}, which was encrypted with a different key. Add that key to the Secret as ${encryption.key}.former`,
  );
}
