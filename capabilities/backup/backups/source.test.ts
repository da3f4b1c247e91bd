import { describe, expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { buildSampleMemberStatus, buildSampleCluster } from "../../../test/kit/controller/fakes";
import type { ObservedInstance } from "../../core/cluster/instance";
import { buildScratchVolume, computeScratchSizeGib, excludeLogsFromDiskUsage } from "../jobs/scratch";
import { chooseBackupSource } from "./source";

const cluster = buildSampleCluster();
const observedInstance = (
  name: string,
  status: Partial<MemberStatus> | null = {},
  more: Partial<ObservedInstance> = {},
): ObservedInstance => ({
  name,
  kind: "voter",
  group: "",
  isInSpec: true,
  pod: { uid: `uid-${name}`, terminating: false },
  ...(status && { member: buildSampleMemberStatus(name, status) }),
  ...more,
});
const primary = observedInstance("shop-0", { role: "primary" });
const CORRUPT = { corruption: { since: "2026-11-21T11:00:00Z", tables: ["shop.orders"] } };
const corruptPrimary = observedInstance("shop-0", { role: "primary", ...CORRUPT });
const learner = (name: string, status: Partial<MemberStatus> = {}) =>
  observedInstance(name, { role: "learner", ...status }, { kind: "learner", group: "eu" });

describe("backup source selection chooses", () => {
  test.each<[string, ObservedInstance[], string | number | undefined, string]>([
    [
      "a replica by default",
      [primary, observedInstance("shop-1"), observedInstance("shop-2")],
      undefined,
      "shop-1 (replica)",
    ],
    [
      "the replica with the least lag",
      [primary, observedInstance("shop-1", { lagMs: 900 }), observedInstance("shop-2", { lagMs: 5 })],
      undefined,
      "shop-2 (replica)",
    ],
    [
      "a read replica when no voting replica is healthy",
      [primary, observedInstance("shop-1", null), learner("shop-eu-0")],
      undefined,
      "shop-eu-0 (replica)",
    ],
    ["a corrupt primary that is the only instance", [corruptPrimary], undefined, "shop-0 (primary)"],
    [
      "an intact replica instead of a corrupt primary",
      [corruptPrimary, observedInstance("shop-1", CORRUPT), observedInstance("shop-2")],
      "primary",
      "shop-2 (replica)",
    ],
    ["the only instance", [primary], undefined, "shop-0 (primary)"],
    [
      "the primary when the only other member is a witness",
      [primary, observedInstance("shop-witness", {}, { kind: "witness" })],
      "replica",
      "shop-0 (primary)",
    ],
    [
      "a replica by its ordinal",
      [primary, observedInstance("shop-1"), observedInstance("shop-2")],
      2,
      "shop-2 (replica)",
    ],
    ["the primary by its ordinal", [primary, observedInstance("shop-1")], "0", "shop-0 (primary)"],
  ])("%s", (_, instances, from, expected) => {
    const found = chooseBackupSource(cluster, instances, from);
    expect("name" in found && `${found.name} (${found.role})`).toBe(expected);
  });
});

describe("backup source selection waits when", () => {
  test.each<[string, ObservedInstance[], string | number | undefined, RegExp]>([
    [
      "the only replica is lagging",
      [primary, observedInstance("shop-1", { lagMs: 60_000 })],
      undefined,
      /^a healthy replica \(shop-1 is lagging\)\. To back up the primary instead, use spec\.from: primary/,
    ],
    [
      "the only replica has diverged",
      [primary, observedInstance("shop-1", { errant: "a:1" })],
      undefined,
      /shop-1 has errant transactions/,
    ],
    ["the requested primary is corrupt", [corruptPrimary, observedInstance("shop-1")], 0, /has corrupt data/],
    [
      "the only replica is delayed",
      [primary, learner("shop-late-0", { delayMs: 3_600_000 })],
      undefined,
      /is a delayed replica/,
    ],
    [
      "the only replica is unresponsive",
      [primary, observedInstance("shop-1", null)],
      undefined,
      /shop-1 is not responding/,
    ],
    [
      "the only replica is terminating",
      [primary, observedInstance("shop-1", {}, { pod: { uid: "x", terminating: true } })],
      undefined,
      /is terminating/,
    ],
    [
      "a member is cloning",
      [primary, observedInstance("shop-1"), observedInstance("shop-2", { mysqld: "cloning" })],
      undefined,
      /^shop-2 to finish cloning/,
    ],
    [
      "the requested member does not exist",
      [primary, observedInstance("shop-1")],
      7,
      /^shop-7, which does not exist/,
    ],
    [
      "the primary is requested but there is none",
      [observedInstance("shop-1")],
      "primary",
      /^a writable primary/,
    ],
  ])("%s", (_, instances, from, expected) => {
    const found = chooseBackupSource(cluster, instances, from);
    expect("waitsFor" in found && found.waitsFor).toMatch(expected);
  });
});

describe("the scratch volume", () => {
  const GIB = 2 ** 30;
  const full = (used: number, total: number, ownBytes?: number) =>
    observedInstance("shop-1", {
      disk: { freeBytes: (total - used) * GIB, totalBytes: total * GIB, ...(ownBytes && { ownBytes }) },
    });
  const large = buildSampleCluster({ storage: { size: "100Gi" } });
  test.each<[string, ObservedInstance | undefined, number]>([
    ["is 1.2 times the used space", full(40, 100), 48],
    ["is based on the requested size when the source shares a larger disk", full(900, 1_000), 120],
    ["is based on the measured data size when the agent reports it", full(900, 1_000, 10 * GIB), 12],
    ["fits the data of a manually expanded volume", full(300, 500, 300 * GIB), 360],
    ["is based on the requested size when disk usage is unknown", undefined, 120],
  ])("%s", (_, source, expected) => expect(computeScratchSizeGib(large, source)).toBe(expected));

  test.each([
    ["100Gi", 10],
    ["4Gi", 4],
    ["1Gi", 2],
  ])("for almost no data on a volume of %s has %i GiB, which the storage accepts", (size, expected) =>
    expect(computeScratchSizeGib(buildSampleCluster({ storage: { size } }), full(0.1, 1))).toBe(expected),
  );

  test.each([
    ["excludes the binary logs of a backup's source", 70 * GIB, 12],
    ["includes the binary logs if an older agent does not report their size", undefined, 96],
  ])("%s", (_, logBytes, expected) => {
    const disk = { freeBytes: 20 * GIB, totalBytes: 100 * GIB, ownBytes: 80 * GIB, logBytes };
    const source = excludeLogsFromDiskUsage(observedInstance("shop-1", { disk }));
    expect(computeScratchSizeGib(large, source)).toBe(expected);
  });

  test("uses the data volumes' StorageClass unless another is specified", () => {
    const classOf = (spec: Parameters<typeof buildSampleCluster>[0]) =>
      buildScratchVolume(buildSampleCluster(spec), undefined).ephemeral?.volumeClaimTemplate?.spec
        .storageClassName;
    expect(classOf({})).toBeUndefined();
    expect(classOf({ storage: { storageClass: "fast" } })).toBe("fast");
    expect(
      classOf({ storage: { storageClass: "fast" }, backup: { scratch: { storageClass: "slow" } } }),
    ).toBe("slow");
  });
});
