/**
 * Checks StorageClasses and ResourceQuotas before volumes are expanded, so that an impossible expansion is
 * not started and a cluster-wide one does not stop halfway. Pure.
 */
import { canonicaliseQuantity, formatQuantity, parseQuantity } from "../../../api/kinds/quantity";
import { isScopedQuota, type ResourceQuota } from "../../core/cluster/volumes/resourceQuota";
import {
  formatAllowExpansionCommand,
  type StorageClass,
} from "../../core/cluster/volumes/volumeProvisioning";
import type { VolumeSizePlan } from "./desiredSize";

/** A list that could not be read is empty and blocks nothing. The API server enforces the limits anyway. */
export interface VolumeExpansionLimits {
  readonly classes: readonly StorageClass[];
  readonly quotas: readonly ResourceQuota[];
}

/** Marks the plans that a limit blocks, and returns all plans with the due ones in execution order. */
export function applyVolumeExpansionLimits(
  plans: readonly VolumeSizePlan[],
  { classes, quotas }: VolumeExpansionLimits,
): readonly VolumeSizePlan[] {
  const possible = plans.map((plan) => (plan.isDue ? checkStorageClass(plan, classes) : plan));
  const due = possible.filter(({ isDue }) => isDue);
  const left = quotas.filter((quota) => !isScopedQuota(quota)).flatMap((quota) => listAllowances(quota, due));
  const urgent = due
    .filter(({ isUrgent }) => isUrgent)
    .sort((a, b) => getFreeFraction(a) - getFreeFraction(b));
  const first = urgent.map((plan) => reserveQuota([plan], left)).flat();
  const others = reserveQuota(
    due.filter(({ isUrgent }) => !isUrgent),
    left,
  );
  return [...first, ...others, ...possible.filter(({ isDue }) => !isDue)];
}

const getFreeFraction = ({ volume: { disk } }: VolumeSizePlan): number =>
  disk ? disk.freeBytes / disk.totalBytes : 1;

const markBlocked = (plan: VolumeSizePlan, waitsFor: string, unblockCommand: string): VolumeSizePlan => ({
  ...plan,
  isDue: false,
  isStuck: true,
  waitsFor,
  unblockCommand,
});

export const forbidsExpansion = (name: string | undefined, classes: readonly StorageClass[]): boolean =>
  classes.some(
    ({ metadata, allowVolumeExpansion }) => metadata.name === name && allowVolumeExpansion !== true,
  );

function checkStorageClass(plan: VolumeSizePlan, classes: readonly StorageClass[]): VolumeSizePlan {
  const { storageClass } = plan.volume;
  if (!forbidsExpansion(storageClass, classes)) return plan;
  return markBlocked(
    plan,
    `StorageClass ${storageClass} to allow expansion (allowVolumeExpansion)`,
    formatAllowExpansionCommand(storageClass),
  );
}

/** The storage that remains under one quota limit. */
interface QuotaAllowance {
  readonly quota: string;
  /** Absent if the limit applies to all classes. */
  readonly storageClass?: string;
  remainingBytes: number;
  /** The command that raises the limit far enough for every due expansion. */
  readonly raiseCommand: string;
}

const TOTAL_QUOTA_KEY = "requests.storage";
const CLASS_QUOTA_SUFFIX = `.storageclass.storage.k8s.io/${TOTAL_QUOTA_KEY}`;

const sumGrowthBytes = (plans: readonly VolumeSizePlan[], storageClass: string | undefined): number =>
  plans
    .filter(({ volume }) => storageClass === undefined || volume.storageClass === storageClass)
    .reduce((sum, { volume, desiredBytes }) => sum + desiredBytes - volume.requestedBytes, 0);

function listAllowances(
  { metadata, status }: ResourceQuota,
  due: readonly VolumeSizePlan[],
): QuotaAllowance[] {
  return Object.entries(status?.hard ?? {}).flatMap(([name, hard]) => {
    if (name !== TOTAL_QUOTA_KEY && !name.endsWith(CLASS_QUOTA_SUFFIX)) return [];
    const usedBytes = parseQuantity(status?.used?.[name] ?? "0");
    const storageClass = name === TOTAL_QUOTA_KEY ? undefined : name.slice(0, -CLASS_QUOTA_SUFFIX.length);
    const limit = canonicaliseQuantity(usedBytes + sumGrowthBytes(due, storageClass));
    const patch = JSON.stringify({ spec: { hard: { [name]: limit } } });
    return {
      quota: metadata.name,
      storageClass,
      remainingBytes: parseQuantity(hard) - usedBytes,
      raiseCommand: `kubectl patch resourcequota ${metadata.name} -n ${metadata.namespace} -p '${patch}'`,
    };
  });
}

/** Reserves quota for all of the plans or for none, because a partly applied spec change is of no use. */
function reserveQuota(
  plans: readonly VolumeSizePlan[],
  bounds: readonly QuotaAllowance[],
): readonly VolumeSizePlan[] {
  const needs = bounds.map((bound) => ({ bound, bytes: sumGrowthBytes(plans, bound.storageClass) }));
  const short = needs.find(({ bound, bytes }) => bytes > Math.max(0, bound.remainingBytes));
  if (short === undefined) {
    needs.forEach(({ bound, bytes }) => (bound.remainingBytes -= bytes));
    return plans;
  }
  const { bound, bytes } = short;
  const left = formatQuantity(Math.max(0, bound.remainingBytes));
  const reason = `ResourceQuota ${bound.quota} to be raised (${left} available, ${canonicaliseQuantity(bytes)} needed)`;
  return plans.map((plan) => markBlocked(plan, reason, bound.raiseCommand));
}
