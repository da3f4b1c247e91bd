/** Tests how the spec, disk usage, manual changes and driver errors determine a volume's size. */
import { expect, test } from "vitest";
import type { ObservedVolume } from "./volume";
import { parseVolumeSizePolicy, planVolumeSize, type VolumeSizePlan } from "./desiredSize";

const GI = 2 ** 30;

/** Sizes are in GiB. As on real volumes, the file system defaults to slightly less than the capacity. */
interface Case {
  readonly capacityGib: number;
  readonly requestedGib?: number;
  readonly usedGib?: number;
  readonly fileSystemGib?: number;
  readonly expansionRejection?: string;
  readonly expansionError?: string;
  readonly waitsForNode?: true;
  readonly grownFromGib?: number;
  readonly dataGib?: number;
}

function volume(given: Case): ObservedVolume {
  const { capacityGib, requestedGib = capacityGib, usedGib, grownFromGib, dataGib: _, ...more } = given;
  const { fileSystemGib = 0.99 * capacityGib, ...trouble } = more;
  return {
    name: "data-shop-0-0",
    instance: "shop-0",
    group: "",
    capacityBytes: capacityGib * GI,
    requestedBytes: requestedGib * GI,
    ...trouble,
    ...(grownFromGib !== undefined && { grownFromBytes: grownFromGib * GI }),
    ...(usedGib !== undefined && {
      disk: { totalBytes: fileSystemGib * GI, freeBytes: (fileSystemGib - usedGib) * GI },
    }),
  };
}

const auto = { at: "80%", by: "20%", max: "100Gi" } as const;
type Storage = Parameters<typeof parseVolumeSizePolicy>[0];
const rule = (size: string, autoGrow?: Storage["autoGrow"]) =>
  parseVolumeSizePolicy({
    size,
    accessModes: ["ReadWriteOnce"],
    scaleIn: "retain",
    ...(autoGrow && { autoGrow }),
  });

function summarise({ volume: _, desiredBytes, ...plan }: VolumeSizePlan): string {
  const flags = Object.entries(plan).flatMap(([name, value]) =>
    value === true ? [name] : typeof value === "string" ? [value] : [],
  );
  return [`${desiredBytes / GI}`, ...flags].join(", ");
}

test.each<[string, string, Storage["autoGrow"], Case, string]>([
  ["keeps a volume that matches the spec", "10Gi", undefined, { capacityGib: 10 }, "10"],
  ["expands to a larger size in the spec", "20Gi", undefined, { capacityGib: 10 }, "20, isDue"],
  ["never shrinks a manually expanded volume", "10Gi", undefined, { capacityGib: 50 }, "50"],
  [
    "accepts a capacity that the provider rounded up",
    "10Gi",
    undefined,
    { capacityGib: 16, requestedGib: 10 },
    "16",
  ],
  [
    "waits for a requested expansion",
    "20Gi",
    undefined,
    { capacityGib: 10, requestedGib: 20 },
    "20, the storage driver to expand the volume",
  ],
  [
    "waits for the file system resize",
    "20Gi",
    undefined,
    { capacityGib: 10, requestedGib: 20, waitsForNode: true },
    "20, the node to expand the file system",
  ],
  [
    "requests no second expansion while one is in progress",
    "30Gi",
    undefined,
    { capacityGib: 10, requestedGib: 20 },
    "30, the storage driver to expand the volume",
  ],
  [
    "reports a failed expansion attempt",
    "20Gi",
    undefined,
    { capacityGib: 10, requestedGib: 20, expansionError: "busy" },
    "20, the storage driver to retry the expansion: busy, isStuck",
  ],
  [
    "reports a permanently rejected size",
    "20Gi",
    undefined,
    { capacityGib: 10, requestedGib: 20, expansionRejection: "too large" },
    "20, isStuck, a size that the storage driver accepts. It rejected 20Gi: too large",
  ],
  [
    "stops waiting when a rejected size is reverted",
    "10Gi",
    undefined,
    { capacityGib: 10, requestedGib: 20, expansionRejection: "too large" },
    "10",
  ],
  [
    "requests a smaller size after a rejection",
    "15Gi",
    undefined,
    { capacityGib: 10, requestedGib: 20, expansionRejection: "too large" },
    "15, isDue",
  ],
  ["autoGrow does nothing below the threshold", "10Gi", auto, { capacityGib: 10, usedGib: 7.8 }, "10"],
  ["autoGrow expands at the threshold", "10Gi", auto, { capacityGib: 10, usedGib: 8 }, "12, isUrgent, isDue"],
  [
    "autoGrow brings a full volume below the threshold in one step",
    "10Gi",
    auto,
    { capacityGib: 10, usedGib: 9.9 },
    "13, isUrgent, isDue",
  ],
  [
    "autoGrow expands by a fixed amount",
    "10Gi",
    { ...auto, by: "50Gi" },
    { capacityGib: 10, usedGib: 9 },
    "60, isUrgent, isDue",
  ],
  [
    "autoGrow never exceeds max",
    "10Gi",
    { ...auto, max: "11Gi" },
    { capacityGib: 10, usedGib: 9 },
    "11, isUrgent, isDue",
  ],
  [
    "autoGrow reports a volume at max",
    "10Gi",
    { ...auto, max: "10Gi" },
    { capacityGib: 10, usedGib: 9 },
    "10, isAtMax",
  ],
  [
    "autoGrow reports a volume that was manually expanded beyond max",
    "10Gi",
    { ...auto, max: "12Gi" },
    { capacityGib: 15, usedGib: 14 },
    "15, isAtMax",
  ],
  ["autoGrow does nothing when usage is unknown", "10Gi", auto, { capacityGib: 10 }, "10"],
  [
    "autoGrow does nothing when disabled",
    "10Gi",
    { ...auto, enabled: false },
    { capacityGib: 10, usedGib: 9.9 },
    "10",
  ],
  [
    "autoGrow waits for an expansion in progress",
    "10Gi",
    auto,
    { capacityGib: 10, requestedGib: 12, usedGib: 9.9 },
    "12, the storage driver to expand the volume",
  ],
  [
    "autoGrow ignores a measurement from before the last expansion",
    "10Gi",
    auto,
    { capacityGib: 12, usedGib: 9.9, fileSystemGib: 9.9, grownFromGib: 9.9 },
    "12",
  ],
  [
    "autoGrow expands a volume that has filled up again",
    "10Gi",
    auto,
    { capacityGib: 12, usedGib: 11, grownFromGib: 9.9 },
    "15, isUrgent, isDue",
  ],
  [
    "autoGrow ignores a directory on a shared disk",
    "10Gi",
    auto,
    { capacityGib: 10, fileSystemGib: 250, usedGib: 240 },
    "10",
  ],
  [
    "autoGrow expands a volume to fit an incoming clone",
    "10Gi",
    auto,
    { capacityGib: 10, usedGib: 0.1, dataGib: 40 },
    "51, isUrgent, isDue",
  ],
  [
    "uses the larger of the spec's size and the autoGrow size",
    "15Gi",
    auto,
    { capacityGib: 10, usedGib: 9.9 },
    "15, isUrgent, isDue",
  ],
])("%s", (...[, size, autoGrow, given, expected]) => {
  const data = (given.dataGib ?? 0) * GI;
  expect(summarise(planVolumeSize(volume(given), rule(size, autoGrow), data))).toBe(expected);
});
