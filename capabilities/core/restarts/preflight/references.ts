/** Finds missing Secrets, ConfigMaps, keys and claims. The API server admits a pod without checking them. */
import type { V1Container, V1PodSpec, V1Volume } from "@kubernetes/client-node";
import type { KubeObject } from "../../../../lib/kube/objects";
import type { ReconcileContext } from "../../reconciler/context";
import { listContainers, type PreflightBlocker } from "../../reconciler/preflight/replacement";

interface ObjectSelector {
  readonly name?: string;
  readonly optional?: boolean;
  readonly key?: string;
  readonly items?: readonly { readonly key: string }[];
}

interface PodObjectReference {
  readonly field: string;
  readonly kind: "Secret" | "ConfigMap" | "PersistentVolumeClaim";
  readonly name: string;
  readonly keys: readonly string[];
}

type ReferencedObject = KubeObject & { readonly data?: object; readonly binaryData?: object };

/** This driver creates the Secrets for a pod's environment only when that pod mounts its volume. */
const SECRETS_STORE_DRIVER = "secrets-store.csi.k8s.io";

export async function findMissingReference(
  { kube, namespace }: Pick<ReconcileContext, "kube" | "namespace">,
  spec: V1PodSpec,
): Promise<PreflightBlocker | undefined> {
  const createsSecrets = (spec.volumes ?? []).some(({ csi }) => csi?.driver === SECRETS_STORE_DRIVER);
  const references = [
    ...listContainers(spec)
      .flatMap((container) => listEnvReferences(container, spec))
      .filter(({ kind }) => kind !== "Secret" || !createsSecrets),
    // The controller creates the ConfigMaps of its own packages when it applies the template.
    ...(spec.volumes ?? []).filter(({ name }) => name !== "packages").flatMap(listVolumeReferences),
  ];
  for (const { field, kind, name, keys } of references) {
    const object = await kube.get<ReferencedObject>({ apiVersion: "v1", kind, namespace, name });
    if (!object) return { field, cause: `${kind} ${name} does not exist`, remedy: "Create it" };
    const missing = keys.find((key) => !Object.hasOwn({ ...object.data, ...object.binaryData }, key));
    if (missing !== undefined)
      return { field, cause: `${kind} ${name} has no key ${missing}`, remedy: "Add the key" };
  }
  return undefined;
}

function toReferences(
  field: string,
  kind: PodObjectReference["kind"],
  source: ObjectSelector = {},
): PodObjectReference[] {
  const { name, optional, key, items = [] } = source;
  if (name === undefined || optional === true) return [];
  return [{ field, kind, name, keys: key === undefined ? items.map((item) => item.key) : [key] }];
}

function listEnvReferences(container: V1Container, { containers }: V1PodSpec): PodObjectReference[] {
  const list = containers.includes(container) ? "sidecars" : "initContainers";
  const path = container === containers[0] ? "pod" : `pod.${list}[${container.name}]`;
  return [
    ...(container.env ?? []).flatMap(({ name, valueFrom }) => [
      ...toReferences(`${path}.env[${name}]`, "Secret", valueFrom?.secretKeyRef),
      ...toReferences(`${path}.env[${name}]`, "ConfigMap", valueFrom?.configMapKeyRef),
    ]),
    ...(container.envFrom ?? []).flatMap(({ secretRef, configMapRef }) => [
      ...toReferences(`${path}.envFrom`, "Secret", secretRef),
      ...toReferences(`${path}.envFrom`, "ConfigMap", configMapRef),
    ]),
  ];
}

function listVolumeReferences(volume: V1Volume): PodObjectReference[] {
  const field = `pod.volumes[${volume.name}]`;
  return [
    ...toReferences(field, "Secret", { ...volume.secret, name: volume.secret?.secretName }),
    ...toReferences(field, "Secret", volume.csi?.nodePublishSecretRef),
    ...toReferences(field, "ConfigMap", volume.configMap),
    ...toReferences(field, "PersistentVolumeClaim", { name: volume.persistentVolumeClaim?.claimName }),
    ...(volume.projected?.sources ?? []).flatMap(({ secret, configMap }) => [
      ...toReferences(field, "Secret", secret),
      ...toReferences(field, "ConfigMap", configMap),
    ]),
  ];
}
