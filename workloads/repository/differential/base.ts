/** Finds and checks the base of a differential backup: the full backup that has its unchanged pages. */
import { createHash } from "node:crypto";
import { basename } from "node:path/posix";
import type { BaseBackupReference, FullBackupFallback } from "../../../api/wire/backups";
import { getErrorMessage } from "../../../utils/errorMessage";
import { BackupKeyError, verifyManifestSignature } from "../catalog/encryption";
import { describeMissingBackupParts, resolveBasePath } from "../catalog/layout";
import { InvalidManifestError } from "../catalog/manifest";
import { listStoreObjects, readBackupManifest, type StoredPhysicalBackup } from "../backups/storedBackups";
import type { BackupObjectStore } from "../../store/store";

type Reason = FullBackupFallback["reason"];

const BASE_STATES: Readonly<Record<Reason, string>> = {
  BaseMissing: "is missing",
  BaseDamaged: "is damaged",
  BaseIncompatible: "cannot be used",
  BaseUnreadable: "cannot be read",
};
const MAX_PARTS_NAMED = 3;

export class UnusableBaseError extends Error {
  constructor(
    readonly reason: Reason,
    basePath: string,
    problem: string,
  ) {
    super(`base backup ${basePath} ${BASE_STATES[reason]}: ${problem}`);
  }
}

/** A differential backup cannot be restored because of its base. */
export class UnrestorableDifferentialError extends Error {
  constructor(path: string, cause: UnusableBaseError) {
    super(
      `differential backup ${path} cannot be restored, because its ${cause.message}. Copy the original base backup to that path, or restore a backup that does not depend on it`,
      { cause },
    );
  }
}

interface StoreAccess {
  readonly store: BackupObjectStore;
  readonly key: Buffer | undefined;
}

export const buildBaseReference = ({ path, manifest }: StoredPhysicalBackup): BaseBackupReference => ({
  name: basename(path),
  sha256: createHash("sha256")
    .update(manifest.parts.map(({ sha256 }) => `${sha256}\n`).join(""))
    .digest("hex"),
});

/**
 * Checks a full backup's manifest and the sizes of its parts, without downloading them.
 * @param expected identifies the content that the backup must have
 * @throws UnusableBaseError
 */
export async function openBase(
  path: string,
  { store, key }: StoreAccess,
  expected?: BaseBackupReference,
): Promise<StoredPhysicalBackup> {
  const manifest = await readBackupManifest(store, path).catch((error: unknown) => {
    throw error instanceof InvalidManifestError
      ? new UnusableBaseError("BaseDamaged", path, error.message)
      : error;
  });
  if (manifest === undefined) throw new UnusableBaseError("BaseMissing", path, "it has no manifest");
  if (expected && buildBaseReference({ path, manifest }).sha256 !== expected.sha256)
    throw new UnusableBaseError("BaseMissing", path, "another backup has replaced it");
  if (manifest.format !== 1)
    throw new UnusableBaseError("BaseIncompatible", path, "it is not a full physical backup");
  if (key !== undefined && manifest.encrypted === undefined)
    throw new UnusableBaseError("BaseIncompatible", path, "it is not encrypted");
  try {
    verifyManifestSignature(path, manifest, key);
  } catch (error) {
    const reason = error instanceof BackupKeyError ? "BaseIncompatible" : "BaseDamaged";
    throw new UnusableBaseError(reason, path, getErrorMessage(error));
  }
  const missing = describeMissingBackupParts(path, manifest, await listStoreObjects(store, path));
  if (missing.length > 0)
    throw new UnusableBaseError("BaseDamaged", path, missing.slice(0, MAX_PARTS_NAMED).join("; "));
  return { path, manifest };
}

/**
 * @returns undefined if the backup is not differential
 * @throws UnrestorableDifferentialError
 */
export async function openBaseForRestore(
  { path, manifest: { base } }: StoredPhysicalBackup,
  access: StoreAccess,
): Promise<StoredPhysicalBackup | undefined> {
  if (base === undefined) return undefined;
  return openBase(resolveBasePath(path, base.name), access, base).catch((error: unknown) => {
    throw error instanceof UnusableBaseError ? new UnrestorableDifferentialError(path, error) : error;
  });
}
