/**
 * `make test-backup-faults N=200 SEED=1 [FROM=12] [FAULT=…] [STORE=s3] [LANES=2]`: injects a fault into each
 * backup, restore and period of archiving, using real members under constant writes, the real archiver, real
 * Jobs and real stores. Prints a line per incident and a summary table. The first failed incident stops the
 * run and saves diagnostics in out/backup-faults-failure/. NAME= sets the file names in out/, so that two
 * runs can proceed concurrently. With FULL_EVERY=3, every third backup is full and the others differential.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { AGENT_OVERRIDE_ENV } from "../../../agent/runtime/env";
import { bundleEntryPoint } from "../../../scripts/images/bundle";
import { buildGoTestTool } from "../../../sandbox/binaries";
import { TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../../kit/command/environment";
import { reportCommandFailure } from "../../kit/command/terminal";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import { getIsolatedRunDirectory, runInNamespaces } from "../../kit/faults/isolate";
import { createNetworkBridge } from "../../kit/faults/network";
import { buildPreloadShim } from "../members/shim";
import { BACKUP_FAULTS, type BackupFaultName } from "./faults";
import type { BackupTestbedSettings } from "./testbed";
import { formatBackupRunTotals, formatBackupFaultTable, type BackupIncidentRecord } from "./report";
import { runBackupFaultLane, type BackupFaultLaneSettings } from "./run";
import { TEST_STORE_KINDS, type TestStoreKind } from "./stores";

const ROOT = join(__dirname, "../../..");
const LANE_VARIABLE = "PORPOISE_LANE";
/** The harness may run on an older Node.js than the Jobs. */
const SUPPRESS_SDK_WARNING = { AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: "true" };
const BUNDLES = {
  agent: "agent/main.ts",
  supervisor: "agent/supervisor/main.ts",
  backup: "workloads/main.ts",
};

function readLaneSettings(laneIndex: number): BackupFaultLaneSettings {
  const name = process.env["NAME"] || "backup-faults";
  const fault = process.env["FAULT"]
    ? readChoiceFromEnv<BackupFaultName>("FAULT", "program-killed", BACKUP_FAULTS)
    : undefined;
  const store = process.env["STORE"]
    ? readChoiceFromEnv<TestStoreKind>("STORE", "s3", TEST_STORE_KINDS)
    : undefined;
  return {
    seed: readPositiveNumberFromEnv("SEED", 1),
    firstIncident: readPositiveNumberFromEnv("FROM", 1),
    lastIncident: readPositiveNumberFromEnv("N", 20),
    laneIndex,
    laneCount: readPositiveNumberFromEnv("LANES", 2),
    ...(fault && { onlyFault: fault }),
    ...(store && { store }),
    recordsFile: join(TEST_OUTPUT_DIRECTORY, `${name}.jsonl`),
    failureDirectory: join(TEST_OUTPUT_DIRECTORY, `${name}-failure`),
  };
}

async function main(): Promise<void> {
  const directory = getIsolatedRunDirectory();
  if (directory !== undefined)
    return runLaneInNamespaces(directory, readLaneSettings(Number(process.env[LANE_VARIABLE])));
  const settings = readLaneSettings(0);
  const { firstIncident, lastIncident, laneCount, recordsFile, failureDirectory } = settings;
  if (firstIncident > lastIncident)
    throw new Error(`FROM=${firstIncident} is after the last incident, N=${lastIncident}`);
  // Download these first, because the namespaces have no external network access.
  await buildGoTestTool("versitygw");
  await installMysqlPackage();
  mkdirSync(TEST_OUTPUT_DIRECTORY, { recursive: true });
  rmSync(failureDirectory, { recursive: true, force: true });
  writeFileSync(recordsFile, "");
  const command = [process.execPath, "--import", "tsx", __filename];
  const all = Array.from({ length: laneCount }, (_, lane) =>
    runInNamespaces(command, { [LANE_VARIABLE]: String(lane), ...SUPPRESS_SDK_WARNING }),
  );
  const codes = await Promise.all(all);
  const incidents = readFileSync(recordsFile, "utf8")
    .split("\n")
    .flatMap((line) => (line === "" ? [] : [JSON.parse(line) as BackupIncidentRecord]));
  console.log(
    [
      "",
      ...formatBackupFaultTable(incidents),
      "",
      formatBackupRunTotals(incidents, lastIncident - firstIncident + 1),
    ].join("\n"),
  );
  if (existsSync(failureDirectory)) console.log(`diagnostics saved in ${failureDirectory}`);
  process.exitCode = codes.every((code) => code === 0) ? 0 : 1;
}

async function runLaneInNamespaces(directory: string, settings: BackupFaultLaneSettings): Promise<void> {
  await createNetworkBridge();
  for (const [name, source] of Object.entries(BUNDLES))
    await bundleEntryPoint(ROOT, source, join(directory, `${name}.js`));
  const electionTimeoutMs = readPositiveNumberFromEnv("ELECTION_MS", 4_000);
  const shared: BackupTestbedSettings = {
    directory,
    shimLibrary: await buildPreloadShim(directory),
    dataMegabytes: 1_000,
    volumeBacking: "memory",
    electionTimeoutMs,
    // On a busy machine, agents stall for seconds. That alone must not cause a failover.
    heartbeatMs: Math.round(electionTimeoutMs / 8),
    env: { [AGENT_OVERRIDE_ENV.peerTimeoutMs]: String(electionTimeoutMs / 2) },
    backupBundlePath: join(directory, "backup.js"),
    fullBackupEvery: readPositiveNumberFromEnv("FULL_EVERY", 3),
  };
  const isGood = await runBackupFaultLane(shared, settings);
  // Exiting destroys the namespaces and every process in them.
  process.exit(isGood ? 0 : 1);
}

main().catch((cause: unknown) => {
  reportCommandFailure(cause, []);
  process.exit(1);
});
