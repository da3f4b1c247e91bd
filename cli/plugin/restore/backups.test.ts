import { expect, test } from "vitest";
import {
  buildDailyBackup as backup,
  buildServingCluster,
  onDay,
} from "../../../test/kit/controller/retentionFixtures";
import { selectBaseBackup } from "./backups";

const BEFORE = backup("before", 1);
const [ORIGINAL, RESTORED] = ["a", "b"].map((digit) => `${digit.repeat(8)}-71ca-11e1-9e33-c80aa9429562`);

test.each([
  ["an in-place restore", buildServingCluster("new"), backup("after", 3, { folder: "new" })],
  ["a fork", buildServingCluster("real", { backup: { timelineStarts: [onDay(2)] } }), backup("after", 3)],
])("after %s, only an earlier target reaches the former history", (_, cluster, after) => {
  expect(() => selectBaseBackup({ latest: true }, cluster, [BEFORE])).toThrow(
    /the current data of cluster shop has no backup .* --backup=NAME --accept-differences=missingCommits/,
  );
  expect(selectBaseBackup({ latest: true }, cluster, [BEFORE, after])).toBe(after);
  expect(selectBaseBackup({ time: onDay(1, "12:00:00") }, cluster, [BEFORE, after])).toBe(BEFORE);
  expect(() => selectBaseBackup(undefined, cluster, [BEFORE])).toThrow(/has no backup, .* --backup=NAME$/);
  expect(selectBaseBackup(undefined, cluster, [BEFORE, after])).toBe(after);
});

test("after a revert, a GTID is restored from the history that committed it", () => {
  const before = backup("before", 1, { status: { gtid: `${ORIGINAL}:1-10` } });
  const rejected = backup("rejected", 2, {
    folder: "restored",
    status: { gtid: `${ORIGINAL}:1-49,${RESTORED}:1` },
  });
  const executed = `${ORIGINAL}:1-60`;
  const after = backup("after", 3, { folder: "reverted", status: { gtid: executed } });
  const target = { beforeGtid: `${ORIGINAL}:50` };
  expect(selectBaseBackup(target, buildServingCluster("reverted"), [before, rejected, after])).toBe(before);
  const withoutBackup = buildServingCluster("reverted", { members: [{ name: "shop-0", executed }] });
  expect(selectBaseBackup(target, withoutBackup, [before, rejected])).toBe(before);
});

test.each([
  ["wrote to it", `${ORIGINAL}:1-5,${RESTORED}:1-3`],
  ["wrote nothing", `${ORIGINAL}:1-5`],
])("after a revert, never chooses or suggests the rejected data, if clients %s", (_, gtid) => {
  const backups = [
    backup("old", 1, { status: { gtid: `${ORIGINAL}:1-5` } }),
    backup("before", 2, { status: { gtid: `${ORIGINAL}:1-50` } }),
    backup("rejected", 3, { folder: "restored", status: { gtid } }),
  ];
  const members = [{ name: "shop-0", executed: `${ORIGINAL}:1-60` }];
  for (const target of [undefined, { latest: true }])
    expect(() => selectBaseBackup(target, buildServingCluster("reverted", { members }), backups)).toThrow(
      /has no backup.* use --backup=before/,
    );
});

test("chooses the backup with the newest data, not the one that finished last", () => {
  const slow = backup("slow", 1, { status: { endTime: onDay(9) } });
  const quick = backup("quick", 2);
  expect(selectBaseBackup(undefined, buildServingCluster("real"), [slow, quick])).toBe(quick);
});

test("ignores the backups of a cluster with the same name in another namespace", () => {
  const other = backup("other", 2, { spec: { clusterNamespace: "west" } });
  expect(selectBaseBackup(undefined, buildServingCluster("real"), [BEFORE, other])).toBe(BEFORE);
});
