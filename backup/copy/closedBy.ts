/**
 * Identifies the key that encrypts a cluster's data at rest, so that a restore with the wrong key fails
 * before it downloads anything.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { JobEncryption, Manifest } from "../../api/wire/backups";
import { isOf, userKey } from "../../keyring/sealed";
import { readSealed } from "../../keyring/volume";

/** Returns the manifest's `closedBy` field, or undefined if the data is not encrypted. */
export async function closedBy(datadir: string): Promise<Manifest["closedBy"]> {
  const sealed = await readSealed(datadir);
  return sealed && { salt: sealed.salt, keyId: sealed.keyId };
}

/** @throws Error if neither the current nor the former key can decrypt the backup's data */
export async function assertOpens(
  path: string,
  { closedBy: key }: Pick<Manifest, "closedBy">,
  encryption: JobEncryption | undefined,
): Promise<void> {
  if (key === undefined) return;
  if (encryption === undefined)
    throw new Error(
      `cannot restore ${path}: its data is encrypted at rest. Set spec.encryption to the key that it was encrypted with`,
    );
  const whose = `${encryption.key} of Secret ${encryption.secretName}`;
  for (const name of ["current", "former"]) {
    const file = await readFile(join(encryption.secret, name)).catch(() => undefined);
    if (file !== undefined && (await isOf(key, userKey(file, whose)))) return;
  }
  throw new Error(
    `key ${whose} cannot decrypt ${path}, which was encrypted with a different key. Add that key to the Secret as ${encryption.key}.former`,
  );
}
