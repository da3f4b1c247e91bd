/**
 * Gives a Job's mysqld the cluster's keyring, so that it can read encrypted data and writes none in
 * plaintext. Pure.
 */
import type { KeyringSecretConfig } from "../../../api/wire/backups";
import { POD_PATHS } from "../../../api/wire/paths";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { KEYRING_MEMORY_VOLUME, buildKeyringSecretVolume } from "../../core/cluster/keyring";
import type { PodVolumes } from "../../core/cluster/pods/volumes";

interface JobParts {
  /** Merged into the Job's configuration. */
  readonly config: { readonly encryption?: KeyringSecretConfig };
  readonly secrets: readonly PodVolumes[];
  readonly memory: readonly PodVolumes[];
}

export function buildJobKeyringSettings({ spec }: DefaultedCluster): JobParts {
  if (spec.encryption === undefined) return { config: {}, secrets: [], memory: [] };
  const { keyring } = spec.encryption;
  const { secretName, key = "key" } = keyring;
  const { keyringSecret: secret, keyring: folder } = POD_PATHS;
  return {
    config: { encryption: { secretName, key, secret, folder } },
    secrets: [buildKeyringSecretVolume(keyring)],
    memory: [KEYRING_MEMORY_VOLUME],
  };
}
