/** The additional environment and volumes of an encrypted cluster's pods, and their wait for a key file. */
import type { V1EnvVar } from "@kubernetes/client-node";
import type { DeclaredMember } from "../../../api/kinds/members";
import { canonicaliseQuantity } from "../../../api/kinds/quantity";
import type { MyCnfOptions } from "../../../api/plan/effectiveOptions";
import { computeTemporarySpaceBytes } from "../../../api/plan/encryption";
import { getUsableMemory } from "../../../api/plan/resize";
import { POD_ENV, POD_PATHS, type EncryptionEnv } from "../../../api/wire/paths";
import type { Pod } from "../../../lib/kube/objects";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import {
  KEYRING_MEMORY_VOLUME,
  buildKeyringSecretVolumes,
  toKeyReference,
} from "../../core/cluster/pods/keyring";
import type { PodProblem } from "../../core/cluster/pods/podProblem";
import { mountWritable, type PodVolumes } from "../../core/cluster/pods/volumes";

const TEMPORARY_VOLUME = "mysql-temporary";

interface EncryptionParts {
  readonly env: readonly V1EnvVar[];
  readonly volumes: readonly PodVolumes[];
}

/** Adds nothing for an unencrypted cluster, or for a witness, which has no data. */
export function buildPodEncryptionSettings(
  { spec }: DefaultedCluster,
  { kind }: DeclaredMember,
  options: MyCnfOptions,
): EncryptionParts {
  if (spec.encryption === undefined || kind === "witness") return { env: [], volumes: [] };
  const reference = toKeyReference(spec.encryption.keyring);
  const bytes = computeTemporarySpaceBytes(getUsableMemory(spec.resources), options);
  const settings: EncryptionEnv = {
    ...reference,
    binlog: true,
    temporary: { directory: POD_PATHS.temporary, bytes },
  };
  const emptyDir = { medium: "Memory", sizeLimit: canonicaliseQuantity(`${bytes / 2 ** 20}Mi`) };
  return {
    env: [{ name: POD_ENV.encryption, value: JSON.stringify(settings) }],
    volumes: [
      ...buildKeyringSecretVolumes(reference),
      KEYRING_MEMORY_VOLUME,
      mountWritable({ name: TEMPORARY_VOLUME, emptyDir }, POD_PATHS.temporary),
    ],
  };
}

/** Attaching a cloud disk can take about this long. */
const KEY_PROVIDER_TIMEOUT_MS = 120_000;

/**
 * A CSI driver or an injected init container holds the pod until it has the key. The agent, which reports a
 * missing key file, is not running then, and the pod's status shows no error.
 */
export function findKeyProviderWait(pod: Pod, now: Date): PodProblem | undefined {
  const scheduledMs = new Date(findCondition(pod, "PodScheduled")?.lastTransitionTime ?? NaN).getTime();
  const isOverdue = pod.status?.phase === "Pending" && now.getTime() - scheduledMs > KEY_PROVIDER_TIMEOUT_MS;
  const wait = isOverdue && readsKeyFile(pod) ? describeStartupWait(pod) : undefined;
  if (wait === undefined) return undefined;
  return {
    reason: "SecretIncomplete",
    message: `the pod is waiting for ${wait.subject}, possibly because spec.keyProvider cannot fetch the encryption key. Check that its source, such as Vault, is reachable and unsealed, and run: kubectl ${wait.command}`,
  };
}

const findCondition = ({ status }: Pod, wanted: string) =>
  status?.conditions?.find(({ type }) => type === wanted);

function readsKeyFile({ spec }: Pod): boolean {
  const settings = spec?.containers[0]?.env?.find(({ name }) => name === POD_ENV.encryption);
  return settings?.value?.includes('"file":') === true;
}

function describeStartupWait(pod: Pod): Readonly<Record<"subject" | "command", string>> | undefined {
  const { metadata, spec, status } = pod;
  // An earlier sidecar keeps running, so the last running container is the one that holds the pod.
  const running = status?.initContainerStatuses?.filter(({ state }) => state?.running).at(-1);
  if (running === undefined)
    return findCondition(pod, "PodReadyToStartContainers")?.status === "False"
      ? { subject: "its volumes", command: `describe pod ${metadata.name}` }
      : undefined;
  const isSidecar =
    spec?.initContainers?.find(({ name }) => name === running.name)?.restartPolicy === "Always";
  return isSidecar && running.started === true
    ? undefined
    : { subject: `container ${running.name}`, command: `logs ${metadata.name} -c ${running.name}` };
}
