/**
 * Gives a Job's mysqld the cluster's keyring, so that it can read encrypted data and writes none in
 * plaintext. Pure.
 */
import type { JobEncryption } from "../../../api/wire/backups";
import { POD_PATHS } from "../../../api/wire/paths";
import type { Cluster } from "../../cluster/cluster";
import { keyringMemory, keyringSecret } from "../../cluster/keyring";
import type { PodVolumes } from "../../cluster/pods/volumes";

interface JobParts {
  /** Merged into the Job's configuration. */
  readonly config: { readonly encryption?: JobEncryption };
  readonly secrets: readonly PodVolumes[];
  readonly memory: readonly PodVolumes[];
}

export function encryptionOfJob({ spec }: Cluster): JobParts {
  if (spec.encryption === undefined) return { config: {}, secrets: [], memory: [] };
  const { keyring } = spec.encryption;
  const { secretName, key = "key" } = keyring;
  const { keyringSecret: secret, keyring: folder } = POD_PATHS;
  return {
    config: { encryption: { secretName, key, secret, folder } },
    secrets: [keyringSecret(keyring)],
    memory: [keyringMemory],
  };
}
