/**
 * `make test-backup-faults N=200 SEED=1 [FROM=12] [FAULT=…] [STORE=s3] [LANES=2]`: injects a fault into each
 * backup, restore and period of archiving, using real members under constant writes, the real archiver, real
 * Jobs and real stores. Prints a line per incident and a summary table. The first failed incident stops the
 * run and saves diagnostics in out/backup-faults-failure/. NAME= sets the file names in out/, so that two
 * runs can proceed concurrently. With FULL_EVERY=3, every third backup is full and the others differential.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildGoTestTool } from "../../../sandbox/binaries";
import { TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../../kit/command/environment";
import { BACKUP_FAULTS, type BackupFaultName } from "./faults";
import type { BackupTestbedSettings } from "./testbed";
import { formatBackupRunTotals, formatBackupFaultTable, type BackupIncidentRecord } from "./report";
import { runBackupFaultLane, type BackupFaultLaneSettings } from "./run";
import { TEST_STORE_KINDS, type TestStoreKind } from "./stores";
import {
  buildRelaxedTiming,
  prepareFaultHarness,
  readIncidentRange,
  rerunInNamespaces,
  runFaultCommand,
} from "../members/harness";

const LANE_VARIABLE = "PORPOISE_LANE";
/** The harness may run on an older Node.js than the Jobs. */
const SUPPRESS_SDK_WARNING = { AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: "true" };

function readLaneSettings(laneIndex: number): BackupFaultLaneSettings {
  const name = process.env["NAME"] || "backup-faults";
  const onlyFault = process.env["FAULT"]
    ? readChoiceFromEnv<BackupFaultName>("FAULT", "program-killed", BACKUP_FAULTS)
    : undefined;
  const store = process.env["STORE"]
    ? readChoiceFromEnv<TestStoreKind>("STORE", "s3", TEST_STORE_KINDS)
    : undefined;
  return {
    ...readIncidentRange(20),
    laneIndex,
    laneCount: readPositiveNumberFromEnv("LANES", 2),
    onlyFault,
    store,
    recordsFile: join(TEST_OUTPUT_DIRECTORY, `${name}.jsonl`),
    failureDirectory: join(TEST_OUTPUT_DIRECTORY, `${name}-failure`),
  };
}

async function launchLanes(): Promise<number> {
  const { firstIncident, lastIncident, laneCount, recordsFile, failureDirectory } = readLaneSettings(0);
  mkdirSync(TEST_OUTPUT_DIRECTORY, { recursive: true });
  rmSync(failureDirectory, { recursive: true, force: true });
  writeFileSync(recordsFile, "");
  const all = Array.from({ length: laneCount }, (_, lane) =>
    rerunInNamespaces({ [LANE_VARIABLE]: String(lane), ...SUPPRESS_SDK_WARNING }),
  );
  const codes = await Promise.all(all);
  const incidents = readFileSync(recordsFile, "utf8")
    .split("\n")
    .flatMap((line) => (line === "" ? [] : [JSON.parse(line) as BackupIncidentRecord]));
  const totals = formatBackupRunTotals(incidents, lastIncident - firstIncident + 1);
  console.log(["", ...formatBackupFaultTable(incidents), "", totals].join("\n"));
  if (existsSync(failureDirectory)) console.log(`diagnostics saved in ${failureDirectory}`);
  return codes.every((code) => code === 0) ? 0 : 1;
}

runFaultCommand({
  prepare() {
    readLaneSettings(0); // Rejects invalid variables before anything is built.
    return buildGoTestTool("versitygw");
  },
  launch: launchLanes,
  async run(directory) {
    const settings: BackupTestbedSettings = {
      ...(await prepareFaultHarness(directory, { bundles: { backup: "workloads/main.ts" } })),
      ...buildRelaxedTiming(readPositiveNumberFromEnv("ELECTION_MS", 4_000)),
      fullBackupEvery: readPositiveNumberFromEnv("FULL_EVERY", 3),
    };
    return runBackupFaultLane(settings, readLaneSettings(Number(process.env[LANE_VARIABLE])));
  },
});
