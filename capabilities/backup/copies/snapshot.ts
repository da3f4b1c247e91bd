/**
 * Implements `method: snapshot`: a VolumeSnapshot of one replica's volume, verified by a Job. If the storage
 * cannot snapshot a volume in use, that is remembered, and backups fall back to a clone and report why.
 */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { archiveSettings } from "../../../api/kinds/archiveSettings";
import { clusterLabels, LABEL, UNPRUNED } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { names } from "../../../api/kinds/names";
import type { Built } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";
import { rfc3339 } from "../../../kube/time";
import type { Context } from "../../run/context";
import { jobName } from "../jobs/jobs";
import {
  findSnapshotClass,
  SNAPSHOT,
  snapshotRef,
  type FoundSnapshot,
  type VolumeSnapshot,
} from "../jobs/snapshots";
import type { NoSnapshots } from "../../run/observedBackups";

export type SnapshotWay =
  | { readonly is: "ready"; readonly snapshot: FoundSnapshot }
  | { readonly is: "under way"; readonly waitsFor: string }
  /** `ofClass` means that the StorageClass can never snapshot a volume in use. */
  | { readonly is: "refused"; readonly why: string; readonly ofClass: boolean };

/** Limits the wait for the snapshot to be taken. Becoming ready after that may take hours. */
const TAKEN_MS = 600_000;
/** Each CSI driver words this error differently. */
const IN_USE = /\b(in[- ]?use|attached|detached|mounted|unmounted|offline)\b/i;

export function wayOf({ metadata, status = {} }: VolumeSnapshot, now: Date): SnapshotWay {
  const { readyToUse, restoreSize: size, creationTime, error } = status;
  const { name } = metadata;
  if (readyToUse === true) return { is: "ready", snapshot: { name, ...(size !== undefined && { size }) } };
  const said = error?.message;
  const waitsFor = `VolumeSnapshot ${name} to be ready${said === undefined ? "" : `: ${said}`}`;
  if (creationTime !== undefined) return { is: "under way", waitsFor };
  if (said !== undefined && IN_USE.test(said)) return { is: "refused", why: said, ofClass: true };
  const ageMs = now.getTime() - (Date.parse(metadata.creationTimestamp ?? "") || now.getTime());
  if (ageMs < TAKEN_MS) return { is: "under way", waitsFor };
  return {
    is: "refused",
    why: said ?? "the storage driver did not take it within 10 minutes",
    ofClass: false,
  };
}

/** The name is deterministic, so that a restarted controller finds the snapshot. */
export const snapshotOf = ({ metadata }: Pick<MySQLBackup, "metadata">): string => jobName(metadata);

/** Succeeds even if the snapshot was never created. */
export const removeSnapshot = (
  kube: Pick<Kube, "delete">,
  backup: Pick<MySQLBackup, "metadata">,
  namespace: string,
): Promise<void> => kube.delete(snapshotRef(namespace, snapshotOf(backup)));

type Claim = Built<V1PersistentVolumeClaim>;

export const claimIn = ({ kube, namespace }: Context, instance: string): Promise<Claim | undefined> =>
  kube.get<Claim>({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    namespace,
    name: names.dataVolume(instance),
  });

/** The annotations in which Kubernetes records a volume's provisioner. */
const DRIVERS = ["volume.kubernetes.io/storage-provisioner", "volume.beta.kubernetes.io/storage-provisioner"];

const driverOf = ({ metadata }: Claim): string =>
  DRIVERS.map((name) => metadata.annotations?.[name]).find((one) => one !== undefined) ?? "";

/** Returns the VolumeSnapshotClass for a claim, or a message that explains why there is none. */
export async function classFor(
  kube: Pick<Kube, "list">,
  claim: Claim,
): Promise<{ readonly name: string } | { readonly refusal: string }> {
  const found = await findSnapshotClass(kube, driverOf(claim));
  if (!("refusal" in found)) return found;
  return { refusal: `spec.method: ${found.refusal}; got snapshot. Set up volume snapshots, or use clone.` };
}

interface Wanted {
  readonly claim: Claim;
  readonly instance: string;
  readonly snapshotClass: string;
}

/** Creates the VolumeSnapshot object. The driver takes the snapshot asynchronously. */
export async function takeSnapshot(
  { kube, namespace, name: cluster }: Context,
  backup: MySQLBackup,
  { claim, instance, snapshotClass }: Wanted,
): Promise<void> {
  await kube.create({
    ...SNAPSHOT,
    metadata: {
      name: snapshotOf(backup),
      namespace,
      annotations: UNPRUNED,
      // The snapshot has no owner, because every backup outlives its cluster.
      labels: { ...clusterLabels(cluster, "backup"), [LABEL.member]: instance },
    },
    spec: {
      volumeSnapshotClassName: snapshotClass,
      source: { persistentVolumeClaimName: claim.metadata.name },
    },
  } as VolumeSnapshot);
}

/** An archiver that has not started by then may be blocked for a long time. */
const ARCHIVE_MS = 300_000;

/**
 * Returns a `waitsFor` phrase until archiving to a new store has started. Only a snapshot taken after that
 * can serve as the archive's base backup. Pure.
 */
export function awaitedArchive(
  { spec, status }: Pick<MySQLCluster, "spec" | "status">,
  { metadata }: Pick<MySQLBackup, "metadata">,
  { store, now }: { readonly store: string; readonly now: Date },
): string | undefined {
  const archive = archiveSettings(spec);
  const isSameStore = store === (archive?.store ?? spec.backup?.stores?.[0]?.name);
  const ageMs = now.getTime() - Date.parse(metadata.creationTimestamp ?? "");
  if (!archive || !isSameStore || status?.backup?.archiveLag !== undefined || !(ageMs < ARCHIVE_MS))
    return undefined;
  return "binary log archiving to start, so that the snapshot can be used for point-in-time recovery";
}

/** Snapshots are tried again after this time, because the driver may have gained support. */
const REMEMBERED_MS = 30 * 86_400_000;

/**
 * Returns why this class falls back to a clone without trying a snapshot, or undefined if one should be
 * tried. Pure.
 */
export function knownRefusal(
  known: NoSnapshots | undefined,
  storageClass: string | undefined,
  now: Date,
): string | undefined {
  if (!known || known.storageClass !== (storageClass ?? "")) return undefined;
  if (now.getTime() - Date.parse(known.since ?? "") > REMEMBERED_MS) return undefined;
  return `${classText(storageClass)} cannot snapshot a volume in use.`;
}

export const noSnapshots = (storageClass: string | undefined, now: Date): NoSnapshots => ({
  storageClass: storageClass ?? "",
  since: rfc3339(now),
});

export const classText = (name: string | undefined): string =>
  name === undefined || name === "" ? "The storage driver" : `StorageClass ${name}`;
