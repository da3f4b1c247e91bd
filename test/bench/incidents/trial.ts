/** Runs one incident on the sandbox under write load, from a healthy cluster to a healthy cluster. */
import { readClusterEvents } from "../../kit/cluster/read";
import { determineRejoinOutcome } from "../../kit/cluster/snapshot";
import type { PrimaryAndTerm } from "../../kit/faults/incident";
import { waitFor } from "../../kit/waits";
import { verifyTrialData } from "../trials/trial";
import { evaluateClients, hasPoolCommitted, WRITE_LOAD } from "./clientFindings";
import { CLUSTER, RECOVERY_TIMEOUT_MS, type IncidentCluster, type Member, type MemberRoles } from "./cluster";
import type { IncidentFindings, TrialMeasurements } from "./record";

/** A connection to a lost node is replaced only after the pool's timeout. */
const POOL_RECOVERY_MS = WRITE_LOAD.pool.statementTimeoutMs + 1_000;

export interface IncidentContext extends MemberRoles {
  readonly cluster: IncidentCluster;
  /** See PlannedTrial. */
  readonly index: number;
}

/** Injects and reverts a fault. `at` is the time of the fault in epoch milliseconds. */
export type Incident = (context: IncidentContext) => Promise<IncidentFindings & { readonly at: number }>;

/** Waits until a client has committed on a primary of a later term. */
export async function waitForFailover(
  { cluster, primary: { status } }: IncidentContext,
  faultAt: number,
  deadlineMs = RECOVERY_TIMEOUT_MS,
): Promise<PrimaryAndTerm> {
  const after = await cluster.trialCluster.waitForNewPrimary(
    { primary: status.name, term: status.term },
    faultAt,
    deadlineMs,
  );
  await cluster.clients.waitForCommit(Date.now(), deadlineMs);
  return after;
}

/** Throws if the cluster does not recover. */
export async function runIncidentTrial(
  cluster: IncidentCluster,
  incident: Incident,
  index: number,
): Promise<TrialMeasurements> {
  const { clients, trialCluster } = cluster;
  const run = await cluster.startWriters();
  const before = await cluster.readRoles();
  const timeoutLengthened = await cluster.isTimeoutLengthened(before);
  const { at, ...findings } = await incident({ cluster, ...before, index });
  const after = await cluster.readRoles();
  const window = { from: at, to: Date.now() };
  await clients.waitForCommit(window.to, RECOVERY_TIMEOUT_MS);
  await waitFor("the pool to commit", { deadlineMs: POOL_RECOVERY_MS, intervalMs: 25 }, () =>
    hasPoolCommitted(clients.entries(), window.to) ? { value: undefined } : "it has not committed",
  ).catch(() => undefined); // A pool that does not recover is a result, not a failure of the trial.
  await clients.stopRun();
  const { acknowledged, lost, divergent } = await verifyTrialData(trialCluster, [
    { run, entries: clients.entries() },
  ]);
  const seen = evaluateClients(clients.entries(), clients.connections(), window);
  if (seen.downtimeMs === undefined)
    throw new Error("no write was acknowledged before the fault or after it");
  if (lost.length + divergent.length === 0) clients.deleteLog();
  return {
    ...seen,
    ...findings,
    ...(await compareMembers(before, after, at)),
    timeoutLengthened,
    acknowledged,
    lost: lost.length,
    divergent: divergent.length,
  };
}

const listMembers = ({ primary, replicas }: MemberRoles): Member[] => [primary, ...replicas];
const identifyMysqld = ({ pod, status }: Member): string => `${pod.uid} ${status.pid?.mysqld}`;

async function compareMembers(
  before: MemberRoles,
  after: MemberRoles,
  faultAt: number,
): Promise<TrialMeasurements> {
  const events = await readClusterEvents(CLUSTER, faultAt - 1_000);
  const survivors = listMembers(after).map(identifyMysqld);
  return {
    elections: after.primary.status.term - before.primary.status.term,
    mysqldKills: listMembers(before).filter((member) => !survivors.includes(identifyMysqld(member))).length,
    clones: listMembers(after).filter(
      ({ status }) => determineRejoinOutcome(status, events, faultAt).method === "clone",
    ).length,
  };
}
