/** Tests how the spec, disk usage, manual changes and driver errors determine a volume's size. */
import { expect, test } from "vitest";
import type { ObservedVolume } from "./volume";
import { parseVolumeSizePolicy, planVolumeSize, type VolumeSizePlan } from "./desiredSize";

const GI = 2 ** 30;

/** Sizes are in GiB. As on real volumes, the file system defaults to slightly less than the capacity. */
interface Case {
  readonly has: number;
  readonly asked?: number;
  readonly used?: number;
  readonly disk?: number;
  readonly refused?: string;
  readonly failed?: string;
  readonly waitsForNode?: true;
  readonly grownFrom?: number;
  readonly data?: number;
}

function volume({ has, asked = has, used, disk = 0.99 * has, grownFrom, ...more }: Case): ObservedVolume {
  const { data: _, ...trouble } = more;
  return {
    name: "data-shop-0-0",
    instance: "shop-0",
    group: "",
    hasBytes: has * GI,
    askedBytes: asked * GI,
    ...trouble,
    ...(grownFrom !== undefined && { grownFromBytes: grownFrom * GI }),
    ...(used !== undefined && { disk: { totalBytes: disk * GI, freeBytes: (disk - used) * GI } }),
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

function summarise({ volume: _, wantedBytes, ...plan }: VolumeSizePlan): string {
  const flags = Object.entries(plan).flatMap(([name, value]) =>
    value === true ? [name] : typeof value === "string" ? [value] : [],
  );
  return [`${wantedBytes / GI}`, ...flags].join(", ");
}

test.each<[string, string, Storage["autoGrow"], Case, string]>([
  ["keeps a volume that matches the spec", "10Gi", undefined, { has: 10 }, "10"],
  ["expands to a larger size in the spec", "20Gi", undefined, { has: 10 }, "20, isDue"],
  ["never shrinks a manually expanded volume", "10Gi", undefined, { has: 50 }, "50"],
  ["accepts a capacity that the provider rounded up", "10Gi", undefined, { has: 16, asked: 10 }, "16"],
  [
    "waits for a requested expansion",
    "20Gi",
    undefined,
    { has: 10, asked: 20 },
    "20, the storage driver to expand the volume",
  ],
  [
    "waits for the file system resize",
    "20Gi",
    undefined,
    { has: 10, asked: 20, waitsForNode: true },
    "20, the node to expand the file system",
  ],
  [
    "requests no second expansion while one is in progress",
    "30Gi",
    undefined,
    { has: 10, asked: 20 },
    "30, the storage driver to expand the volume",
  ],
  [
    "reports a failed expansion attempt",
    "20Gi",
    undefined,
    { has: 10, asked: 20, failed: "busy" },
    "20, the storage driver to retry the expansion: busy, isStuck",
  ],
  [
    "reports a permanently rejected size",
    "20Gi",
    undefined,
    { has: 10, asked: 20, refused: "too large" },
    "20, isStuck, a size that the storage driver accepts. It rejected 20Gi: too large",
  ],
  [
    "stops waiting when a rejected size is reverted",
    "10Gi",
    undefined,
    { has: 10, asked: 20, refused: "too large" },
    "10",
  ],
  [
    "requests a smaller size after a rejection",
    "15Gi",
    undefined,
    { has: 10, asked: 20, refused: "too large" },
    "15, isDue",
  ],
  ["autoGrow does nothing below the threshold", "10Gi", auto, { has: 10, used: 7.8 }, "10"],
  ["autoGrow expands at the threshold", "10Gi", auto, { has: 10, used: 8 }, "12, isUrgent, isDue"],
  [
    "autoGrow brings a full volume below the threshold in one step",
    "10Gi",
    auto,
    { has: 10, used: 9.9 },
    "13, isUrgent, isDue",
  ],
  [
    "autoGrow expands by a fixed amount",
    "10Gi",
    { ...auto, by: "50Gi" },
    { has: 10, used: 9 },
    "60, isUrgent, isDue",
  ],
  [
    "autoGrow never exceeds max",
    "10Gi",
    { ...auto, max: "11Gi" },
    { has: 10, used: 9 },
    "11, isUrgent, isDue",
  ],
  ["autoGrow reports a volume at max", "10Gi", { ...auto, max: "10Gi" }, { has: 10, used: 9 }, "10, isAtMax"],
  [
    "autoGrow reports a volume that was manually expanded beyond max",
    "10Gi",
    { ...auto, max: "12Gi" },
    { has: 15, used: 14 },
    "15, isAtMax",
  ],
  ["autoGrow does nothing when usage is unknown", "10Gi", auto, { has: 10 }, "10"],
  ["autoGrow does nothing when disabled", "10Gi", { ...auto, enabled: false }, { has: 10, used: 9.9 }, "10"],
  [
    "autoGrow waits for an expansion in progress",
    "10Gi",
    auto,
    { has: 10, asked: 12, used: 9.9 },
    "12, the storage driver to expand the volume",
  ],
  [
    "autoGrow ignores a measurement from before the last expansion",
    "10Gi",
    auto,
    { has: 12, used: 9.9, disk: 9.9, grownFrom: 9.9 },
    "12",
  ],
  [
    "autoGrow expands a volume that has filled up again",
    "10Gi",
    auto,
    { has: 12, used: 11, grownFrom: 9.9 },
    "15, isUrgent, isDue",
  ],
  ["autoGrow ignores a directory on a shared disk", "10Gi", auto, { has: 10, disk: 250, used: 240 }, "10"],
  [
    "autoGrow expands a volume to fit an incoming clone",
    "10Gi",
    auto,
    { has: 10, used: 0.1, data: 40 },
    "51, isUrgent, isDue",
  ],
  [
    "uses the larger of the spec's size and the autoGrow size",
    "15Gi",
    auto,
    { has: 10, used: 9.9 },
    "15, isUrgent, isDue",
  ],
])("%s", (...[, size, autoGrow, given, expected]) => {
  const data = (given.data ?? 0) * GI;
  expect(summarise(planVolumeSize(volume(given), rule(size, autoGrow), data))).toBe(expected);
});
