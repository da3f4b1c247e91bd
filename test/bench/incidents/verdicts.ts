/**
 * Judges one build's trials against the goal of each row. Times are compared only with other times of the same
 * build and run, so a verdict does not depend on the machine's speed.
 */
import { formatCount } from "../../../utils/formatCount";
import { computePercentiles } from "../../kit/command/percentiles";
import type { IncidentName } from "./plan";
import type { IncidentRecord } from "./record";

export type Verdict = "met" | "missed" | "inconclusive";
type Trials = readonly IncidentRecord[];

interface Finding {
  /** Undefined if the trials cannot show whether the goal is met. */
  readonly isMet: boolean | undefined;
  readonly summary: string;
  /** The ratio that the goal limits. */
  readonly ratio?: number;
}

export interface Goal {
  readonly id: string;
  readonly incident: string;
  readonly goal: string;
  readonly includes: (trial: IncidentRecord) => boolean;
  /** Receives the completed trials, of which there is at least one. */
  readonly evaluate: (trials: Trials) => Finding;
}

const MAX_LAG_RATIO = 2;
const MAX_RESTART_RATIO = 1.5;
/** A primary that does not wait is unavailable for most of the backlog, and a switchover for a small part of it. */
const MAX_BACKLOG_RATIO = 0.25;
const MIN_STALLS_RIDDEN_OUT = 19 / 20;
/** Clients also wait for kube-proxy and for their own timeouts, which the cluster cannot see. */
const MIN_REPORTED_RATIO = 0.5;

const count = (trials: Trials, matches: (trial: IncidentRecord) => unknown): number =>
  trials.filter(matches).length;
const formatShare = (trials: Trials, matches: (trial: IncidentRecord) => unknown): string =>
  `${count(trials, matches)} of ${trials.length}`;
const select = (trials: Trials, incident: IncidentName): Trials =>
  trials.filter((trial) => trial.incident === incident);
const listDowntimes = (trials: Trials): number[] => trials.flatMap(({ downtimeMs }) => downtimeMs ?? []);
const formatSeconds = (ms: number): string => (ms / 1_000).toFixed(1);

function formatTimes(values: readonly number[]): string {
  const times = computePercentiles(values);
  if (!times) return "not measured";
  if (times.n === 1) return `${formatSeconds(times.max)} s`;
  return `${formatSeconds(Math.min(...values))} to ${formatSeconds(times.max)} s (median ${formatSeconds(times.p50)})`;
}

function evaluatePool(trials: Trials): Finding {
  const isAffected = ({ poolReadOnlyErrors = 0 }: IncidentRecord): boolean => poolReadOnlyErrors > 0;
  const stuck = count(trials, ({ poolRecovered }) => !poolRecovered);
  return {
    isMet: stuck === 0 && !trials.some(isAffected),
    summary: `error 1290 in ${formatShare(trials, isAffected)}; did not recover in ${stuck}`,
  };
}

/** Compares the slowest trials, because a median would hide a laggard that wins half of the elections. */
const evaluateOneLaggard =
  (withLag: IncidentName, withoutLag: IncidentName) =>
  (trials: Trials): Finding => {
    const lagged = select(trials, withLag);
    const exempt = lagged.filter(({ onlyLaggardHadLastCommits }) => onlyLaggardHadLastCommits);
    const judged = listDowntimes(lagged.filter((trial) => !exempt.includes(trial)));
    const plain = listDowntimes(select(trials, withoutLag));
    const ratio =
      judged.length > 0 && plain.length > 0 ? Math.max(...judged) / Math.max(...plain) : undefined;
    const unknown = count(lagged, ({ onlyLaggardHadLastCommits }) => onlyLaggardHadLastCommits === undefined);
    const exemptTimes = exempt.length === 0 ? "" : `, which took ${formatTimes(listDowntimes(exempt))}`;
    return {
      isMet: ratio === undefined ? undefined : ratio <= MAX_LAG_RATIO,
      ratio,
      summary: [
        `with lag ${formatTimes(judged)}`,
        `without ${formatTimes(plain)}`,
        `the laggard became primary in ${formatShare(lagged, ({ winner }) => winner === "laggard")}`,
        `only it had the last commits in ${exempt.length}${exemptTimes}`,
        ...(unknown > 0 ? [`that could not be seen in ${unknown}`] : []),
      ].join("; "),
    };
  };

/** A trial shows nothing if waiting for the whole backlog would also have met the goal. */
function evaluateRestart(trials: Trials): Finding {
  const ratio = Math.max(...trials.map(({ downtimeMs = Infinity, restartMs = 0 }) => downtimeMs / restartMs));
  const isTooShort = ({ backlogMs = 0, restartMs = 0 }: IncidentRecord): boolean =>
    backlogMs <= MAX_RESTART_RATIO * restartMs;
  const tooShort = count(trials, isTooShort);
  return {
    isMet: ratio > MAX_RESTART_RATIO ? false : tooShort < trials.length / 2 || undefined,
    ratio,
    summary: [
      formatTimes(listDowntimes(trials)),
      `restart ${formatTimes(trials.flatMap(({ restartMs }) => restartMs ?? []))}`,
      ...(tooShort > 0 ? [`the backlog was too short in ${tooShort}`] : []),
    ].join("; "),
  };
}

