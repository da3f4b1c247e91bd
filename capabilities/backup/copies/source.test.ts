import { describe, expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { member, sample } from "../../../testkit/controller/fakes";
import type { ObservedInstance } from "../../cluster/instance";
import { scratchVolume, sizeInGib } from "../jobs/scratch";
import { chooseSource } from "./source";

const cluster = sample();
const one = (
  name: string,
  status: Partial<MemberStatus> | null = {},
  more: Partial<ObservedInstance> = {},
): ObservedInstance => ({
  ...{ name, kind: "voter", group: "", wanted: true, pod: { uid: `uid-${name}`, terminating: false } },
  ...(status && { member: member(name, status) }),
  ...more,
});
const primary = one("shop-0", { role: "primary" });
const learner = (name: string, status: Partial<MemberStatus> = {}) =>
  one(name, { role: "learner", ...status }, { kind: "learner", group: "eu" });

describe("backup source selection chooses", () => {
  test.each<[string, ObservedInstance[], string | number | undefined, string]>([
    ["a replica", [primary, one("shop-1"), one("shop-2")], undefined, "shop-1 (replica)"],
    [
      "the closest",
      [primary, one("shop-1", { lagMs: 900 }), one("shop-2", { lagMs: 5 })],
      undefined,
      "shop-2 (replica)",
    ],
    [
      "a read replica where no other is well",
      [primary, one("shop-1", null), learner("shop-eu-0")],
      undefined,
      "shop-eu-0 (replica)",
    ],
    ["the only instance", [primary], undefined, "shop-0 (primary)"],
    [
      "the primary next to a witness",
      [primary, one("shop-witness", {}, { kind: "witness" })],
      "replica",
      "shop-0 (primary)",
    ],
    ["who is named", [primary, one("shop-1"), one("shop-2")], 2, "shop-2 (replica)"],
    ["the primary by its ordinal", [primary, one("shop-1")], "0", "shop-0 (primary)"],
  ])("%s", (_, instances, from, expected) => {
    const found = chooseSource(cluster, instances, from);
    expect("name" in found && `${found.name} (${found.serves})`).toBe(expected);
  });
});

describe("backup source selection waits when", () => {
  test.each<[string, ObservedInstance[], string | number | undefined, RegExp]>([
    [
      "not the primary while there are others",
      [primary, one("shop-1", { lagMs: 60_000 })],
      undefined,
      /^a replica that follows \(shop-1 lags\); from: primary/,
    ],
    ["diverged", [primary, one("shop-1", { errant: "a:1" })], undefined, /shop-1 has diverged/],
    ["delayed", [primary, learner("shop-late-0", { delayMs: 3_600_000 })], undefined, /is behind on purpose/],
    ["silent", [primary, one("shop-1", null)], undefined, /shop-1 does not answer/],
    [
      "going down",
      [primary, one("shop-1", {}, { pod: { uid: "x", terminating: true } })],
      undefined,
      /is going down/,
    ],
    [
      "a member is being copied",
      [primary, one("shop-1"), one("shop-2", { mysqld: "cloning" })],
      undefined,
      /^shop-2 to have its copy/,
    ],
    ["nobody of that name", [primary, one("shop-1")], 7, /^shop-7, which does not exist/],
    ["no primary", [one("shop-1")], "primary", /^a primary that is open/],
  ])("%s", (_, instances, from, expected) => {
    const found = chooseSource(cluster, instances, from);
    expect("waitsFor" in found && found.waitsFor).toMatch(expected);
  });
});

describe("the scratch volume", () => {
  const GIB = 2 ** 30;
  const full = (used: number, total: number, ownBytes?: number) =>
    one("shop-1", {
      disk: { freeBytes: (total - used) * GIB, totalBytes: total * GIB, ...(ownBytes && { ownBytes }) },
    });
  const large = sample({ storage: { size: "100Gi" } });
  test.each<[string, ObservedInstance | undefined, number]>([
    ["1.2 times what is in use", full(40, 100), 48],
    ["no less than mysqld needs", full(0.1, 100), 2],
    ["a folder of a larger disk: what was asked for", full(900, 1_000), 120],
    ["the same, where the agent knows its own part", full(900, 1_000, 10 * GIB), 12],
    ["a volume that somebody has enlarged", full(300, 500, 300 * GIB), 360],
    ["nobody knows", undefined, 120],
  ])("%s", (_, source, expected) => expect(sizeInGib(large, source)).toBe(expected));

  test("uses the data volumes' StorageClass unless another is specified", () => {
    const classOf = (spec: Parameters<typeof sample>[0]) =>
      scratchVolume(sample(spec), undefined).ephemeral?.volumeClaimTemplate?.spec.storageClassName;
    expect(classOf({})).toBeUndefined();
    expect(classOf({ storage: { storageClass: "fast" } })).toBe("fast");
    expect(
      classOf({ storage: { storageClass: "fast" }, backup: { scratch: { storageClass: "slow" } } }),
    ).toBe("slow");
  });
});
