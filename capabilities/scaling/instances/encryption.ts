/** The additional environment and volumes of an encrypted cluster's pods, and their wait for a key file. */
import type { V1EnvVar } from "@kubernetes/client-node";
import type { DeclaredMember } from "../../../api/kinds/members";
import { POD_ENV, type EncryptionEnv } from "../../../api/wire/paths";
import type { Pod } from "../../../lib/kube/objects";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { KEYRING_MEMORY_VOLUME, buildKeyringSecretVolumes, toKeyReference } from "../../core/cluster/keyring";
import type { PodProblem } from "../../core/cluster/podProblem";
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
  const reference = toKeyReference(keyring);
  const settings: EncryptionEnv = { ...reference, binlog };
  return {
    env: [{ name: POD_ENV.encryption, value: JSON.stringify(settings) }],
    volumes: [...buildKeyringSecretVolumes(reference), KEYRING_MEMORY_VOLUME],
  };
}

/** Attaching a cloud disk can take about this long. */
const KEY_PROVIDER_TIMEOUT_MS = 120_000;

/**
 * A CSI driver or an injected init container holds the pod until it has the key. The agent, which reports a
 * missing key file, is not running then, and the pod's status shows no error.
 */
export function findKeyProviderWait({ metadata, spec, status }: Pod, now: Date): PodProblem | undefined {
  const findCondition = (wanted: string) => status?.conditions?.find(({ type }) => type === wanted);
  const scheduledMs = new Date(findCondition("PodScheduled")?.lastTransitionTime ?? NaN).getTime();
  if (status?.phase !== "Pending" || !(now.getTime() - scheduledMs > KEY_PROVIDER_TIMEOUT_MS))
    return undefined;
  const settings = spec?.containers[0]?.env?.find(({ name }) => name === POD_ENV.encryption)?.value;
  if (!settings?.includes('"file":')) return undefined;
  // An earlier sidecar keeps running, so the last running container is the one that holds the pod.
  const running = status.initContainerStatuses?.filter(({ state }) => state?.running).at(-1);
  const isSidecar =
    spec?.initContainers?.find(({ name }) => name === running?.name)?.restartPolicy === "Always";
  const isMounting = findCondition("PodReadyToStartContainers")?.status === "False";
  if (running ? isSidecar && running.started === true : !isMounting) return undefined;
  const [what, command] = running
    ? [`container ${running.name}`, `logs ${metadata.name} -c ${running.name}`]
    : ["its volumes", `describe pod ${metadata.name}`];
  return {
    reason: "SecretIncomplete",
    message: `the pod is waiting for ${what}, possibly because spec.keyProvider cannot fetch the encryption key. Check that its source, such as Vault, is reachable and unsealed, and run: kubectl ${command}`,
  };
}
