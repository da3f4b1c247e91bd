/**
 * `make bench-failover`: injects each fault into Porpoise and Group Replication, interleaved in one run.
 *
 * - N=100: trials per scenario. PEER_N sets the number for each baseline and defaults to N.
 * - ROWS=a,b: the scenarios to run. Defaults to all without a backlog; ROWS=lagging selects the others.
 * - PEERS=none|tuned|default|all: the Group Replication baselines.
 * - RESUME=1: continues the previous run, or docs/figures/failover.csv on another machine.
 * - MINUTES=n: stops after this time.
 * - KEEP=1: keeps the clusters.
 * - INSTALL=0: measures the installed operator instead of this checkout.
 * - CATCH_UP_DELAY=20ms, DRAIN_DELAY=0s: set spec.failover.catchUpDelay and drainDelay.
 * - CURVES=auto: makes the clients use the machine's TLS curve order instead of OpenSSL's default.
 * - SEED=n: seeds the random pauses.
 *
 * Writes each trial to out/failover-raw.jsonl and the summary to out/failover.json. Also updates
 * docs/figures/failover*, unless those files come from a much longer run. After an unexpected election, the
 * members' logs are kept in out/failover-elections/.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { GroupReplicationBaseline } from "../group/group";
import { GroupReplicationTrialCluster } from "../group/trialCluster";
import { ensureInstalledInSandbox } from "../../kit/cluster/install";
import {
  describeCurrentCommit,
  PUBLISHED_RESULTS_DIRECTORY,
  publishBenchmarkResult,
  writeBenchmarkResult,
  TEST_OUTPUT_DIRECTORY,
} from "../../kit/command/result";
import { createSeededRandom } from "../../kit/random";
import { getFirstErrorLine } from "../../kit/errors";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  formatMsAsSeconds,
  runTimedStep,
  formatTextTable,
} from "../../kit/command/terminal";
import { FailoverTrialClients } from "./clients";
import { keepMemberLogs } from "./memberLogs";
import { PorpoiseTrialCluster } from "./porpoise";
import { FailoverTrialLog, type FailoverTrialRecord } from "./trialLog";
import { formatTrialCsv, parseTrialCsv } from "./csv";
import {
  renderFailoverChart,
  findRowsWithTooFewTrials,
  buildFailoverResultRows,
  computeSafetyTotals,
} from "./report";
import {
  canCausePorpoiseElection,
  parseScenarioSelection,
  parseBaselineSelection,
  scheduleNextTrialRound,
  formatTrialKey,
  type ScheduledTrial,
  type TrialClusterName,
  type TrialCountsByCluster,
} from "./scenarios";
import { UnexpectedElectionError, type FailoverTrialCluster } from "./trialCluster";
import type { PrimaryAndTerm } from "../../kit/faults/incident";
import { runFailoverTrial, verifyTrialData } from "./trial";

const TRIAL_LOG_PATH = join(TEST_OUTPUT_DIRECTORY, "failover-raw.jsonl");
const PUBLISHED_CSV = join(PUBLISHED_RESULTS_DIRECTORY, "failover.csv");
/** A scenario is skipped for the rest of the run after this many consecutive failures. */
const MAX_CONSECUTIVE_FAILURES = 2;

interface TrialClusters {
  readonly clusters: ReadonlyMap<TrialClusterName, FailoverTrialCluster>;
  readonly getClients: (subject: FailoverTrialCluster) => FailoverTrialClients;
  readonly end: (keep: boolean) => Promise<void>;
}

async function main(): Promise<void> {
  const scenarios = parseScenarioSelection(process.env["ROWS"] ?? "");
  const subjects = parseBaselineSelection(process.env["PEERS"] ?? "");
  const n = readPositiveNumberFromEnv("N", 100);
  const peers = readPositiveNumberFromEnv("PEER_N", n);
  const trialCounts: TrialCountsByCluster = Object.fromEntries(
    subjects.map((name) => [name, name === "porpoise" ? n : peers]),
  );
  const resume = process.env["RESUME"] === "1";
  if (resume) restoreTrialLog();
  const trialLog = new FailoverTrialLog(TRIAL_LOG_PATH, { resume });
  const seed = readPositiveNumberFromEnv("SEED", Date.now() % 100_000);
  console.log(`seed ${seed}`);
  if (process.env["INSTALL"] !== "0") await ensureInstalledInSandbox(runTimedStep);
  const fleet = await createFleet(subjects);
  const deadline = { at: Date.now() + readPositiveNumberFromEnv("MINUTES", 24 * 60) * 60_000 };
  // The first signal finishes the current trial and writes the results. A second one exits immediately.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => (deadline.at = 0));
  try {
    const random = createSeededRandom(seed);
    const plan = {
      fleet,
      trialLog,
      scenarios,
      trialCounts,
      random,
      deadline,
      commit: describeCurrentCommit(),
    };
    const known = trialLog.all().length;
    const abandoned = await runTrials(plan);
    const added = trialLog.all().slice(known);
    const written = new Set(added.map(({ subject }) => subject));
    for (const subject of fleet.clusters.values())
      if (written.has(subject.name) && !abandoned.has(subject.name)) await compareTables(subject);
  } finally {
    await fleet.end(process.env["KEEP"] === "1");
    publish(trialLog.all(), seed);
  }
}

