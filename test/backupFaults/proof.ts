/** Chooses restore targets and verifies the restored data. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { JobResult, RestoreTarget } from "../../api/wire/backups";
import { formatGtidSet, hasGtid, parseGtidSet } from "../../api/mysql/gtid";
import { FOREIGN_DATA, Mysqld, PASSING, type Program } from "../../backup/copy/mysqld";
import { pick } from "../faults/plan";
import type { Random } from "../../testkit/random";
import { waitFor } from "../../testkit/waits";
import type { Lab, Made } from "./lab";
import type { Goal } from "./plan";
import { judgeAfter, judgeRows, judgeUntil, type RestoredRows, type Written } from "./verdict";

/** A restore to perform, and the facts needed to verify it. */
export interface Aim {
  readonly made: Made;
  readonly to?: RestoreTarget;
  /** The row from which `to` is derived. */
  readonly mark?: Written;
  /** The latest restorable time that the archiver had reported when the restore was planned. */
  readonly restorableTo: string;
}

/** How long to wait for the archive to pass the end of the backup. */
const BEYOND_MS = 180_000;

/** Chooses a backup and a target. For PITR, waits until a commit after the backup has been archived. */
export async function aimAt(lab: Lab, goal: Goal, random: Random): Promise<Aim> {
  const made = lab.made.find(({ isProven }) => !isProven) ?? lab.made.at(-1);
  if (made === undefined) throw new Error("there is no backup to restore");
  if (goal === "backup") return { made, restorableTo: "" };
  const ended = Date.parse(made.result.endedAt);
  const mark = await waitFor("a row that is archived after the backup", { deadlineMs: BEYOND_MS }, () => {
    const until = Date.parse(lab.archive.restorableTo);
    const able = lab.writers.written.filter(
      ({ sentAt, ackedAt = Infinity }) => sentAt > ended && ackedAt + 1 < until,
    );
    return able.length > 0
      ? { value: pick(able, random) }
      : `the archive is restorable up to ${lab.archive.restorableTo}: ${lab.archive.state?.problem ?? "no problem"}`;
  });
  const { restorableTo } = lab.archive;
  return { made, mark, restorableTo, to: targetOf(goal, mark) };
}

function targetOf(goal: Exclude<Goal, "backup">, { gtid = "", ackedAt = 0 }: Written): RestoreTarget {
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
export async function judgeRestored(
  lab: Lab,
  aim: Aim,
  result: Extract<JobResult, { path: string }>,
): Promise<string[]> {
  const { written } = lab.writers;
  const restored = await readRestoredRows(lab.mysqld, lab.volume);
  rmSync(lab.volume, { recursive: true, force: true });
  const held = formatGtidSet(restored.gtids);
  const wrong = [
    ...(result.gtids === held
      ? []
      : [`the Job reported GTIDs ${result.gtids}, but the restored data contains ${held}`]),
    ...judgeRows(written, restored),
    ...judgeGoal(written, aim, restored),
  ];
  aim.made.isProven ||= wrong.length === 0;
  return wrong.map(
    (what) => `${aim.made.path} restored to ${JSON.stringify(aim.to ?? "the end of the backup")}: ${what}`,
  );
}

function judgeGoal(
  written: readonly Written[],
  { made, to, mark, restorableTo }: Aim,
  { gtids }: RestoredRows,
): string[] {
  if (to === undefined || mark === undefined) {
    const told = formatGtidSet(parseGtidSet(made.result.gtids ?? ""));
    return told === formatGtidSet(gtids)
      ? []
      : [`the restored GTIDs differ from those that the backup reported (${told})`];
  }
  const { gtid = "", sentAt, ackedAt = 0 } = mark;
  if (to.latest === true) return judgeUntil(written, restorableTo, gtids);
  if (to.time !== undefined)
    return [...judgeUntil(written, ackedAt + 1, gtids), ...judgeAfter(written, ackedAt + 1, gtids)];
  const isThere = hasGtid(gtids, gtid);
  return [
    ...(isThere === (to.gtid !== undefined)
      ? []
      : [`${gtid} is ${isThere ? "unexpectedly present" : "missing"}`]),
    ...judgeUntil(written, sentAt, gtids),
    ...judgeAfter(written, ackedAt + 1, gtids),
  ];
}

/** Reads the restored volume with a temporary mysqld. */
async function readRestoredRows(program: Program, volume: string): Promise<RestoredRows> {
  const server = await Mysqld.start(program, join(volume, "mysql"), { ...FOREIGN_DATA, ...PASSING });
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
