/**
 * Looks up CSI VolumeSnapshots and builds volumes from them. Not every Kubernetes cluster has this kind.
 * Users can delete snapshots, so each is looked up before it is used.
 */
import type { V1PersistentVolumeClaimSpec, V1Volume } from "@kubernetes/client-node";
import type { Right } from "../../../api/kinds/rights";
import { parseQuantity } from "../../../api/kinds/quantity";
import { scratchClass, type StorageClass } from "../../../api/plan/scratchClass";
import { isAbsentKind } from "../../../kube/errors";
import type { KubeObject, Ref } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";
import { writable, type PodVolumes } from "../../cluster/pods/volumes";

const GROUP = "snapshot.storage.k8s.io";
export const SNAPSHOT = { apiVersion: `${GROUP}/v1`, kind: "VolumeSnapshot" } as const;
const CLASS = { apiVersion: `${GROUP}/v1`, kind: "VolumeSnapshotClass" } as const;

/** For reconcilers that create volumes from snapshots. */
export const READ_SNAPSHOTS: Right = {
  apiVersion: SNAPSHOT.apiVersion,
  kinds: [SNAPSHOT.kind],
  verbs: ["get"],
  why: "finds the snapshot that a volume is restored from",
};

export const TAKE_SNAPSHOTS: readonly Right[] = [
  {
    apiVersion: SNAPSHOT.apiVersion,
    kinds: [SNAPSHOT.kind],
    verbs: ["get", "list", "create", "delete"],
    why: "takes backups with method snapshot and checks that they still exist",
  },
  {
    apiVersion: CLASS.apiVersion,
    kinds: [CLASS.kind],
    verbs: ["list"],
    why: "finds the snapshot class for a volume's CSI driver",
  },
];

/** The fields of a VolumeSnapshot that Porpoise reads. */
export interface VolumeSnapshot extends KubeObject {
  readonly status?: {
    readonly readyToUse?: boolean;
    /** The size of the smallest volume that the snapshot can be restored to. */
    readonly restoreSize?: string;
    /** The point in time that the snapshot captures. */
    readonly creationTime?: string;
    readonly error?: { readonly message?: string };
  };
}

interface SnapshotClass extends KubeObject {
  readonly driver?: string;
}

export interface FoundSnapshot {
  readonly name: string;
  /** A Kubernetes quantity. Absent if the driver does not report it. */
  readonly size?: string;
}

export const snapshotRef = (namespace: string, name: string): Ref => ({ ...SNAPSHOT, namespace, name });

/** Returns the snapshot if it is ready to use, and otherwise what to wait for. */
export async function findSnapshot(
  kube: Pick<Kube, "get">,
  namespace: string,
  name: string,
): Promise<FoundSnapshot | { readonly waitsFor: string }> {
  const found = await kube.get<VolumeSnapshot>(snapshotRef(namespace, name));
  if (!found) return { waitsFor: `VolumeSnapshot ${name}, which does not exist` };
  const { readyToUse, restoreSize, error } = found.status ?? {};
  const why = error?.message === undefined ? "" : ` (${error.message})`;
  if (readyToUse !== true) return { waitsFor: `VolumeSnapshot ${name} to be ready to use${why}` };
  return { name, ...(restoreSize !== undefined && { size: restoreSize }) };
}

const IS_DEFAULT = "snapshot.storage.kubernetes.io/is-default-class";

/**
 * Returns a class for the driver, preferring the default one, or a clause that explains why there is none.
 */
export async function findSnapshotClass(
  kube: Pick<Kube, "list">,
  driver: string,
): Promise<{ readonly name: string } | { readonly refusal: string }> {
  let all: readonly SnapshotClass[];
  try {
    all = await kube.list<SnapshotClass>(CLASS);
  } catch (error) {
    if (!isAbsentKind(error)) throw error;
    return {
      refusal:
        "this Kubernetes cluster does not support VolumeSnapshots because the CSI snapshot controller is not installed",
    };
  }
  const fit = all
    .filter((one) => one.driver === driver)
    .sort(
      (a, b) => Number(isDefault(b)) - Number(isDefault(a)) || (a.metadata.name < b.metadata.name ? -1 : 1),
    );
  const [first] = fit;
  return first
    ? { name: first.metadata.name }
    : { refusal: `no VolumeSnapshotClass exists for ${driver === "" ? "volumes without a driver" : driver}` };
}

const isDefault = ({ metadata }: SnapshotClass): boolean => metadata.annotations?.[IS_DEFAULT] === "true";

/** Raises the requested size to the snapshot's restore size if necessary. Pure. */
export function claimOf(
  { name, size }: FoundSnapshot,
  spec: V1PersistentVolumeClaimSpec,
): V1PersistentVolumeClaimSpec {
  const asked = spec.resources?.requests?.["storage"];
  const isEnough = size === undefined || parseQuantity(asked ?? "0") >= parseQuantity(size);
  return {
    ...spec,
    resources: { requests: { storage: isEnough ? (asked ?? "1Gi") : size } },
    dataSource: { apiGroup: GROUP, kind: SNAPSHOT.kind, name },
  };
}

/** The volume is deleted with its pod. `storageClass` is the class of the snapshotted volume. */
export async function passingVolume(
  kube: Pick<Kube, "list">,
  snapshot: FoundSnapshot,
  { name, storageClass }: { readonly name: string; readonly storageClass: string | undefined },
): Promise<V1Volume> {
  // Without permission to list StorageClasses, use the given class unchanged.
  const classes = await kube
    .list<StorageClass & KubeObject>({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass" })
    .catch(() => []);
  const chosen = scratchClass(storageClass === undefined ? {} : { data: storageClass }, classes).name;
  const spec = claimOf(snapshot, {
    accessModes: ["ReadWriteOnce"],
    ...(chosen !== undefined && { storageClassName: chosen }),
  });
  return { name, ephemeral: { volumeClaimTemplate: { spec } } };
}

/** Where a restore Job mounts the snapshot that it copies from. */
export const SNAPSHOT_PATH = "/snapshot";

export const mountedSnapshot = (volume: V1Volume): PodVolumes => writable(volume, SNAPSHOT_PATH);
