import { expect, test } from "vitest";
import { firstData, type KnownBackup, type RestoreSource } from "./firstData";

const backup = (name: string, endTime: string, { cluster = "shop", id = "5e0c" } = {}): KnownBackup => ({
  metadata: { name, namespace: "retail" },
  spec: { cluster },
  status: { phase: "Succeeded", endTime, path: `${id}/base/${name}` },
});
const COPY = backup("copy", "2026-01-01T02:35:00Z");
const NEXT = backup("next", "2026-01-02T02:35:00Z");
/** A backup of an earlier cluster with the same name as the new one. */
const OWN = backup("own", "2026-06-01T02:35:00Z", { cluster: "again", id: "77aa" });
const LATER = backup("later", "2026-12-01T02:35:00Z");
const of = ({ metadata, status }: KnownBackup): string => `${metadata.name} of ${status?.endTime ?? ""}`;

const CASES: readonly (readonly [
  name: string,
  restore: RestoreSource,
  backups: readonly KnownBackup[],
  what: string,
  newer?: string,
])[] = [
  ["the only one", { backup: "copy" }, [COPY], `backup ${of(COPY)}`],
  ["an old one", { backup: "copy" }, [COPY, NEXT, LATER], `backup ${of(COPY)}`, of(LATER)],
  [
    "of a cluster that was made anew since: all that are newer",
    { backup: "copy" },
    [COPY, OWN],
    `backup ${of(COPY)}`,
    of(OWN),
  ],
  ["one that is not there", { backup: "none" }, [], "backup none"],
  [
    "a moment of the other cluster: that one is meant",
    { backup: "copy", to: { time: "2026-01-01T12:00:00Z" } },
    [COPY, NEXT],
    `backup ${of(COPY)} and what was committed until 2026-01-01T12:00:00Z`,
  ],
  [
    "a moment of the other cluster, and this one had data of its own",
    { backup: "copy", to: { latest: true } },
    [COPY, NEXT, OWN],
    `backup ${of(COPY)} and all that was archived since`,
    of(OWN),
  ],
  [
    "by its path",
    { store: "main", path: "5e0c/base/copy" },
    [COPY, OWN],
    "a backup of 2026-01-01T02:35:00Z",
    of(OWN),
  ],
  [
    "by a path that no object has",
    { store: "main", path: "5e0c/base/20251121T023000Z-4b0c1a5e" },
    [OWN],
    "a backup of 2025-11-21T02:30:00Z",
    of(OWN),
  ],
  ["the best of a cluster", { store: "main", path: "5e0c" }, [COPY], "the best backup of cluster 5e0c"],
];

test.each(CASES)("%s", (...[, restore, backups, what, newer]) => {
  expect(firstData({ name: "again", restore, backups })).toEqual({
    what,
    ...(newer !== undefined && { newer }),
  });
});

test.each([
  ["a failed one", { ...OWN, status: { ...OWN.status, phase: "Failed" as const } }],
  ["one of some databases", { ...OWN, spec: { ...OWN.spec, databases: ["a"] } }],
  [
    "one that is being deleted",
    { ...OWN, metadata: { ...OWN.metadata, deletionTimestamp: "2026-12-01T00:00:00Z" } },
  ],
])("does not suggest %s as a newer alternative", (_, other) => {
  expect(
    firstData({ name: "again", restore: { backup: "copy" }, backups: [COPY, other] }).newer,
  ).toBeUndefined();
});
