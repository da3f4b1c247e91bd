/** Builds the StorageHealthy condition, with a remedy for corrupt data and for a lack of space. Pure. */
import { formatQuantity, parseQuantity } from "../../../api/kinds/quantity";
import { ARCHIVE_CONSUMER, CDC_CONSUMER, READER_CONSUMER } from "../../../api/wire/memberStatus";
import {
  falseCondition,
  findClusterCondition,
  trueCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import { listRestartingInstances } from "../../core/status/plannedRestarts";
import { resolveClusterForMember } from "../../core/cluster/cluster";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { VolumeState } from "../../core/reconciler/observed";
import { describeCorruptData } from "./corruptData";
import { isVolumeExpansionStuck, needsVolumeReplacement, describePendingVolumeChange } from "./status";

/** The usage percentages at which the warning starts and ends. They differ to avoid flapping. */
const FILLING_PERCENT = { from: 80, until: 77 } as const;
/** mysqld needs the remaining space for sorting and logs, so the next large transaction would stall it. */
const FULL_PERCENT = { from: 97, until: 95 } as const;

interface VolumeUsage {
  readonly name: string;
  readonly node?: string;
  /** A whole number, so that the status does not change with every commit. */
  readonly percent: number;
  readonly totalBytes: number;
  /** The size of the instance's own files, if its agent reports it. */
  readonly instanceBytes?: number;
  /** The size of the pre-restore data that is kept until a restore is concluded. */
  readonly preRestoreBytes?: number;
  /** The claim's capacity, or the size in the spec if the claim was not read. */
  readonly claimBytes: number;
  readonly state?: VolumeState;
  /** Set if the data is in an emptyDir, in memory or on the node's disk. */
  readonly emptyDirMedium?: "memory" | "disk";
}

export function buildStorageHealthyCondition(facts: ClusterStatusContext): ConditionFinding {
  const space = assessFreeSpace(facts);
  const corruption = describeCorruptData(facts);
  if (corruption === undefined) return space;
  const shortage = space.status === "False" ? `${space.message} ` : "";
  return falseCondition("StorageHealthy", "Corrupt", `${shortage}${corruption}`);
}

/**
 * Every data volume must have free space or be about to get it. A primary with a full disk is replaced once
 * its commits hang (docs/failover.md).
 */
function assessFreeSpace(facts: ClusterStatusContext): ConditionFinding {
  const { cluster, observed } = facts;
  const before = cluster.status?.conditions?.find(({ type }) => type === "StorageHealthy")?.reason;
  const wasFilling = ["Filling", "Full", "GrowFailed"].some((reason) => reason === before);
  const from = ({ from, until }: typeof FILLING_PERCENT | typeof FULL_PERCENT, isOn: boolean): number =>
    isOn ? until : from;
  const [filling, full] = [from(FILLING_PERCENT, wasFilling), from(FULL_PERCENT, before === "Full")];
  const lowOnSpace = (observed.instances ?? [])
    .flatMap((instance) => getVolumeUsage(instance, facts) ?? [])
    .filter(({ percent, state }) => percent >= (isGrowing(state, facts) ? full : filling))
    .sort((a, b) => b.percent - a.percent);
  const failed = (observed.volumes ?? []).filter((state) => isVolumeExpansionStuck(state, facts));
  const [worst] = lowOnSpace;
  if (worst === undefined && failed.length === 0) return reportFreeSpace(facts);
  const others = lowOnSpace.filter(isOnSharedDisk);
  const own = lowOnSpace.filter((volume) => !others.includes(volume));
  const growth = failed.length > 0 ? failed : (observed.volumes ?? []).filter((one) => isGrowing(one, facts));
  const texts = [
    ...describeDedicatedVolumes(own, facts),
    ...others.map(describeSharedDisk),
    ...describeKeptBinlogs(facts),
    ...growth.map(describePendingVolumeChange),
    ...describeUnblockCommand(failed),
  ];
  const reason = failed.length > 0 ? "GrowFailed" : (worst?.percent ?? 0) >= full ? "Full" : "Filling";
  return falseCondition("StorageHealthy", reason, texts.join(" "));
}

/**
 * An instance reports no disk usage while it restarts, or while a full disk keeps its agent from running. That
 * does not mean that its volume has free space again.
 */
function reportFreeSpace(facts: ClusterStatusContext): ConditionFinding {
  const { reason, message = "" } = findClusterCondition(facts.cluster.status, "StorageHealthy") ?? {};
  const lacksUsage = ({ member }: ObservedInstance): boolean => member?.disk === undefined;
  const isUnknown = listRestartingInstances(facts).some(lacksUsage) || facts.members.all.every(lacksUsage);
  return isUnknown && (reason === "Filling" || reason === "Full")
    ? falseCondition("StorageHealthy", reason, message)
    : trueCondition("StorageHealthy", "All volumes have enough free space.");
}

/** `maxSize` overrides the needs of all consumers except the archive and a reader of the same instance. */
function describeKeptBinlogs({ members }: ClusterStatusContext): string[] {
  const consumers = new Set(members.all.flatMap(({ member }) => member?.binlogsKeptFor ?? []));
  const remedies: Readonly<Record<string, string>> = {
    [ARCHIVE_CONSUMER]: "The condition Recoverable shows its state.",
    [READER_CONSUMER]: "Let it catch up, or kill its Binlog Dump session.",
    [CDC_CONSUMER]:
      "Let it catch up, or expand the volumes. The logs are purged regardless before a volume is full, and it then needs a new snapshot.",
  };
  const limit =
    "To purge them anyway, so that it needs a new copy of the data, set spec.logs.binary.maxSize.";
  return [...consumers]
    .sort()
    .map(
      (consumer) =>
        `Binary logs are not purged, because ${consumer} needs them. ${remedies[consumer] ?? limit}`,
    );
}

function describeUnblockCommand(failed: readonly VolumeState[]): string[] {
  const command = failed.find(({ unblockCommand }) => unblockCommand !== undefined)?.unblockCommand;
  return command === undefined ? [] : [`An administrator can lift the limit with: ${command}`];
}

/** Returns whether the volume is being expanded and needs no user action. */
const isGrowing = (state: VolumeState | undefined, facts: ClusterStatusContext): boolean =>
  state?.waitsFor !== undefined && !needsVolumeReplacement(state) && !isVolumeExpansionStuck(state, facts);

function getVolumeUsage(
  { name, group, pod, member }: ObservedInstance,
  { cluster, observed }: ClusterStatusContext,
): VolumeUsage | undefined {
  const { freeBytes, totalBytes, ownBytes: instanceBytes, formerBytes: preRestoreBytes } = member?.disk ?? {};
  if (freeBytes === undefined || totalBytes === undefined) return undefined;
  const state = observed.volumes?.find((one) => one.instance === name && one.extraVolumeName === undefined);
  return {
    name,
    ...(pod?.node !== undefined && { node: pod.node }),
    percent: totalBytes === 0 ? 0 : Math.floor(100 * (1 - freeBytes / totalBytes)),
    totalBytes,
    ...(instanceBytes !== undefined && { instanceBytes }),
    ...(preRestoreBytes !== undefined && { preRestoreBytes }),
    claimBytes:
      state?.capacityBytes ??
      parseQuantity(resolveClusterForMember(cluster, { name, group }).spec.storage.size),
    ...(state && { state }),
    ...getEmptyDirMedium(cluster),
  };
}

function getEmptyDirMedium({
  spec: { storage },
}: ClusterStatusContext["cluster"]): Pick<VolumeUsage, "emptyDirMedium"> {
  if (storage.emptyDir === undefined) return {};
  return { emptyDirMedium: storage.emptyDir.medium === "Memory" ? "memory" : "disk" };
}

/**
 * A volume that is a directory on the node's disk (local-path, hostPath) has no size of its own: its file
 * system is larger than the claim, and other data can fill it. A claim that was not read may instead have
 * been expanded manually, so without the data size only a much larger file system counts as shared.
 */
function isOnSharedDisk(volume: VolumeUsage): boolean {
  const { percent, totalBytes, instanceBytes, claimBytes, state, emptyDirMedium } = volume;
  if (emptyDirMedium !== undefined) return emptyDirMedium === "disk";
  if (state !== undefined) return state.isNodeDirectory === true;
  if (totalBytes < 1.2 * claimBytes) return false;
  return instanceBytes === undefined
    ? totalBytes > 4 * claimBytes
    : instanceBytes < (totalBytes * percent) / 200;
}

function describeDedicatedVolumes(
  volumes: readonly VolumeUsage[],
  { cluster }: ClusterStatusContext,
): string[] {
  if (volumes.length === 0) return [];
  const which = volumes.map(({ name, percent }) => `${name} is ${percent}% full`).join(", ");
  const former = volumes.flatMap(describePreRestoreData).join("");
  const atMax = volumes.filter(({ state }) => state?.isAtMax).map(({ name }) => name);
  const { max = "" } = cluster.spec.storage.autoGrow ?? {};
  const limit =
    atMax.length === 0
      ? ""
      : ` ${atMax.join(", ")} reached spec.storage.autoGrow.max (${max}). Raise that limit.`;
  const areAllChanging = volumes.every(({ state }) => state?.waitsFor !== undefined);
  const larger = volumes.some(({ emptyDirMedium }) => emptyDirMedium !== undefined)
    ? "create a cluster with a larger spec.storage.emptyDir.sizeLimit"
    : "raise spec.storage.size";
  const advice = ` Delete data, or ${larger}.`;
  return [`Disk space is low: ${which}.${former}${limit}${areAllChanging || limit !== "" ? "" : advice}`];
}

const describePreRestoreData = ({ name, preRestoreBytes }: VolumeUsage): string[] =>
  preRestoreBytes === undefined
    ? []
    : [
        ` ${name} holds ${formatQuantity(preRestoreBytes)} of pre-restore data. Set spec.conclude on the MySQLRestore to free space.`,
      ];

function describeSharedDisk(volume: VolumeUsage): string {
  const { name, node, percent, totalBytes, instanceBytes, claimBytes, emptyDirMedium } = volume;
  const disk = `a shared ${formatQuantity(totalBytes)} disk that is ${percent}% full`;
  const usage = instanceBytes === undefined ? undefined : ` (${name} uses ${formatQuantity(instanceBytes)})`;
  const remedy = `Free up space on ${node === undefined ? "that disk" : `node ${node}`}`;
  if (emptyDirMedium !== undefined)
    return `The data of ${name} is in an emptyDir on ${disk}${usage ?? ""}. ${remedy}: if the disk fills up, Kubernetes evicts the pod and its data is lost.`;
  const detail = usage ?? ` (the claim requests ${formatQuantity(claimBytes)})`;
  return `The volume of ${name} is a directory on ${disk}${detail}. ${remedy}. Expanding the claim will not help.`;
}
