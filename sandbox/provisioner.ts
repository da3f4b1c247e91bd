/**
 * The sandbox's volume provisioner: a PersistentVolume is a directory. All nodes share one file system, so
 * this process creates and removes the directories itself. It is not written in Go because compiling the
 * Kubernetes client would take longer than the rest of a first start.
 *
 * Its arguments are the provisioner's name, and JSON of the form `{class: {node: directory}}`.
 */
import { chmod, mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { V1PersistentVolume, V1PersistentVolumeClaim, V1StorageClass } from "@kubernetes/client-node";
import { getErrorMessage } from "../utils/errorMessage";
import { HttpKubeClient } from "../lib/kube/client";
import { KubeInformer } from "../lib/kube/informer";
import { toObjectRef, type KubeObject } from "../lib/kube/objects";

type Claim = V1PersistentVolumeClaim & KubeObject;
type Volume = V1PersistentVolume & KubeObject;

const PROVISIONED_BY = "pv.kubernetes.io/provisioned-by";
const RETRY_MS = 2_000;

const [provisioner = "", directoriesJson = "{}"] = process.argv.slice(2);
const directories = JSON.parse(directoriesJson) as Record<string, Record<string, string>>;
const kube = HttpKubeClient.fromEnvironment("sandbox-provisioner");

/** Creates a claim's volume once the scheduler has selected a node for it. */
async function provisionVolume({ metadata, spec = {} }: Claim): Promise<void> {
  const { name, namespace, uid, annotations = {} } = metadata;
  const { storageClassName = "", accessModes, volumeMode, resources, volumeName } = spec;
  const node = annotations["volume.kubernetes.io/selected-node"];
  const isOurs = annotations["volume.kubernetes.io/storage-provisioner"] === provisioner;
  if (!isOurs || node === undefined || volumeName) return;
  const parent = directories[storageClassName]?.[node];
  if (parent === undefined) throw new Error(`StorageClass ${storageClassName} has no directory on ${node}.`);
  const storageClass = await kube.get<V1StorageClass & KubeObject>({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    name: storageClassName,
  });
  const path = join(parent, `pvc-${uid}_${namespace}_${name}`);
  await mkdir(path, { recursive: true });
  await chmod(path, 0o777);
  const onNode = { key: "kubernetes.io/hostname", operator: "In", values: [node] };
  const volume: Volume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `pvc-${uid}`, annotations: { [PROVISIONED_BY]: provisioner } },
    spec: {
      storageClassName,
      accessModes,
      volumeMode,
      capacity: resources?.requests,
      persistentVolumeReclaimPolicy: storageClass?.reclaimPolicy,
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid },
      hostPath: { path, type: "DirectoryOrCreate" },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    },
  };
  await kube.create(volume);
}

/** Deletes a released volume and its directory, unless its reclaim policy retains it. */
async function reclaimVolume(volume: Volume): Promise<void> {
  const { metadata, spec, status } = volume;
  if (metadata.annotations?.[PROVISIONED_BY] !== provisioner || status?.phase !== "Released") return;
  if (spec?.persistentVolumeReclaimPolicy !== "Delete" || spec.hostPath === undefined) return;
  await rm(spec.hostPath.path, { recursive: true, force: true });
  await kube.delete(toObjectRef(volume), metadata.uid);
}

/** Calls `reconcile` with the current state of each object that changes, and retries until it succeeds. */
function watch(kind: string, reconcile: (object: KubeObject) => Promise<void>): void {
  const handle = (object: KubeObject): void => {
    const { namespace, name } = object.metadata;
    const current = informer.get(namespace, name);
    if (!current) return;
    reconcile(current).catch((error: unknown) => {
      console.error(`${kind} ${name}: ${getErrorMessage(error)}`);
      setTimeout(handle, RETRY_MS, object);
    });
  };
  const informer = new KubeInformer(
    kube,
    { apiVersion: "v1", kind },
    {
      onInitialObject: handle,
      onChange: handle,
      onError: (_, error) => console.error(`The watch of ${kind} failed: ${getErrorMessage(error)}`),
    },
  );
  informer.start();
}

watch("PersistentVolumeClaim", (object) => provisionVolume(object as Claim));
watch("PersistentVolume", (object) => reclaimVolume(object as Volume));
// Keeps the process alive while the API server is unreachable and no watch is open.
setInterval(() => undefined, 3_600_000);
