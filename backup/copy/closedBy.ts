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
      `${path} cannot be restored: the data are encrypted: give the cluster spec.encryption with the key that closed them`,
    );
  const whose = `${encryption.key} of Secret ${encryption.secretName}`;
  for (const name of ["current", "former"]) {
    const file = await readFile(join(encryption.secret, name)).catch(() => undefined);
    if (file !== undefined && (await isOf(key, userKey(file, whose)))) return;
  }
  throw new Error(
    `${whose} does not open ${path}: another key has closed its data. Put that one beside it as ${encryption.key}.former`,
  );
}
