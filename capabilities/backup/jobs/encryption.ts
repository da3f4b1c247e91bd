/**
 * Gives a Job's mysqld the cluster's keyring, so that it can read encrypted data and writes none in
 * plaintext. Pure.
 */
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { BackupJobConfig, KeyringConfig, KeyringKeySource } from "../../../api/wire/backups";
import { POD_PATHS, type KeyReference } from "../../../api/wire/paths";
import { canonicaliseQuantity, parseQuantity } from "../../../api/kinds/quantity";
import { maskKeyFingerprint } from "../../../lib/keyring/sealed";
import { buildKeyringSecretVolumes, toKeyReference } from "../../core/cluster/pods/keyring";
import { mountWritable, type PodVolumes } from "../../core/cluster/pods/volumes";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { findSystemSecret, type ReconcileContext } from "../../core/reconciler/context";

interface JobParts {
  /** Merged into the Job's configuration. */
  readonly config: { readonly encryption?: KeyringConfig };
  readonly secrets: readonly PodVolumes[];
  readonly memoryVolumes: readonly PodVolumes[];
}

/** Returns the keyring's key if the backup key is derived from it (ADR 0158). */
export const selectKeyringForBackups = ({ encryption, backup }: MySQLClusterSpec) =>
  backup?.encryption ? undefined : encryption?.keyring;

/** Returns the Secret or file on which the encryption of the store depends, if it is encrypted. */
export const selectBackupKeySpec = (spec: MySQLClusterSpec) =>
  spec.backup?.encryption ?? selectKeyringForBackups(spec);

/** `folder` is where the pod mounts the key's Secret. */
export function locateKeyringKey(reference: KeyReference, folder: string): KeyringKeySource {
  return "file" in reference ? reference : { ...reference, secret: folder };
}

/** mysqld's buffer pool takes up to half of the Job's memory, and its temporary files a quarter. */
const TEMPORARY_MEMORY_SHARE = 1 / 4;

/** The keyring's volume also holds the temporary files (workloads/job/plainFiles.ts). */
function buildMemoryVolume(memoryLimit: string | undefined): PodVolumes {
  const bytes = memoryLimit && TEMPORARY_MEMORY_SHARE * parseQuantity(memoryLimit);
  const size = bytes && { sizeLimit: canonicaliseQuantity(`${Math.floor(bytes / 2 ** 20)}Mi`) };
  return mountWritable({ name: "keyring", emptyDir: { medium: "Memory", ...size } }, POD_PATHS.keyring);
}

export function buildJobKeyringSettings(
  encryption: MySQLClusterSpec["encryption"],
  memoryLimit: string | undefined,
): JobParts {
  if (encryption === undefined) return { config: {}, secrets: [], memoryVolumes: [] };
  const reference = toKeyReference(encryption.keyring);
  const source = locateKeyringKey(reference, POD_PATHS.keyringSecret);
  return {
    config: { encryption: { ...source, folder: POD_PATHS.keyring } },
    secrets: buildKeyringSecretVolumes(reference),
    memoryVolumes: [buildMemoryVolume(memoryLimit)],
  };
}

/** Tells a backup Job which keys the members use, so that it encrypts the backup with no other text. */
export function describeMemberKeys(context: ReconcileContext): Pick<BackupJobConfig, "memberKeys"> {
  const password = decodeSecretValue(findSystemSecret(context), "repl-password");
  const fingerprints = new Set(context.members.statuses.flatMap(({ keyring }) => keyring?.closedBy ?? []));
  if (password === "" || fingerprints.size === 0) return {};
  return { memberKeys: [...fingerprints].map((one) => maskKeyFingerprint(one, password)) };
}
