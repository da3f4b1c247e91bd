/**
 * `make backup-faults N=200 SEED=1 [FROM=12] [FAULT=…] [STORE=s3] [LANES=2]`: injects a fault into each
 * backup, restore and period of archiving, using real members under constant writes, the real archiver, real
 * Jobs and real stores. Prints a line per incident and a summary table. The first failed incident stops the
 * run and saves diagnostics in out/backup-faults-failure/. NAME= sets the file names in out/, so that two
 * runs can proceed concurrently.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LOCAL_ENV } from "../../agent/env";
import { bundleOne } from "../../images/bundle";
import { NODE } from "../../images/node";
import { buildTool } from "../../sandbox/build";
import { OUT } from "../../testkit/command/result";
import { choice, setting } from "../../testkit/command/setting";
import { fail } from "../../testkit/command/terminal";
import { installMysqlPackage } from "../../testkit/process/mysqlPackage";
import { insideDirectory, runInside } from "../faults/isolate";
import { createBridge } from "../faults/network";
import { buildShim } from "../faults/shim";
import { FAULTS, type FaultName } from "./faults";
import type { LabSettings } from "./lab";
import { lastLine, summary, type Told } from "./report";
import { runLane, type LaneSettings } from "./run";
import { STORES, type StoreKind } from "./stores";

const ROOT = join(__dirname, "..", "..");
const LANE = "PORPOISE_LANE";
/** The harness may run on an older Node.js than the Jobs. */
const QUIET = { AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: "true" };
const BUNDLES = {
  agent: "agent/main.ts",
  supervisor: "agent/supervisor/main.ts",
  backup: "backup/main.ts",
};

function settingsOf(lane: number): LaneSettings {
  const name = process.env["NAME"] || "backup-faults";
  const fault = process.env["FAULT"] ? choice<FaultName>("FAULT", "program-killed", FAULTS) : undefined;
  const store = process.env["STORE"] ? choice<StoreKind>("STORE", "s3", STORES) : undefined;
  return {
    seed: setting("SEED", 1),
    from: setting("FROM", 1),
    to: setting("N", 20),
    lane,
    lanes: setting("LANES", 2),
    ...(fault && { only: fault }),
    ...(store && { store }),
    records: join(OUT, `${name}.jsonl`),
    failure: join(OUT, `${name}-failure`),
  };
}

async function main(): Promise<void> {
  const directory = insideDirectory();
  if (directory !== undefined) return runOne(directory, settingsOf(Number(process.env[LANE])));
  const settings = settingsOf(0);
  const { from, to, lanes, records, failure } = settings;
  if (from > to) throw new Error(`FROM=${from} is after the last incident, N=${to}`);
  // Download these first, because the namespaces have no external network access.
  await buildTool("versitygw");
  await installMysqlPackage();
  mkdirSync(OUT, { recursive: true });
  rmSync(failure, { recursive: true, force: true });
  writeFileSync(records, "");
  const command = [process.execPath, "--import", "tsx", __filename];
  const all = Array.from({ length: lanes }, (_, lane) =>
    runInside(command, { [LANE]: String(lane), ...QUIET }),
  );
  const codes = await Promise.all(all);
  const told = readFileSync(records, "utf8")
    .split("\n")
    .flatMap((line) => (line === "" ? [] : [JSON.parse(line) as Told]));
  console.log(["", ...summary(told), "", lastLine(told, to - from + 1)].join("\n"));
  if (existsSync(failure)) console.log(`diagnostics saved in ${failure}`);
  process.exitCode = codes.every((code) => code === 0) ? 0 : 1;
}

async function runOne(directory: string, settings: LaneSettings): Promise<void> {
  await createBridge();
  for (const [name, source] of Object.entries(BUNDLES))
    await bundleOne(ROOT, source, join(directory, `${name}.js`));
  const electionTimeoutMs = setting("ELECTION_MS", 4_000);
  const shared: LabSettings = {
    directory,
    bundles: directory,
    node: NODE,
    shimLibrary: await buildShim(directory),
    dataMegabytes: 1_000,
    disk: "memory",
    electionTimeoutMs,
    // On a busy machine, agents stall for seconds. That alone must not cause a failover.
    heartbeatMs: Math.round(electionTimeoutMs / 8),
    env: { [LOCAL_ENV.peerTimeoutMs]: String(electionTimeoutMs / 2) },
    program: join(directory, "backup.js"),
  };
  const isGood = await runLane(shared, settings);
  // Exiting destroys the namespaces and every process in them.
  process.exit(isGood ? 0 : 1);
}

main().catch((cause: unknown) => {
  fail(cause, []);
  process.exit(1);
});
