/** Tests how the spec, disk usage, manual changes and driver errors determine a volume's size. */
import { expect, test } from "vitest";
import type { Volume } from "./volume";
import { ruleOf, wishOf, type Wish } from "./wish";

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

function volume({ has, asked = has, used, disk = 0.99 * has, grownFrom, ...more }: Case): Volume {
  const { data: _, ...trouble } = more;
  return {
    ...{ name: "data-shop-0-0", instance: "shop-0", group: "", hasBytes: has * GI, askedBytes: asked * GI },
    ...trouble,
    ...(grownFrom !== undefined && { grownFromBytes: grownFrom * GI }),
    ...(used !== undefined && { disk: { totalBytes: disk * GI, freeBytes: (disk - used) * GI } }),
  };
}

const auto = { at: "80%", by: "20%", max: "100Gi" } as const;
type Storage = Parameters<typeof ruleOf>[0];
const rule = (size: string, autoGrow?: Storage["autoGrow"]) =>
  ruleOf({ size, accessModes: ["ReadWriteOnce"], scaleIn: "retain", ...(autoGrow && { autoGrow }) });

function told({ volume: _, wantedBytes, ...wish }: Wish): string {
  const flags = Object.entries(wish).flatMap(([name, value]) =>
    value === true ? [name] : typeof value === "string" ? [value] : [],
  );
  return [`${wantedBytes / GI}`, ...flags].join(", ");
}

test.each<[string, string, Storage["autoGrow"], Case, string]>([
  ["as it should be", "10Gi", undefined, { has: 10 }, "10"],
  ["a larger spec", "20Gi", undefined, { has: 10 }, "20, isDue"],
  ["enlarged by hand: never smaller", "10Gi", undefined, { has: 50 }, "50"],
  ["larger than asked for, as some storage rounds", "10Gi", undefined, { has: 16, asked: 10 }, "16"],
  ["under way", "20Gi", undefined, { has: 10, asked: 20 }, "20, its storage to enlarge it"],
  [
    "on the node",
    "20Gi",
    undefined,
    { has: 10, asked: 20, waitsForNode: true },
    "20, its node to enlarge the file system",
  ],
  ["one at a time", "30Gi", undefined, { has: 10, asked: 20 }, "30, its storage to enlarge it"],
  [
    "a try that failed",
    "20Gi",
    undefined,
    { has: 10, asked: 20, failed: "busy" },
    "20, its storage, which tries again: busy, isStuck",
  ],
  [
    "refused for good",
    "20Gi",
    undefined,
    { has: 10, asked: 20, refused: "too large" },
    "20, isStuck, its storage, which refuses 20Gi: too large",
  ],
  ["refused, and taken back", "10Gi", undefined, { has: 10, asked: 20, refused: "too large" }, "10"],
  [
    "refused, and less is asked for",
    "15Gi",
    undefined,
    { has: 10, asked: 20, refused: "too large" },
    "15, isDue",
  ],
  ["room", "10Gi", auto, { has: 10, used: 7.8 }, "10"],
  ["filling", "10Gi", auto, { has: 10, used: 8 }, "12, isUrgent, isDue"],
  ["full: one step is enough", "10Gi", auto, { has: 10, used: 9.9 }, "13, isUrgent, isDue"],
  ["by an amount", "10Gi", { ...auto, by: "50Gi" }, { has: 10, used: 9 }, "60, isUrgent, isDue"],
  ["never above max", "10Gi", { ...auto, max: "11Gi" }, { has: 10, used: 9 }, "11, isUrgent, isDue"],
  ["at max", "10Gi", { ...auto, max: "10Gi" }, { has: 10, used: 9 }, "10, isAtMax"],
  ["above max by hand", "10Gi", { ...auto, max: "12Gi" }, { has: 15, used: 14 }, "15, isAtMax"],
  ["no figure is no reason", "10Gi", auto, { has: 10 }, "10"],
  ["turned off", "10Gi", { ...auto, enabled: false }, { has: 10, used: 9.9 }, "10"],
  ["none while one runs", "10Gi", auto, { has: 10, asked: 12, used: 9.9 }, "12, its storage to enlarge it"],
  [
    "a figure from before the last growth",
    "10Gi",
    auto,
    { has: 12, used: 9.9, disk: 9.9, grownFrom: 9.9 },
    "12",
  ],
  ["filled again after it", "10Gi", auto, { has: 12, used: 11, grownFrom: 9.9 }, "15, isUrgent, isDue"],
  ["a folder of the node's disk", "10Gi", auto, { has: 10, disk: 250, used: 240 }, "10"],
  [
    "a new copy of more data than it can hold",
    "10Gi",
    auto,
    { has: 10, used: 0.1, data: 40 },
    "51, isUrgent, isDue",
  ],
  [
    "a larger spec, and full: the larger of both",
    "15Gi",
    auto,
    { has: 10, used: 9.9 },
    "15, isUrgent, isDue",
  ],
])("%s", (...[, size, autoGrow, given, expected]) => {
  const data = (given.data ?? 0) * GI;
  expect(told(wishOf(volume(given), rule(size, autoGrow), data))).toBe(expected);
});
