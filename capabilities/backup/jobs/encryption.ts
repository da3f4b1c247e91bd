/**
 * Gives a Job's mysqld the cluster's keyring, so that it can read encrypted data and writes none in
 * plaintext. Pure.
 */
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KeyringConfig } from "../../../api/wire/backups";
import { POD_PATHS } from "../../../api/wire/paths";
import {
  KEYRING_MEMORY_VOLUME,
  buildKeyringSecretVolumes,
  toKeyReference,
} from "../../core/cluster/pods/keyring";
import type { PodVolumes } from "../../core/cluster/pods/volumes";

interface JobParts {
  /** Merged into the Job's configuration. */
  readonly config: { readonly encryption?: KeyringConfig };
  readonly secrets: readonly PodVolumes[];
  readonly memoryVolumes: readonly PodVolumes[];
}

export function buildJobKeyringSettings(encryption: MySQLClusterSpec["encryption"]): JobParts {
  if (encryption === undefined) return { config: {}, secrets: [], memoryVolumes: [] };
  const reference = toKeyReference(encryption.keyring);
  const source = "file" in reference ? reference : { ...reference, secret: POD_PATHS.keyringSecret };
  return {
    config: { encryption: { ...source, folder: POD_PATHS.keyring } },
    secrets: buildKeyringSecretVolumes(reference),
    memoryVolumes: [KEYRING_MEMORY_VOLUME],
  };
}