/**
 * Compares every table on all members and throws if any differs. This is too slow to run after each trial.
 */
async function compareTables(subject: FailoverTrialCluster): Promise<void> {
  const { divergent } = await verifyTrialData(subject, [], true);
  if (divergent.length > 0) throw new Error(`${subject.name}: ${divergent.join("; ")}`);
  printCompletedStep(`${subject.name}: the checksums of all tables are equal`);
}

/**
 * Recreates a missing trial log from the published CSV, for example on another machine or after `make clean`.
 */
function restoreTrialLog(): void {
  if (existsSync(TRIAL_LOG_PATH) || !existsSync(PUBLISHED_CSV)) return;
  mkdirSync(TEST_OUTPUT_DIRECTORY, { recursive: true });
  const lines = parseTrialCsv(readFileSync(PUBLISHED_CSV, "utf8")).map((raw) => `${JSON.stringify(raw)}\n`);
  writeFileSync(TRIAL_LOG_PATH, lines.join(""));
}

async function createFleet(names: readonly TrialClusterName[]): Promise<TrialClusters> {
  const porpoise = await runTimedStep("creating the Porpoise cluster", () => PorpoiseTrialCluster.start());
  const peers = names.filter((name) => name !== "porpoise");
  const group =
    peers.length === 0
      ? undefined
      : await runTimedStep("creating the Group Replication baseline", () =>
          GroupReplicationBaseline.create(),
        );
  const baselines = group ? peers.map((name) => new GroupReplicationTrialCluster(name, group)) : [];
  const porpoiseClients = new FailoverTrialClients(porpoise.target);
  const baselineClients = baselines[0] && new FailoverTrialClients(baselines[0].target);
  return {
    clusters: new Map<TrialClusterName, FailoverTrialCluster>([
      [porpoise.name, porpoise],
      ...baselines.map((peer) => [peer.name, peer] as const),
    ]),
    getClients: (subject) => (subject === porpoise || !baselineClients ? porpoiseClients : baselineClients),
    async end(keep) {
      await Promise.all([porpoiseClients.end(), baselineClients?.end()]);
      for (const peer of baselines) peer.close();
      if (keep) porpoise.close();
      else
        await runTimedStep("deleting the clusters", () => Promise.all([porpoise.remove(), group?.remove()]));
      if (keep) group?.close();
    },
  };
}

interface FailoverRunPlan {
  readonly fleet: TrialClusters;
  readonly trialLog: FailoverTrialLog;
  readonly scenarios: ReturnType<typeof parseScenarioSelection>;
  readonly trialCounts: TrialCountsByCluster;
  readonly random: () => number;
  readonly deadline: { readonly at: number };
  readonly commit: string;
}

/** Runs all trials and returns the keys of the clusters and scenarios that were abandoned. */
async function runTrials(plan: FailoverRunPlan): Promise<ReadonlySet<string>> {
  const { trialLog, scenarios, trialCounts, deadline } = plan;
  const lastLeaderships = new Map<TrialClusterName, PrimaryAndTerm>();
  const abandoned = new Set<string>();
  const isAbandoned = (pair: ScheduledTrial): boolean =>
    abandoned.has(formatTrialKey(pair)) || abandoned.has(pair.subject);
  for (;;) {
    const round = scheduleNextTrialRound(scenarios, trialCounts, (pair) =>
      isAbandoned(pair) ? Infinity : trialLog.count(pair),
    );
    if (round.length === 0) return abandoned;
    for (const pair of round) {
      if (Date.now() > deadline.at) {
        printProgressLine("stopped before all trials had run; set RESUME=1 to continue");
        return abandoned;
      }
      if (isAbandoned(pair) || (await runAndRecordTrial(plan, pair, lastLeaderships))) continue;
      if (trialLog.countConsecutiveFailures(pair) >= MAX_CONSECUTIVE_FAILURES)
        abandoned.add(formatTrialKey(pair));
      const repaired = await repair(plan, pair);
      if (!repaired) abandoned.add(pair.subject);
    }
  }
}

/** Returns false if the cluster does not recover, in which case the run continues without it. */
async function repair({ fleet }: FailoverRunPlan, { subject }: ScheduledTrial): Promise<boolean> {
  try {
    await fleet.clusters.get(subject)?.repair();
    return true;
  } catch (cause) {
    printProgressLine(
      `cluster ${subject} did not recover and is skipped for the rest of this run: ${getFirstErrorLine(cause)}`,
    );
    return false;
  }
}

