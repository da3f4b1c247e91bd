/** Chooses restore targets and verifies the restored data. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { BackupJobResult, RestoreTarget } from "../../../api/wire/backups";
import { formatGtidSet, hasGtid, parseGtidSet } from "../../../api/mysql/gtid";
import {
  COPIED_DATA_MYSQLD_OPTIONS,
  JobMysqld,
  NON_DURABLE_MYSQLD_OPTIONS,
  type JobMysqldConfig,
} from "../../../workloads/job/mysqld";
import { pickRandomElement } from "../members/draw";
import type { RandomNumberSource } from "../../kit/random";
import { waitFor } from "../../kit/waits";
import type { BackupTestbed, SucceededBackup } from "./testbed";
import type { RestoreTargetKind } from "./plan";
import {
  checkLaterCommitsAbsent,
  checkRowsMatchGtids,
  checkEarlierCommitsPresent,
  type RestoredRows,
  type WrittenRow,
} from "./verdict";

/** A restore to perform, and the facts needed to verify it. */
export interface PlannedRestore {
  readonly backup: SucceededBackup;
  readonly target?: RestoreTarget;
  /** The row from which `target` is derived. */
  readonly targetRow?: WrittenRow;
  /** The latest restorable time that the archiver had reported when the restore was planned. */
  readonly restorableTo: string;
}

/** How long to wait for the archive to pass the end of the backup. */
const ARCHIVE_TIMEOUT_MS = 180_000;

/** Chooses a backup and a target. For PITR, waits until a commit after the backup has been archived. */
export async function planRestore(
  testbed: BackupTestbed,
  goal: RestoreTargetKind,
  random: RandomNumberSource,
): Promise<PlannedRestore> {
  // The first backup is always a full one. It is restored at the end, so that FULL_EVERY decides the mix.
  const backup =
    testbed.succeededBackups.slice(1).find(({ isVerified }) => !isVerified) ??
    testbed.succeededBackups.at(-1);
  if (backup === undefined) throw new Error("there is no backup to restore");
  if (goal === "backup") return { backup, restorableTo: "" };
  const ended = Date.parse(backup.result.endedAt);
  const targetRow = await waitFor(
    "a row that is archived after the backup",
    { deadlineMs: ARCHIVE_TIMEOUT_MS },
    () => {
      const until = Date.parse(testbed.archive.restorableTo);
      const candidates = testbed.writers.writtenRows.filter(
        ({ sentAt, ackedAt = Infinity }) => sentAt > ended && ackedAt + 1 < until,
      );
      return candidates.length > 0
        ? { value: pickRandomElement(candidates, random) }
        : `the archive is restorable up to ${testbed.archive.restorableTo}: ${testbed.archive.state?.problem ?? "no problem"}`;
    },
  );
  const { restorableTo } = testbed.archive;
  return { backup, targetRow, restorableTo, target: buildRestoreTarget(goal, targetRow) };
}

function buildRestoreTarget(
  goal: Exclude<RestoreTargetKind, "backup">,
  { gtid = "", ackedAt = 0 }: WrittenRow,
): RestoreTarget {
  switch (goal) {
    case "latest":
      return { latest: true };
    case "time":
      return { time: new Date(ackedAt + 1).toISOString() };
    case "gtid":
      return { gtid };
    case "beforeGtid":
      return { beforeGtid: gtid };
  }
}

/** Reads, checks and deletes the restored data. Returns the failed checks. */
export async function verifyRestoredData(
  testbed: BackupTestbed,
  restorePlan: PlannedRestore,
  result: Extract<BackupJobResult, { path: string }>,
): Promise<string[]> {
  const { writtenRows } = testbed.writers;
  const restored = await readRestoredRows(testbed.mysqld, testbed.restoreDirectory);
  rmSync(testbed.restoreDirectory, { recursive: true, force: true });
  const held = formatGtidSet(restored.gtids);
  const problems = [
    ...(result.gtids === held
      ? []
      : [`the Job reported GTIDs ${result.gtids}, but the restored data contains ${held}`]),
    ...checkRowsMatchGtids(writtenRows, restored),
    ...checkRestoreTarget(writtenRows, restorePlan, restored),
  ];
  restorePlan.backup.isVerified ||= problems.length === 0;
  return problems.map(
    (what) =>
      `${restorePlan.backup.path} restored to ${JSON.stringify(restorePlan.target ?? "the end of the backup")}: ${what}`,
  );
}

function checkRestoreTarget(
  written: readonly WrittenRow[],
  { backup, target, targetRow, restorableTo }: PlannedRestore,
  { gtids }: RestoredRows,
): string[] {
  if (target === undefined || targetRow === undefined) {
    const reported = formatGtidSet(parseGtidSet(backup.result.gtids ?? ""));
    return reported === formatGtidSet(gtids)
      ? []
      : [`the restored GTIDs differ from those that the backup reported (${reported})`];
  }
  const { gtid = "", sentAt, ackedAt = 0 } = targetRow;
  if (target.latest === true) return checkEarlierCommitsPresent(written, restorableTo, gtids);
  if (target.time !== undefined)
    return [
      ...checkEarlierCommitsPresent(written, ackedAt + 1, gtids),
      ...checkLaterCommitsAbsent(written, ackedAt + 1, gtids),
    ];
  const isPresent = hasGtid(gtids, gtid);
  return [
    ...(isPresent === (target.gtid !== undefined)
      ? []
      : [`${gtid} is ${isPresent ? "unexpectedly present" : "missing"}`]),
    ...checkEarlierCommitsPresent(written, sentAt, gtids),
    ...checkLaterCommitsAbsent(written, ackedAt + 1, gtids),
  ];
}

/** Reads the restored volume with a temporary mysqld. */
async function readRestoredRows(program: JobMysqldConfig, volume: string): Promise<RestoredRows> {
  const server = await JobMysqld.start(program, join(volume, "mysql"), {
    ...COPIED_DATA_MYSQLD_OPTIONS,
    ...NON_DURABLE_MYSQLD_OPTIONS,
  });
  try {
    const rows = await server.query("SELECT writer, seq FROM app.entries");
    const totals = await server.query("SELECT writer, n FROM app.totals");
    const [executed] = await server.query("SELECT @@GLOBAL.gtid_executed gtids");
    return {
      gtids: parseGtidSet(String(executed?.["gtids"])),
      rowKeys: new Set(rows.map(({ writer, seq }) => `${String(writer)}/${String(seq)}`)),
      rowCountByWriter: new Map(totals.map(({ writer, n }) => [Number(writer), Number(n)])),
    };
  } finally {
    await server.kill();
  }
}
