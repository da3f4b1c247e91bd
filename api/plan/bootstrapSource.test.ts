import { expect, test } from "vitest";
import { describeRestoreSource, type BackupResourceView, type BootstrapRestoreSpec } from "./bootstrapSource";

const backup = (
  name: string,
  endTime: string,
  { cluster = "shop", id = "5e0c" } = {},
): BackupResourceView => ({
  metadata: { name, namespace: "retail" },
  spec: { cluster },
  status: { phase: "Succeeded", endTime, path: `${id}/base/${name}` },
});
const COPY = backup("copy", "2026-01-01T02:35:00Z");
const NEXT = backup("next", "2026-01-02T02:35:00Z");
/** A backup of an earlier cluster with the same name as the new one. */
const OWN = backup("own", "2026-06-01T02:35:00Z", { cluster: "again", id: "77aa" });
const LATER = backup("later", "2026-12-01T02:35:00Z");
const formatNameAndTime = ({ metadata, status }: BackupResourceView): string =>
  `${metadata.name} from ${status?.endTime ?? ""}`;

const CASES: readonly (readonly [
  name: string,
  restore: BootstrapRestoreSpec,
  backups: readonly BackupResourceView[],
  what: string,
  newer?: string,
])[] = [
  ["describes the only backup", { backup: "copy" }, [COPY], `backup ${formatNameAndTime(COPY)}`],
  [
    "reports the newest backup when an older one is restored",
    { backup: "copy" },
    [COPY, NEXT, LATER],
    `backup ${formatNameAndTime(COPY)}`,
    formatNameAndTime(LATER),
  ],
  [
    "reports a newer backup of an earlier cluster with the same name",
    { backup: "copy" },
    [COPY, OWN],
    `backup ${formatNameAndTime(COPY)}`,
    formatNameAndTime(OWN),
  ],
  ["names a backup that does not exist", { backup: "none" }, [], "backup none"],
  [
    "ignores newer backups of the source in a point-in-time recovery",
    { backup: "copy", to: { time: "2026-01-01T12:00:00Z" } },
    [COPY, NEXT],
    `backup ${formatNameAndTime(COPY)} plus transactions up to 2026-01-01T12:00:00Z`,
  ],
  [
    "reports a newer backup of a same-named cluster in a point-in-time recovery",
    { backup: "copy", to: { latest: true } },
    [COPY, NEXT, OWN],
    `backup ${formatNameAndTime(COPY)} plus all archived transactions`,
    formatNameAndTime(OWN),
  ],
  [
    "finds a backup by its path",
    { store: "main", path: "5e0c/base/copy" },
    [COPY, OWN],
    "a backup from 2026-01-01T02:35:00Z",
    formatNameAndTime(OWN),
  ],
  [
    "reads the time from a path that no MySQLBackup has",
    { store: "main", path: "5e0c/base/20251121T023000Z-4b0c1a5e" },
    [OWN],
    "a backup from 2025-11-21T02:30:00Z",
    formatNameAndTime(OWN),
  ],
  [
    "describes a path that names only a cluster",
    { store: "main", path: "5e0c" },
    [COPY],
    "the most suitable backup of cluster 5e0c",
  ],
];

test.each(CASES)("%s", (...[, restore, backups, summary, newerBackup]) => {
  expect(describeRestoreSource({ name: "again", restore, backups })).toEqual({
    summary,
    ...(newerBackup !== undefined && { newerBackup }),
  });
});

test.each([
  ["a failed backup", { ...OWN, status: { ...OWN.status, phase: "Failed" as const } }],
  ["a partial backup", { ...OWN, spec: { ...OWN.spec, databases: ["a"] } }],
  [
    "a backup that is being deleted",
    { ...OWN, metadata: { ...OWN.metadata, deletionTimestamp: "2026-12-01T00:00:00Z" } },
  ],
])("does not suggest %s as a newer alternative", (_, other) => {
  expect(
    describeRestoreSource({ name: "again", restore: { backup: "copy" }, backups: [COPY, other] }).newerBackup,
  ).toBeUndefined();
});

test("dates a backup by its data, not by its completion", () => {
  const slow = { ...LATER, status: { ...LATER.status, dataTime: "2025-12-31T02:00:00Z" } };
  const describeSource = (name: string) =>
    describeRestoreSource({ name: "again", restore: { backup: name }, backups: [COPY, slow] });
  expect(describeSource("later")).toEqual({
    summary: "backup later from 2025-12-31T02:00:00Z",
    newerBackup: formatNameAndTime(COPY),
  });
  expect(describeSource("copy").newerBackup).toBeUndefined();
});