/** A trial shows nothing if the replicas had caught up before the primary would have stopped in any case. */
function evaluateTermination(all: Trials): Finding {
  const trials = all.filter(({ backlogMs = 0 }) => backlogMs > 0);
  const ratios = trials.map(({ downtimeMs = Infinity, backlogMs = 0 }) => downtimeMs / backlogMs);
  const ratio = ratios.length === 0 ? undefined : Math.max(...ratios);
  return {
    isMet:
      ratio !== undefined && ratio > MAX_BACKLOG_RATIO ? false : trials.length === all.length || undefined,
    ratio,
    summary: [
      `deleted ${formatTimes(listDowntimes(select(trials, "deleted-both-lag")))}`,
      `evicted ${formatTimes(listDowntimes(select(trials, "evicted-both-lag")))}`,
      `backlog ${formatTimes(trials.flatMap(({ backlogMs }) => backlogMs ?? []))}`,
      ...(trials.length < all.length ? [`the backlog was too short in ${all.length - trials.length}`] : []),
    ].join("; "),
  };
}

function evaluateGroup(trials: Trials): Finding {
  const [crashes, switchovers] = [select(trials, "group-killed"), select(trials, "group-switchover")];
  const formatDowntime = (some: Trials): string =>
    `${some.some(({ capped }) => capped) ? "at least " : ""}${formatTimes(listDowntimes(some))}`;
  const isMissed = trials.some(
    ({ capped, causeNamed, switchoverRefused }) => capped || !causeNamed || switchoverRefused === false,
  );
  return {
    isMet: isMissed ? false : (crashes.length > 0 && switchovers.length > 0) || undefined,
    summary: [
      `crash ${formatDowntime(crashes)}`,
      `switchover ${formatDowntime(switchovers)}, refused in ${formatShare(switchovers, (trial) => trial.switchoverRefused)}`,
      `cause named in ${formatShare(trials, ({ causeNamed }) => causeNamed)}`,
    ].join("; "),
  };
}

/** A stall that began with a lengthened election timeout is too easy to ride out, so it does not count. */
function evaluateStalls(all: Trials): Finding {
  const trials = all.filter(({ timeoutLengthened }) => !timeoutLengthened);
  const isRiddenOut = ({ mysqldKills, clientErrors }: IncidentRecord): boolean =>
    mysqldKills === 0 && clientErrors === 0;
  return {
    isMet:
      trials.length === 0 ? undefined : count(trials, isRiddenOut) / trials.length >= MIN_STALLS_RIDDEN_OUT,
    summary: [
      `ridden out in ${formatShare(trials, isRiddenOut)}`,
      `a kill in ${count(trials, ({ mysqldKills }) => mysqldKills)}`,
      `client errors in ${count(trials, ({ clientErrors }) => clientErrors)}`,
      `pause ${formatTimes(listDowntimes(trials))}`,
      ...(all.length > trials.length
        ? [`${all.length - trials.length} more began with a lengthened timeout`]
        : []),
    ].join("; "),
  };
}

function evaluateClones(trials: Trials): Finding {
  const failovers = trials.filter(({ elections }) => elections);
  const cloned = (incident: IncidentName): string =>
    formatShare(select(failovers, incident), ({ clones }) => clones);
  return {
    isMet: trials.some(({ clones }) => clones) ? false : failovers.length > 0 || undefined,
    summary: `a clone after ${cloned("long-cut")} cuts and ${cloned("port-blocked")} blocked ports; no failover in ${trials.length - failovers.length} more`,
  };
}

function evaluateReportedOutage(all: Trials): Finding {
  const trials = all.filter(({ reportedMs }) => reportedMs !== undefined);
  const ratios = trials
    .filter(({ reportedIsMinimum }) => !reportedIsMinimum)
    .map(({ reportedMs = 0, downtimeMs = Infinity }) => reportedMs / downtimeMs);
  return {
    isMet: trials.length === 0 ? undefined : ratios.every((ratio) => ratio >= MIN_REPORTED_RATIO),
    ratio: ratios.length === 0 ? undefined : Math.min(...ratios),
    summary: [
      `clients ${formatTimes(listDowntimes(trials))}`,
      `reported ${formatTimes(trials.map(({ reportedMs = 0 }) => reportedMs))}`,
      `marked as a minimum in ${formatShare(trials, ({ reportedIsMinimum }) => reportedIsMinimum)}`,
    ].join("; "),
  };
}

/** The goal applies from this load average upwards. */
const MIN_CONTENDED_LOAD = 10;

