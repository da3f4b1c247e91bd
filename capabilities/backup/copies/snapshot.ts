/**
 * `method: snapshot`: a VolumeSnapshot of one replica's volume, then a Job that opens a volume made of it. A
 * storage that takes none of a volume in use is found out once; then its clusters are copied, and the backup
 * says so.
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
  /** `ofClass`: the storage takes none of a volume in use, now or later. */
  | { readonly is: "refused"; readonly why: string; readonly ofClass: boolean };

/** A storage that has not taken one by then will not; what comes after that moment may take hours. */
const TAKEN_MS = 600_000;
/** Each driver says it in words of its own. */
const IN_USE = /\b(in[- ]?use|attached|detached|mounted|unmounted|offline)\b/i;

/** How a VolumeSnapshot stands. Pure. */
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
  return { is: "refused", why: said ?? "nobody has taken it within 10 minutes", ofClass: false };
}

/** It has a name of its own, so that a controller that starts anew finds it. */
export const snapshotOf = ({ metadata }: Pick<MySQLBackup, "metadata">): string => jobName(metadata);

/** Also of one that was never made. */
export const removeSnapshot = (
  kube: Pick<Kube, "delete">,
  backup: Pick<MySQLBackup, "metadata">,
  namespace: string,
): Promise<void> => kube.delete(snapshotRef(namespace, snapshotOf(backup)));

type Claim = Built<V1PersistentVolumeClaim>;

/** Of an instance; undefined where there is none. */
export const claimIn = ({ kube, namespace }: Context, instance: string): Promise<Claim | undefined> =>
  kube.get<Claim>({
    ...{ apiVersion: "v1", kind: "PersistentVolumeClaim", namespace },
    name: names.dataVolume(instance),
  });

/** Kubernetes notes there who has made the volume. */
const DRIVERS = ["volume.kubernetes.io/storage-provisioner", "volume.beta.kubernetes.io/storage-provisioner"];

const driverOf = ({ metadata }: Claim): string =>
  DRIVERS.map((name) => metadata.annotations?.[name]).find((one) => one !== undefined) ?? "";

/** The VolumeSnapshotClass for a volume; else why there can be no snapshot, as a sentence. */
export async function classFor(
  kube: Pick<Kube, "list">,
  claim: Claim,
): Promise<{ readonly name: string } | { readonly refusal: string }> {
  const found = await findSnapshotClass(kube, driverOf(claim));
  if (!("refusal" in found)) return found;
  return { refusal: `spec.method: ${found.refusal}; got snapshot. Mend that, or use clone.` };
}

interface Wanted {
  readonly claim: Claim;
  readonly instance: string;
  readonly snapshotClass: string;
}

/** Asks for one; it is taken soon after. */
export async function takeSnapshot(
  { kube, namespace, name: cluster }: Context,
  backup: MySQLBackup,
  { claim, instance, snapshotClass }: Wanted,
): Promise<void> {
  await kube.create({
    ...SNAPSHOT,
    metadata: {
      ...{ name: snapshotOf(backup), namespace, annotations: UNPRUNED },
      // It has no owner: like every backup it outlives its cluster.
      labels: { ...clusterLabels(cluster, "backup"), [LABEL.member]: instance },
    },
    spec: {
      volumeSnapshotClassName: snapshotClass,
      source: { persistentVolumeClaimName: claim.metadata.name },
    },
  } as VolumeSnapshot);
}

/** An archive that has not begun by then may not for long. */
const ARCHIVE_MS = 300_000;

/**
 * What the snapshot would be too early for, as the end of a sentence: the archive of a new store leads on
 * from what was taken after its beginning alone. Pure.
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
  return "the archive to begin, so that moments after the snapshot can be restored";
}

/** A driver may have learnt it since. */
const REMEMBERED_MS = 30 * 86_400_000;

/** Why a volume of this class is copied without another try; undefined = it is tried. Pure. */
export function knownRefusal(
  known: NoSnapshots | undefined,
  storageClass: string | undefined,
  now: Date,
): string | undefined {
  if (!known || known.storageClass !== (storageClass ?? "")) return undefined;
  if (now.getTime() - Date.parse(known.since ?? "") > REMEMBERED_MS) return undefined;
  return `${classText(storageClass)} takes no snapshot of a volume in use.`;
}

export const noSnapshots = (storageClass: string | undefined, now: Date): NoSnapshots => ({
  storageClass: storageClass ?? "",
  since: rfc3339(now),
});

export const classText = (name: string | undefined): string =>
  name === undefined || name === "" ? "Its storage" : `StorageClass ${name}`;
