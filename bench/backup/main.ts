/**
 * `make bench-backup`: compares backup and restore speed with `cp` of the same data, and measures a backup's
 * effect on clients, binary log replay speed and Job memory. Runs the Job programs against real mysqld
 * processes, without Kubernetes. Writes out/backup.json and docs/figures/backup.json.
 *
 * - GIB=1,3,10: data sizes. The machine needs six times as much free space.
 * - ROUNDS=3: rounds of cp, backup and restore. Defaults to 3 up to 1 GiB, 2 up to 3 GiB, and otherwise 1.
 * - ARCHIVE_S=60: seconds of writes to archive.
 *
 * The effect on clients and the replay are measured only at the first size. The 64 MiB/s limit that protects
 * the donor is lifted when measuring backup speed, but applies when measuring the effect on clients.
 */
import { done, fail, note, step, table } from "../../testkit/command/terminal";
import { publishResult, writeResult } from "../../testkit/command/result";
import { setting } from "../../testkit/command/setting";
import { installMysqlPackage } from "../../testkit/process/mysqlPackage";
import { GOALS, isReached, ratiosOf, rowsOf, type BackupFigures, type Ratio } from "./figures";
import { archiveRates, compareCopies, compareWrites, isWhole } from "./measure";
import { Subject } from "./subject";

const sizes = (process.env["GIB"] || "1").split(",").map(Number);

async function main(): Promise<void> {
  if (sizes.some((gib) => !(gib > 0)))
    throw new Error(`GIB must be a comma-separated list of positive numbers; got ${process.env["GIB"]}`);
  const archiveS = setting("ARCHIVE_S", 60);
  await installMysqlPackage();
  const all: BackupFigures[] = [];
  const end = { lost: 0, divergent: 0, falseFailovers: 0 };
  for (const gib of sizes) {
    const subject = await step(`creating two instances with ${gib} GiB of data`, () => Subject.make(gib));
    try {
      const term = (await subject.primary.status()).term;
      const copies = await compareCopies(subject, setting("ROUNDS", roundsOf(gib)));
      const isFirst = all.length === 0;
      const writes = isFirst ? await compareWrites(subject) : { alone: [], beside: [] };
      const archive = isFirst ? await archiveRates(subject, archiveS) : { written: [], applied: [] };
      all.push({ gib, ...copies, ...writes, ...archive });
      if (isFirst) {
        const { lost, divergent } = await step("comparing the data of both instances", () =>
          isWhole(subject),
        );
        end.lost += lost;
        end.divergent += divergent;
      }
      end.falseFailovers += (await subject.primary.status()).term - term;
    } finally {
      await subject.cluster.close();
    }
    // Publishes after each size, so that an interrupted run keeps its results.
    writeResult({ name: "backup", seed: null, rows: all.flatMap(rowsOf), faults: 0, ...end });
    publishResult("backup");
  }
  tell(all);
}

/** These defaults let all three sizes finish in half an hour. */
const roundsOf = (gib: number): number => (gib <= 1 ? 3 : gib <= 3 ? 2 : 1);

function tell(all: readonly BackupFigures[]): void {
  const ratios = all.map(ratiosOf);
  const names = Object.keys(GOALS) as Ratio[];
  const cell = (of: (typeof ratios)[number], what: Ratio): string =>
    Number.isNaN(of[what]) ? "" : `${of[what]}${isReached(what, of[what]) ? "" : " (missed)"}`;
  const rows = names.map((what) => [what, ...ratios.map((of) => cell(of, what))]);
  table(["", ...all.map(({ gib, cp }) => `${gib} GiB, n=${cp.length}`)], rows).forEach(note);
  const measured = ratios.flatMap((of) =>
    names.filter((what) => !Number.isNaN(of[what])).map((what) => isReached(what, of[what])),
  );
  done(`${measured.filter(Boolean).length} of ${measured.length} goals reached; docs/figures/backup.json`);
}

main().catch((error: unknown) => fail(error, ["Check out/ and the Job output above."]));