function evaluateContention(trials: Trials): Finding {
  const sum = (some: Trials, field: "watchdogKills" | "mysqldKills"): number =>
    some.reduce((total, trial) => total + (trial[field] ?? 0), 0);
  const [formations, minutes] = [select(trials, "formation"), select(trials, "minute-of-writes")];
  const isContended = (computePercentiles(trials.map(({ load }) => load))?.p50 ?? 0) >= MIN_CONTENDED_LOAD;
  return {
    isMet: sum(trials, "watchdogKills") + sum(trials, "mysqldKills") > 0 ? false : isContended || undefined,
    summary: [
      `watchdog kills: ${sum(formations, "watchdogKills")} in ${formatCount(formations.length, "formation")}, ${sum(minutes, "watchdogKills")} in ${formatCount(minutes.length, "minute")}`,
      `kills of any kind: ${sum(trials, "mysqldKills")}`,
    ].join("; "),
  };
}

function evaluateRows(trials: Trials): Finding {
  const total = (field: "acknowledged" | "lost" | "divergent"): number =>
    trials.reduce((sum, trial) => sum + (trial[field] ?? 0), 0);
  return {
    isMet: total("lost") + total("divergent") === 0,
    summary: `${total("lost")} of ${total("acknowledged")} rows missing; ${formatCount(total("divergent"), "member")} diverged`,
  };
}

const inRow =
  (row: number) =>
  (trial: IncidentRecord): boolean =>
    trial.row === row;

export const GOALS: readonly Goal[] = [
  {
    id: "1",
    incident: "A pool that ignores error 1290, in rows 2 to 7",
    goal: "It never gets that error, and recovers by itself",
    includes: ({ row }) => row !== 8,
    evaluate: evaluatePool,
  },
  {
    id: "2a",
    incident: "One replica lags; mysqld is killed",
    goal: `The slowest is within ${MAX_LAG_RATIO} times the slowest without lag`,
    includes: ({ incident }) => incident === "killed" || incident === "killed-one-lags",
    evaluate: evaluateOneLaggard("killed-one-lags", "killed"),
  },
  {
    id: "2b",
    incident: "One replica lags; the node is lost",
    goal: `The slowest is within ${MAX_LAG_RATIO} times the slowest without lag`,
    includes: ({ incident }) => incident === "lost" || incident === "lost-one-lags",
    evaluate: evaluateOneLaggard("lost-one-lags", "lost"),
  },
  {
    id: "3",
    incident: "Both replicas lag; mysqld is killed",
    goal: `Each is within ${MAX_RESTART_RATIO} times the old primary's restart`,
    includes: inRow(3),
    evaluate: evaluateRestart,
  },
  {
    id: "4",
    incident: "Both replicas lag; the pod is deleted or evicted",
    goal: `Each is within ${MAX_BACKLOG_RATIO} times the backlog`,
    includes: inRow(4),
    evaluate: evaluateTermination,
  },
  {
    id: "5",
    incident: "Readers hold up an ALTER in a group; a crash or a switchover",
    goal: "Writes resume unaided, the switchover is refused and the status names the cause",
    includes: inRow(5),
    evaluate: evaluateGroup,
  },
  {
    id: "6",
    incident: "A freeze or a cut of 0.7 to 2 s",
    goal: "No kill and no client error in 19 of 20",
    includes: inRow(6),
    evaluate: evaluateStalls,
  },
  {
    id: "7a",
    incident: "A cut of 4 to 6 s, or a blocked replication port",
    goal: "No clone",
    includes: inRow(7),
    evaluate: evaluateClones,
  },
  {
    id: "7b",
    incident: "The outage that the status reports for these",
    goal: `At least ${MIN_REPORTED_RATIO} times the clients' outage, or marked as a minimum`,
    includes: inRow(7),
    evaluate: evaluateReportedOutage,
  },
  {
    id: "8",
    incident: "CPU contention",
    goal: `No kill at a load average of ${MIN_CONTENDED_LOAD} or more`,
    includes: inRow(8),
    evaluate: evaluateContention,
  },
  {
    id: "all",
    incident: "Every trial",
    goal: "No acknowledged row is lost",
    includes: () => true,
    evaluate: evaluateRows,
  },
];

export interface GoalResult {
  readonly verdict: Verdict;
  readonly summary: string;
  readonly ratio?: number;
  /** The number of completed trials. */
  readonly n: number;
  readonly failed: number;
  /** The lowest and highest one-minute load average. */
  readonly load: readonly [number, number];
}

/** Returns undefined if no trial ran. A failed trial may be the product's fault, so it prevents "met". */
export function evaluateGoal(goal: Goal, trialsOfBuild: Trials): GoalResult | undefined {
  const trials = trialsOfBuild.filter(goal.includes);
  if (trials.length === 0) return undefined;
  const completed = trials.filter(({ failed }) => failed === undefined);
  const failed = trials.length - completed.length;
  const { isMet, summary, ratio }: Finding =
    completed.length === 0 ? { isMet: undefined, summary: "no trial completed" } : goal.evaluate(completed);
  const loads = trials.map(({ load }) => load);
  const unlessMissed = isMet && failed === 0 ? "met" : "inconclusive";
  return {
    verdict: isMet === false ? "missed" : unlessMissed,
    summary,
    ratio: ratio === undefined ? undefined : Math.round(ratio * 100) / 100,
    n: completed.length,
    failed,
    load: [Math.min(...loads), Math.max(...loads)],
  };
}
