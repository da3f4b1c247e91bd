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
import { pickRandomElement } from "../members/plan";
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
  readonly made: SucceededBackup;
  readonly to?: RestoreTarget;
  /** The row from which `to` is derived. */
  readonly mark?: WrittenRow;
  /** The latest restorable time that the archiver had reported when the restore was planned. */
  readonly restorableTo: string;
}

/** How long to wait for the archive to pass the end of the backup. */
const ARCHIVE_TIMEOUT_MS = 180_000;

/** Chooses a backup and a target. For PITR, waits until a commit after the backup has been archived. */
export async function planRestore(
  lab: BackupTestbed,
  goal: RestoreTargetKind,
  random: RandomNumberSource,
): Promise<PlannedRestore> {
  // The first backup is always a full one. It is restored at the end, so that FULL_EVERY decides the mix.
  const made = lab.made.slice(1).find(({ isProven }) => !isProven) ?? lab.made.at(-1);
  if (made === undefined) throw new Error("there is no backup to restore");
  if (goal === "backup") return { made, restorableTo: "" };
  const ended = Date.parse(made.result.endedAt);
  const mark = await waitFor(
    "a row that is archived after the backup",
    { deadlineMs: ARCHIVE_TIMEOUT_MS },
    () => {
      const until = Date.parse(lab.archive.restorableTo);
      const candidates = lab.writers.written.filter(
        ({ sentAt, ackedAt = Infinity }) => sentAt > ended && ackedAt + 1 < until,
      );
      return candidates.length > 0
        ? { value: pickRandomElement(candidates, random) }
        : `the archive is restorable up to ${lab.archive.restorableTo}: ${lab.archive.state?.problem ?? "no problem"}`;
    },
  );
  const { restorableTo } = lab.archive;
  return { made, mark, restorableTo, to: buildRestoreTarget(goal, mark) };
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
  lab: BackupTestbed,
  restorePlan: PlannedRestore,
  result: Extract<BackupJobResult, { path: string }>,
): Promise<string[]> {
  const { written } = lab.writers;
  const restored = await readRestoredRows(lab.mysqld, lab.volume);
  rmSync(lab.volume, { recursive: true, force: true });
  const held = formatGtidSet(restored.gtids);
  const wrong = [
    ...(result.gtids === held
      ? []
      : [`the Job reported GTIDs ${result.gtids}, but the restored data contains ${held}`]),
    ...checkRowsMatchGtids(written, restored),
    ...checkRestoreTarget(written, restorePlan, restored),
  ];
  restorePlan.made.isProven ||= wrong.length === 0;
  return wrong.map(
    (what) =>
      `${restorePlan.made.path} restored to ${JSON.stringify(restorePlan.to ?? "the end of the backup")}: ${what}`,
  );
}

function checkRestoreTarget(
  written: readonly WrittenRow[],
  { made, to, mark, restorableTo }: PlannedRestore,
  { gtids }: RestoredRows,
): string[] {
  if (to === undefined || mark === undefined) {
    const reported = formatGtidSet(parseGtidSet(made.result.gtids ?? ""));
    return reported === formatGtidSet(gtids)
      ? []
      : [`the restored GTIDs differ from those that the backup reported (${reported})`];
  }
  const { gtid = "", sentAt, ackedAt = 0 } = mark;
  if (to.latest === true) return checkEarlierCommitsPresent(written, restorableTo, gtids);
  if (to.time !== undefined)
    return [
      ...checkEarlierCommitsPresent(written, ackedAt + 1, gtids),
      ...checkLaterCommitsAbsent(written, ackedAt + 1, gtids),
    ];
  const isThere = hasGtid(gtids, gtid);
  return [
    ...(isThere === (to.gtid !== undefined)
      ? []
      : [`${gtid} is ${isThere ? "unexpectedly present" : "missing"}`]),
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
      rows: new Set(rows.map(({ writer, seq }) => `${String(writer)}/${String(seq)}`)),
      totals: new Map(totals.map(({ writer, n }) => [Number(writer), Number(n)])),
    };
  } finally {
    await server.kill();
  }
}
