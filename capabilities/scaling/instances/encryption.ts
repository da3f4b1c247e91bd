/** The additional environment and volumes of an encrypted cluster's pods. */
import type { V1EnvVar } from "@kubernetes/client-node";
import type { DeclaredMember } from "../../../api/kinds/members";
import { POD_ENV, type EncryptionEnv } from "../../../api/wire/paths";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { KEYRING_MEMORY_VOLUME, buildKeyringSecretVolume } from "../../core/cluster/keyring";
import type { PodVolumes } from "../../core/cluster/pods/volumes";

interface EncryptionParts {
  readonly env: readonly V1EnvVar[];
  readonly volumes: readonly PodVolumes[];
}

/** Adds nothing for an unencrypted cluster, or for a witness, which has no data. */
export function buildPodEncryptionSettings(
  { spec }: DefaultedCluster,
  { kind }: DeclaredMember,
): EncryptionParts {
  if (spec.encryption === undefined || kind === "witness") return { env: [], volumes: [] };
  const { keyring, binlog = true } = spec.encryption;
  const { secretName, key = "key" } = keyring;
  const settings: EncryptionEnv = { secretName, key, binlog };
  return {
    env: [{ name: POD_ENV.encryption, value: JSON.stringify(settings) }],
    volumes: [buildKeyringSecretVolume(keyring), KEYRING_MEMORY_VOLUME],
  };
}
