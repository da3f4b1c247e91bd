/** What the benchmark records about each trial. Times are in milliseconds. */
import type { BuildName, PlannedTrial } from "./plan";

/** The measurements that only some incidents have. */
export interface IncidentFindings {
  /** How long the faster replica needed for the UPDATE. In rows 3 and 4, this counts from the fault, or from the end of an eviction's drain delay. */
  readonly backlogMs?: number;
  /** Row 2: the new primary is the lagging replica, another replica or the former primary. */
  readonly winner?: "laggard" | "replica" | "former";
  /** Row 2: only the lagging replica had received the last commits. Absent if that could not be read. */
  readonly onlyLaggardHadLastCommits?: boolean;
  /** Row 3: the time from the kill until the former primary's mysqld was running again. */
  readonly restartMs?: number;
  /** Row 4: how often a disruption budget refused the eviction. */
  readonly refusedEvictions?: number;
  /** Row 5: writes were still blocked when the benchmark closed the readers, so the downtime is a minimum. */
  readonly capped?: boolean;
  readonly switchoverRefused?: boolean;
  /** The agent's response to a switchover that it refused. */
  readonly refusal?: string;
  /** Row 5: the cluster's status named a reader's connection. */
  readonly causeNamed?: boolean;
  /** Rows 6 and 7: how long the fault lasted. */
  readonly faultMs?: number;
  /** Row 7: the outage in `status.lastFailover`. */
  readonly reportedMs?: number;
  readonly reportedIsMinimum?: boolean;
  /** Row 8: the kills that the supervisors' logs attribute to the watchdog. */
  readonly watchdogKills?: number;
  /** Row 8: how often the watchdog suspended mysqld. */
  readonly suspensions?: number;
}

export interface ClientFindings {
  /** The longest gap between acknowledged commits, across all clients. */
  readonly downtimeMs?: number;
  /** All errors, except that writers outside the pool may reach their own short timeouts. */
  readonly clientErrors?: number;
  /** How many of the pool's writes failed with error 1290. */
  readonly poolReadOnlyErrors?: number;
  /** Every connection of the pool committed again after the incident. */
  readonly poolRecovered?: boolean;
}

export interface TrialMeasurements extends IncidentFindings, ClientFindings {
  readonly acknowledged?: number;
  /** Acknowledged rows that a member lacks. */
  readonly lost?: number;
  readonly divergent?: number;
  /** By how much the term increased. */
  readonly elections?: number;
  /** How many mysqld processes ended, including any that the fault ended. */
  readonly mysqldKills?: number;
  readonly clones?: number;
  /** A replica had lengthened its election timeout before the fault (protocol.md, Lease). */
  readonly timeoutLengthened?: boolean;
  /** The number of rows in the table without a key. */
  readonly backlogRows?: number;
}

export interface IncidentRecord extends PlannedTrial, TrialMeasurements {
  readonly build: BuildName;
  readonly commit: string;
  /** The start of the trial, in RFC 3339 format. */
  readonly at: string;
  readonly trialMs: number;
  /** The one-minute load average at the end of the trial. */
  readonly load: number;
  /** Why the trial has no measurements. */
  readonly failed?: string;
  /** The folder with the members' logs, if they were kept. */
  readonly logs?: string;
}
