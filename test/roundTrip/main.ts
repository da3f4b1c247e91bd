/** `make test-round-trip` sends generated cases through every path that copies, rebuilds or reverts rows. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bundlePodPrograms } from "../../scripts/images/bundle";
import { getErrorMessage } from "../../utils/errorMessage";
import { formatCount } from "../../utils/formatCount";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import { installMysqlPackage, TESTED_MYSQL_SERIES } from "../kit/process/mysqlPackage";
import { generateCaseGroup } from "./generator/cases";
import { GroupRun, PATH_NAMES, type PathName } from "./groupRun";
import { runBackupPaths } from "./paths/backups";
import { checkMigration } from "./paths/migration";
import { checkEncryptingSite, checkSites } from "./paths/sites";
import { runOnPlainMysql } from "./plainMysql";

/** The number of groups that run at a time. */
const LANES = 2;
const ADDRESSES_PER_LANE = 5;
const REPLICATION_PATHS: readonly PathName[] = ["migration", "site", "encryptingSite"];

function readPaths(): readonly PathName[] {
  if (!process.env["ONLY"]) return PATH_NAMES;
  return process.env["ONLY"].split(",").map((text) => {
    const name = PATH_NAMES.find((one) => one === text);
    if (name === undefined) throw new Error(`ONLY must list some of ${PATH_NAMES.join(", ")}; got ${text}`);
    return name;
  });
}

async function runGroup(run: GroupRun): Promise<void> {
  const plain = await runOnPlainMysql(run);
  const runReplicationPaths = async (): Promise<void> => {
    await run.runPath("migration", () => checkMigration(run, plain));
    await run.runPath("site", () => checkSites(run, plain));
    await run.runPath("encryptingSite", () => checkEncryptingSite(run, plain));
  };
  const replication = runReplicationPaths();
  try {
    if (run.includes(...PATH_NAMES.filter((name) => !REPLICATION_PATHS.includes(name))))
      await runBackupPaths(run, plain);
  } finally {
    await replication;
  }
}

async function main(directory: string): Promise<boolean> {
  const firstSeed = readPositiveNumberFromEnv("SEED", 1);
  const cases = readPositiveNumberFromEnv("CASES", 20);
  const groupSize = Math.min(cases, readPositiveNumberFromEnv("GROUP", 10));
  const paths = readPaths();
  await installMysqlPackage();
  await bundlePodPrograms();
  const failures: string[] = [];
  const seeds = Array.from({ length: Math.ceil(cases / groupSize) }, (_, at) => firstSeed + at * groupSize);
  const pendingSeeds = seeds.values();
  const runLane = async (lane: number): Promise<void> => {
    for (const seed of pendingSeeds) {
      const count = Math.min(groupSize, firstSeed + cases - seed);
      const group = generateCaseGroup(seed, count, TESTED_MYSQL_SERIES);
      console.log(
        `Cases ${seed} to ${seed + count - 1} share ${group.isEncrypted ? "encryption and " : ""}these server options: ${JSON.stringify(group.options)}`,
      );
      const run = new GroupRun(group, mkdtempSync(join(directory, "g")), paths, lane * ADDRESSES_PER_LANE);
      await runGroup(run).catch((error: unknown) => run.addFault("source", getErrorMessage(error)));
      await run.close();
      if (run.faults.length > 0)
        failures.push(
          `${formatCount(run.faults.length, "fault")}: make test-round-trip MYSQL=${TESTED_MYSQL_SERIES} SEED=${seed} CASES=${count} GROUP=${count}`,
        );
    }
  };
  await Promise.all(Array.from({ length: LANES }, (_, lane) => runLane(lane)));
  console.log(
    `${failures.length === 0 ? "Passed" : "Failed"}: ${formatCount(cases, "case")} on MySQL ${TESTED_MYSQL_SERIES}, through ${paths.length} of ${PATH_NAMES.length} paths. Up to ${groupSize} cases shared each of ${formatCount(seeds.length, "set")} of server options.`,
  );
  for (const failure of failures) console.log(failure);
  return failures.length === 0;
}

const runDirectory = mkdtempSync(join(tmpdir(), "trip-"));
void main(runDirectory)
  .catch((error: unknown) => console.error(getErrorMessage(error)))
  .then((hasPassed) => {
    rmSync(runDirectory, { recursive: true, force: true });
    process.exit(hasPassed ? 0 : 1);
  });