/** Returns false if the trial failed. */
async function runAndRecordTrial(
  plan: FailoverRunPlan,
  pair: ScheduledTrial,
  lastLeaderships: Map<TrialClusterName, PrimaryAndTerm>,
): Promise<boolean> {
  const { fleet, trialLog, random, trialCounts, commit } = plan;
  const subject = fleet.clusters.get(pair.subject);
  if (!subject) throw new Error(`unknown benchmark cluster ${pair.subject}`);
  const startedAt = Date.now();
  const previousTerm = lastLeaderships.get(subject.name)?.term;
  if (canCausePorpoiseElection(pair)) lastLeaderships.delete("porpoise");
  try {
    const options = { scenario: pair.row, subject, clients: fleet.getClients(subject), random, commit };
    const { record, primaryBefore, primaryAfter } = await runFailoverTrial(options);
    // Elections between trials also count as unexpected. Group Replication has no term that would reveal
    // them.
    const between =
      subject.name === "porpoise" ? primaryBefore.term - (previousTerm ?? primaryBefore.term) : 0;
    lastLeaderships.set(subject.name, primaryAfter);
    trialLog.add({ ...record, falseFailovers: record.falseFailovers + between });
    printTrial(trialLog, pair, record, trialCounts);
    if (record.falseFailovers + between > 0)
      await keepElectionLogs(
        subject,
        pair,
        `unexpected elections: ${between} before the fault at ${record.at}, ${record.falseFailovers} after it`,
      );
    return true;
  } catch (cause) {
    const unexplained = cause instanceof UnexpectedElectionError ? 1 : 0;
    const none = { acknowledged: 0, lost: 0, divergent: 0, falseFailovers: unexplained };
    const at = new Date(startedAt).toISOString();
    const failed = getFirstErrorLine(cause);
    trialLog.add({ ...pair, at, commit, cycleMs: Date.now() - startedAt, ...none, failed });
    printProgressLine(`${formatTrialKey(pair)}: failed: ${failed}`);
    if (unexplained > 0) await keepElectionLogs(subject, pair, cause);
    return false;
  }
}

async function keepElectionLogs(
  subject: FailoverTrialCluster,
  { row }: ScheduledTrial,
  cause: unknown,
): Promise<void> {
  if (!(subject instanceof PorpoiseTrialCluster)) return;
  const folder = await keepMemberLogs(subject.ref, join("failover-elections", row), cause);
  printProgressLine(`the members' logs of the unexpected election are in ${folder}`);
}

function printTrial(
  raws: FailoverTrialLog,
  pair: ScheduledTrial,
  raw: FailoverTrialRecord,
  targets: TrialCountsByCluster,
): void {
  const count = `${raws.count(pair)}/${targets[pair.subject]}`;
  const bad = raw.lost + raw.divergent + raw.falseFailovers;
  const anomalies =
    bad === 0 ? "" : `  LOST ${raw.lost} DIVERGENT ${raw.divergent} ELECTIONS ${raw.falseFailovers}`;
  const phases = Object.entries(raw.phasesMs ?? {}).map(([phase, ms]) => `${phase} ${Math.round(ms)}`);
  const back = raw.backMs === undefined ? "" : `rejoined after ${formatMsAsSeconds(raw.backMs)}, `;
  printProgressLine(
    `${formatTrialKey(pair).padEnd(46)} ${count.padStart(7)} ${String(raw.outageMs).padStart(6)} ms  ${back}cycle ${formatMsAsSeconds(raw.cycleMs)}  ${phases.join(" ")}${anomalies}`,
  );
}

function publish(raws: readonly FailoverTrialRecord[], seed: number): void {
  const rows = buildFailoverResultRows(raws);
  const totals = computeSafetyTotals(raws);
  const commits = [...new Set(raws.map((raw) => raw.commit))];
  const path = writeBenchmarkResult({ name: "failover", commits, seed, rows, ...totals });
  const before = existsSync(PUBLISHED_CSV) ? parseTrialCsv(readFileSync(PUBLISHED_CSV, "utf8")) : [];
  const fewer = findRowsWithTooFewTrials(before, raws);
  if (fewer.length === 0) publishBenchmarkResult("failover");
  else
    printProgressLine(
      `docs/figures was not updated because it has more trials of ${fewer.join(", ")}; the chart is in out/`,
    );
  const directory = fewer.length === 0 ? PUBLISHED_RESULTS_DIRECTORY : TEST_OUTPUT_DIRECTORY;
  writeFileSync(join(directory, "failover.csv"), formatTrialCsv(raws));
  writeFileSync(join(directory, "failover-phases.svg"), renderFailoverChart(raws));
  const cells = rows.map((one) => [one.row, ...[one.n, one.p50, one.p95, one.p99, one.max].map(String)]);
  for (const line of formatTextTable(["ms", "n", "p50", "p95", "p99", "max"], cells, [1, 2, 3, 4, 5]))
    printProgressLine(line);
  printCompletedStep(
    `Porpoise faults: ${totals.faults}; lost rows: ${totals.lost}; unexpected elections: ${totals.falseFailovers}; results: ${path}`,
  );
  if (totals.lost + totals.divergent > 0)
    throw new Error("acknowledged rows are missing, or the members' data differs");
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
