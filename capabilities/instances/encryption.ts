/** The additional environment and volumes of an encrypted cluster's pods. */
import type { V1EnvVar } from "@kubernetes/client-node";
import type { SpecMember } from "../../api/kinds/members";
import { POD_ENV, type EncryptionEnv } from "../../api/wire/paths";
import type { Cluster } from "../cluster/cluster";
import { keyringMemory, keyringSecret } from "../cluster/keyring";
import type { PodVolumes } from "../cluster/pods/volumes";

interface EncryptionParts {
  readonly env: readonly V1EnvVar[];
  readonly volumes: readonly PodVolumes[];
}

/** Adds nothing for an unencrypted cluster, or for a witness, which has no data. */
export function encryptionParts({ spec }: Cluster, { kind }: SpecMember): EncryptionParts {
  if (spec.encryption === undefined || kind === "witness") return { env: [], volumes: [] };
  const { keyring, binlog = true } = spec.encryption;
  const { secretName, key = "key" } = keyring;
  const told: EncryptionEnv = { secretName, key, binlog };
  return {
    env: [{ name: POD_ENV.encryption, value: JSON.stringify(told) }],
    volumes: [keyringSecret(keyring), keyringMemory],
  };
}
