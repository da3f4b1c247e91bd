/** Runs the incidents of all clusters, and saves diagnostics on failure. */
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";
import { KEYS_PER_INCIDENT, CLIENT_SCHEMA_SQL } from "./clients";
import { FaultTestCluster, type FaultHarnessSettings } from "./cluster";
import { UnfinishedIncidentError, runFaultIncident, type FaultIncidentResult } from "./incident";
import { saveIncidentDiagnostics } from "./diagnostics";
import { POWER_FAULTS } from "./faults";
import { LOAD_SCHEMA_SQL } from "./loads";
import { reportFaultRun, formatIncidentLine, serialiseIncident } from "./report";
import { formatClusterShape, type ClusterFaultRun, type FaultCampaign } from "./campaign";
import { TRANSFER_SCHEMA_SQL } from "./transfers";
import type { AcknowledgedWrites } from "./verdict";

/** The IDs written in this many previous incidents must still be present. */
const RETAINED_INCIDENTS = 5;
/**
 * Old binary logs and discarded transactions are deleted after this many incidents, once all members have
 * caught up.
 */
const CLEAN_EVERY = 10;
/** A busy machine needs 90 s to recover from a power loss. Exceeding this timeout indicates a bug. */
const RECOVERY_TIMEOUT_MS = 300_000;
/** A member that receives a large transaction again writes it three times, on a shared disk. */
const RECOVERY_MS_PER_MEGABYTE = 500;

const getFailureDirectory = ({ name }: FaultCampaign): string =>
  join(TEST_OUTPUT_DIRECTORY, `${name}-failure`);
/** A line is appended to this file for each incident. */
const getRecordsFile = ({ name }: FaultCampaign): string => join(TEST_OUTPUT_DIRECTORY, `${name}.jsonl`);

/** Returns false if an incident failed. */
export async function runFaultCampaign(
  shared: FaultHarnessSettings,
  campaign: FaultCampaign,
  checkerPath: string,
): Promise<boolean> {
  const { name, seed, runs } = campaign;
  const incidents: FaultIncidentResult[] = [];
  const total = runs.reduce((sum, run) => sum + run.incidents.length, 0);
  console.log(`${total} incidents, seed ${seed}`);
  const directory = getFailureDirectory(campaign);
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(TEST_OUTPUT_DIRECTORY, { recursive: true });
  writeFileSync(getRecordsFile(campaign), "");
  let passed = true;
  for (const [number, run] of runs.entries()) {
    const cutsPower = run.incidents.some(({ first }) => POWER_FAULTS.has(first.fault));
    const volumeBacking =
      cutsPower && shared.volumeBacking === "memory" ? "memory-loop" : shared.volumeBacking;
    const cluster = await FaultTestCluster.create({ ...shared, volumeBacking }, number, run.shape);
    try {
      await cluster.start().catch(async (cause: unknown) => {
        await saveIncidentDiagnostics(cluster, {
          plan: run.incidents[0],
          problems: [String(cause)],
          directory,
        });
        throw cause;
      });
      const done = await runClusterIncidents(cluster, run, campaign, checkerPath);
      if (cutsPower) console.log(summariseRejoins(cluster.events()));
      incidents.push(...done.incidents);
      passed = done.passed;
    } finally {
      await cluster.close();
    }
    if (!passed) break;
  }
  reportFaultRun({ name, seed, incidents, total });
  return passed;
}

/** Counts how the members rejoined after power cuts, and lists why any of them needed a clone. */
function summariseRejoins(events: readonly string[]): string {
  const select = (reason: string): string[] => events.filter((line) => line.includes(`"${reason}"`));
  const counts = `recoveries after a power loss: ${select("RecoveredAfterPowerLoss").length}; clones: ${select("Cloned").length}`;
  return [counts, ...select("PowerLossRecoveryFailed")].join("\n");
}

async function runClusterIncidents(
  cluster: FaultTestCluster,
  { incidents: plans, firstIncident }: ClusterFaultRun,
  campaign: FaultCampaign,
  checkerPath: string,
): Promise<{ passed: boolean; incidents: FaultIncidentResult[] }> {
  await cluster.createTables([...CLIENT_SCHEMA_SQL, ...LOAD_SCHEMA_SQL, ...TRANSFER_SCHEMA_SQL]);
  const { largeTransactionMb, idleConnections } = campaign;
  const recoveryTimeoutMs = RECOVERY_TIMEOUT_MS + RECOVERY_MS_PER_MEGABYTE * largeTransactionMb;
  const options = { largeTransactionMb, idleConnections, checkerPath, recoveryTimeoutMs };
  const shape = formatClusterShape(cluster.shape);
  const incidents: FaultIncidentResult[] = [];
  let earlierWrites: AcknowledgedWrites[] = [];
  for (const plan of plans) {
    const saveDiagnostics = (problems: readonly string[], directory = getFailureDirectory(campaign)) =>
      saveIncidentDiagnostics(cluster, { plan, problems, directory });
    const n = firstIncident + incidents.length;
    try {
      const incident = await runFaultIncident(cluster, plan, { ...options, earlierWrites });
      incidents.push(incident);
      console.log(formatIncidentLine(incident, n, shape));
      appendFileSync(getRecordsFile(campaign), serialiseIncident(incident, n, shape));
      if (process.env["KEEP"])
        await saveDiagnostics([], join(TEST_OUTPUT_DIRECTORY, "faults-kept", String(plan.number)));
      if (incident.problems.length > 0) {
        await saveDiagnostics(incident.problems);
        return { passed: false, incidents };
      }
      earlierWrites = [...earlierWrites, ...incident.acknowledged].filter(
        (writes) => writes.incident > plan.number - RETAINED_INCIDENTS,
      );
      await pruneOldIncidents(cluster, plan.number);
    } catch (cause) {
      const text =
        cause instanceof UnfinishedIncidentError ? cause.message : String((cause as Error).stack ?? cause);
      // An error while pruning counts against the next incident.
      const failed = firstIncident + incidents.length;
      console.log(`${failed} ${shape} FAILED: ${text}`);
      await saveDiagnostics([text]);
      return { passed: false, incidents };
    }
  }
  return { passed: true, incidents };
}

/** Removes the rows, logs and discarded transactions of old incidents. */
async function pruneOldIncidents(cluster: FaultTestCluster, number: number): Promise<void> {
  const oldest = number - RETAINED_INCIDENTS + 1;
  const statements = [
    `DELETE FROM app.ids WHERE incident < ${oldest}`,
    `DELETE FROM app.registers WHERE k < ${oldest * KEYS_PER_INCIDENT}`,
    `DELETE FROM app.lists WHERE k < ${oldest * KEYS_PER_INCIDENT}`,
    `DELETE FROM app.loads WHERE incident <= ${number}`,
  ];
  await cluster.onPrimary(async (primary) => {
    for (const statement of statements) await primary.sql(statement);
  });
  for (const member of cluster.members) member.rotateLog();
  if (number % CLEAN_EVERY !== 0) return;
  for (const member of cluster.dataMembers) {
    await member.sql("FLUSH BINARY LOGS");
    const logs = (await member.sql("SHOW BINARY LOGS")).map((row) => String(row["Log_name"]));
    // Keep the second-newest log, because a replica may still be reading its end.
    await member.sql(`PURGE BINARY LOGS TO '${logs.at(-2) ?? logs.at(-1)}'`);
    rmSync(join(member.dataDirectory, "discarded"), { recursive: true, force: true });
  }
}
