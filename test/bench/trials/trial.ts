/** Runs one failover trial, which starts and ends with a healthy cluster. */
import { findLongestWriteGap, measureWriteGapPerWriter } from "../../kit/clients/outage";
import {
  evaluateDataConsistency,
  type DataConsistencyReport,
  type WriterRunLog,
} from "../../kit/clients/consistency";
import { sleep, waitFor, WaitTimeoutError } from "../../kit/waits";
import { getFirstErrorLine } from "../../kit/errors";
import type { FailoverTrialClients } from "./clients";
import { computeReconnectBoundaries, splitOutageIntoPhases } from "./phases";
import type { FailoverTrialRecord } from "./trialLog";
import {
  POD_TERMINATING_FAULTS,
  FAILOVER_SCENARIOS,
  hasBacklog,
  type FailoverTrialFault,
  type FailoverScenarioName,
} from "./scenarios";
import type { FailoverTrialCluster } from "./trialCluster";
import type { PrimaryAndTerm } from "../../kit/faults/incident";
import type { InjectedFault } from "../../kit/faults/names";
import { createReplicaBacklog } from "./replicaBacklog";

/** Group Replication with default settings takes 22 s to elect a primary. */
const FAILOVER_TIMEOUT_MS = 90_000;
const HEALTHY_TIMEOUT_MS = 180_000;
const VERIFY_TIMEOUT_MS = 30_000;
const BASELINE_REJOIN_TIMEOUT_MS = 60_000;
/**
 * Clients write for this long before the fault. The random part keeps faults from synchronising with any
 * timer.
 */
const WARM_UP_MS = { min: 150, spread: 600 };
/**
 * kube-proxy applies endpoint changes at most once per second. A fault injected sooner after the previous
 * recovery would appear up to two seconds slower.
 */
export const ENDPOINT_SETTLE_MS = 2_100;
/**
 * Polling pauses during a switchover, which is CPU-bound, because it would use a fifth of the CPU. Other
 * faults are reverted as soon as a new primary is observed.
 */
const POLLING_PAUSE_MS = 1_200;
const PLANNED_FAULTS: readonly FailoverTrialFault[] = ["transfer", "clients-cut", ...POD_TERMINATING_FAULTS];

export interface FailoverTrialOptions {
  readonly scenario: FailoverScenarioName;
  readonly subject: FailoverTrialCluster;
  readonly clients: FailoverTrialClients;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly commit: string;
}

export interface FailoverTrialResult {
  readonly record: FailoverTrialRecord;
  readonly primaryBefore: PrimaryAndTerm;
  readonly primaryAfter: PrimaryAndTerm;
}

/** Injects the fault, waits for the cluster to recover and verifies the data. Throws if a step times out. */
export async function runFailoverTrial(options: FailoverTrialOptions): Promise<FailoverTrialResult> {
  const { scenario, subject, clients, random } = options;
  const { fault, writers } = FAILOVER_SCENARIOS[scenario];
  const startedAt = Date.now();
  await subject.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
  await waitForStableEndpoints(subject);
  const primaryBefore = await subject.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
  const inject = await subject.prepareFault(fault, primaryBefore.primary);
  const run = `${startedAt.toString(36)}-${process.pid.toString(36)}`;
  await clients.startRun(run, writers);
  let recovery: Recovery;
  try {
    await sleep(WARM_UP_MS.min + random() * WARM_UP_MS.spread);
    if (hasBacklog(scenario))
      await createReplicaBacklog(subject.target, await subject.readAddress(primaryBefore.primary));
    const injected = await inject();
    if (PLANNED_FAULTS.includes(fault)) await sleep(POLLING_PAUSE_MS);
    recovery = await waitForRecovery(options, primaryBefore, injected);
  } catch (cause) {
    await clients.stopRun().catch(() => undefined);
    throw cause;
  }
  const totals = await clients.stopRun();
  if (recovery.rejoinedAt === undefined)
    await subject.waitForRejoin(primaryBefore.primary, HEALTHY_TIMEOUT_MS);
  const dataCheck = await verifyTrialData(subject, [{ run, entries: clients.entries() }]);
  const end = await subject.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
  const record: FailoverTrialRecord = {
    row: scenario,
    subject: subject.name,
    at: new Date(recovery.faultAt).toISOString(),
    commit: options.commit,
    ...(await measureOutage(options, recovery)),
    cycleMs: Date.now() - startedAt,
    acknowledged: totals.acknowledged,
    lost: dataCheck.lost.length,
    divergent: dataCheck.divergent.length,
    falseFailovers: end.term - recovery.newPrimary.term,
  };
  if (dataCheck.lost.length + dataCheck.divergent.length === 0 && process.env["LOGS"] !== "1")
    clients.deleteLog();
  return { record, primaryBefore, primaryAfter: end };
}

/** All clusters in the run. An endpoint change in one of them delays kube-proxy's updates for the others. */
const subjects = new Set<FailoverTrialCluster>();

