/** Tests the checks before a volume expansion, and the order of expansions. */
import { expect, test } from "vitest";
import type { ResourceQuota } from "../../core/cluster/volumes/resourceQuota";
import type { StorageClass } from "../../core/cluster/volumes/volumeProvisioning";
import { applyVolumeExpansionLimits } from "./expansionLimits";
import type { VolumeSizePlan } from "./desiredSize";

const GI = 2 ** 30;

const due = (instance: string, more: Partial<VolumeSizePlan> = {}, free = 1): VolumeSizePlan => ({
  volume: {
    name: `data-${instance}-0`,
    instance,
    group: "",
    storageClass: "fast",
    requestedBytes: 10 * GI,
    capacityBytes: 10 * GI,
    disk: { totalBytes: 10 * GI, freeBytes: free * GI },
  },
  desiredBytes: 20 * GI,
  isUrgent: false,
  isDue: true,
  ...more,
});

const quota = (hard: Record<string, string>, used: Record<string, string>): ResourceQuota => ({
  apiVersion: "v1",
  kind: "ResourceQuota",
  metadata: { name: "storage", namespace: "retail" },
  status: { hard, used },
});
const fast = (allowVolumeExpansion: boolean): StorageClass => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "fast" },
  allowVolumeExpansion,
});

const summarise = (plans: readonly VolumeSizePlan[]): string[] =>
  plans.map(({ volume, isDue, waitsFor }) => `${volume.instance} ${isDue ? "grows" : waitsFor}`);
const ALL = ["shop-0", "shop-1", "shop-2"];

test("expands all volumes when no StorageClasses or quotas are known", () => {
  const plans = ALL.map((name) => due(name));
  expect(summarise(applyVolumeExpansionLimits(plans, { classes: [], quotas: [] }))).toEqual(
    ALL.map((name) => `${name} grows`),
  );
});

test("blocks a volume whose StorageClass does not allow expansion", () => {
  const [first] = applyVolumeExpansionLimits([due("shop-0")], { classes: [fast(false)], quotas: [] });
  expect(summarise(first ? [first] : [])).toEqual([
    "shop-0 StorageClass fast to allow expansion (allowVolumeExpansion)",
  ]);
  expect(first?.isStuck).toBe(true);
});

test("expands no volume when the quota covers only two of three", () => {
  const quotas = [quota({ "requests.storage": "50Gi" }, { "requests.storage": "30Gi" })];
  const plans = ALL.map((name) => due(name));
  const reason = "ResourceQuota storage to be raised (20Gi available, 30Gi needed)";
  expect(summarise(applyVolumeExpansionLimits(plans, { classes: [fast(true)], quotas }))).toEqual(
    ALL.map((one) => `${one} ${reason}`),
  );
});

test("reserves quota for full volumes individually, the fullest first", () => {
  const quotas = [
    quota(
      {
        "fast.storageclass.storage.k8s.io/requests.storage": "45Gi",
        "slow.storageclass.storage.k8s.io/requests.storage": "0",
      },
      { "fast.storageclass.storage.k8s.io/requests.storage": "30Gi" },
    ),
  ];
  const full = { isUrgent: true };
  const plans = [due("shop-0"), due("shop-1", full, 0.5), due("shop-2", full, 0)];
  expect(summarise(applyVolumeExpansionLimits(plans, { classes: [fast(true)], quotas }))).toEqual([
    "shop-2 grows",
    "shop-1 ResourceQuota storage to be raised (5Gi available, 10Gi needed)",
    "shop-0 ResourceQuota storage to be raised (5Gi available, 10Gi needed)",
  ]);
});

test("prints one command that raises the quota far enough for all volumes, even if it is already exceeded", () => {
  const plans = [due("shop-0"), due("shop-1", { isUrgent: true }), due("shop-2", { isUrgent: true })];
  const listCommands = (hard: string) =>
    applyVolumeExpansionLimits(plans, {
      classes: [],
      quotas: [quota({ "requests.storage": hard }, { "requests.storage": "30Gi" })],
    }).flatMap(({ unblockCommand }) => unblockCommand ?? []);
  expect([...new Set(listCommands("25Gi"))]).toEqual([
    `kubectl patch resourcequota storage -n retail -p '{"spec":{"hard":{"requests.storage":"60Gi"}}}'`,
  ]);
  expect(listCommands("60Gi")).toEqual([]);
});