export async function waitForStableEndpoints(subject: FailoverTrialCluster): Promise<void> {
  subjects.add(subject);
  await waitFor(
    "the Service endpoints to stop changing",
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 50 },
    () => {
      const stableMs = Date.now() - Math.max(...[...subjects].map((one) => one.getLastEndpointChange()));
      return stableMs >= ENDPOINT_SETTLE_MS ? { value: undefined } : `changed ${stableMs} ms ago`;
    },
  );
}

interface Recovery {
  readonly faultAt: number;
  readonly newPrimary: PrimaryAndTerm;
  readonly rejoinedAt: number | undefined;
  readonly phaseBoundaries: Awaited<ReturnType<FailoverTrialCluster["readPhaseBoundaries"]>>;
}

/**
 * Waits until a client has written to the new primary, reverts the fault, and waits for the former primary to
 * rejoin.
 */
async function waitForRecovery(
  { scenario, subject, clients }: FailoverTrialOptions,
  before: PrimaryAndTerm,
  injected: InjectedFault,
): Promise<Recovery> {
  let undo = injected.undo;
  try {
    const keepsPrimary = FAILOVER_SCENARIOS[scenario].fault === "clients-cut";
    const newPrimary = keepsPrimary
      ? before
      : await subject.waitForNewPrimary(before, injected.at, FAILOVER_TIMEOUT_MS);
    await clients.waitForCommit(Date.now(), FAILOVER_TIMEOUT_MS);
    const phaseBoundaries = await subject.readPhaseBoundaries(injected.at, newPrimary);
    await undo?.();
    undo = undefined;
    const rejoinedAt = await waitForRejoinUnderLoad(subject, before.primary);
    return { faultAt: injected.at, newPrimary, rejoinedAt, phaseBoundaries };
  } finally {
    await undo?.();
  }
}

/**
 * Returns the time at which the instance rejoined. Without flow control, a member of a group may never catch up
 * while the clients write. That does not invalidate the trial's downtime, so a baseline returns undefined instead
 * of throwing.
 */
async function waitForRejoinUnderLoad(
  subject: FailoverTrialCluster,
  instance: string,
): Promise<number | undefined> {
  const isBaseline = subject.name !== "porpoise";
  try {
    await subject.waitForRejoin(instance, isBaseline ? BASELINE_REJOIN_TIMEOUT_MS : HEALTHY_TIMEOUT_MS);
    return Date.now();
  } catch (cause) {
    if (isBaseline && cause instanceof WaitTimeoutError) return undefined;
    throw cause;
  }
}

type OutageMeasurements = Pick<
  FailoverTrialRecord,
  "outageMs" | "worstWriterMs" | "backMs" | "phasesMs" | "failed"
>;

async function measureOutage(
  { clients }: FailoverTrialOptions,
  { faultAt, rejoinedAt, phaseBoundaries }: Recovery,
): Promise<OutageMeasurements> {
  const entries = clients.entries();
  const window = { from: faultAt, to: Date.now() };
  const outage = findLongestWriteGap(entries, window);
  const backMs = rejoinedAt === undefined ? undefined : rejoinedAt - faultAt;
  if (!outage)
    return Promise.resolve({
      backMs,
      failed: "cannot measure the outage: it needs an acknowledged write both before and after the fault",
    });
  const first = entries.find((entry) => entry.at === outage.firstOkAt && entry.outcome === "ok");
  const clientBoundaries =
    first === undefined ? [] : computeReconnectBoundaries(clients.connections(), first);
  return {
    outageMs: outage.durationMs,
    worstWriterMs: Math.max(...measureWriteGapPerWriter(entries, window)),
    backMs,
    phasesMs: splitOutageIntoPhases(
      [...phaseBoundaries, ...clientBoundaries],
      outage.lastOkAt,
      outage.firstOkAt,
    ),
  };
}

/**
 * Checks that every member has every acknowledged row and the same GTID set. With `checksums`, also compares
 * all tables.
 */
export async function verifyTrialData(
  subject: Pick<FailoverTrialCluster, "readMemberData">,
  written: readonly WriterRunLog[],
  checksums = false,
): Promise<DataConsistencyReport> {
  let last: DataConsistencyReport | undefined;
  const probe = async (): Promise<{ value: DataConsistencyReport } | string> => {
    const before = last;
    last = evaluateDataConsistency(
      await subject.readMemberData(written[0]?.run ?? "", { checksums }),
      written,
    );
    // If the members agree and rows are missing in two consecutive checks, those rows are lost.
    const isFinal =
      last.lost.length === 0 || (before?.divergent.length === 0 && before.lost.length === last.lost.length);
    return isFinal && last.divergent.length === 0
      ? { value: last }
      : `${last.lost.length} rows missing, ${last.divergent.join("; ")}`;
  };
  return waitFor(
    "all members to have the same data",
    { deadlineMs: VERIFY_TIMEOUT_MS, intervalMs: 50 },
    probe,
  ).catch((cause: unknown) => {
    if (!last) throw new Error(`failed to verify the data: ${getFirstErrorLine(cause)}`, { cause });
    return last;
  });
}
