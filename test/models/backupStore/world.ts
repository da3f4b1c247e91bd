/** The state of a simulation: one store, the sites that use it, and the model of what is true. */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { KubeObject } from "../../../lib/kube/objects";
import type { ApiServer } from "./apiServer";
import { DAY_MS, Model, type History, type SiteName } from "./model";
import type { Archiver, Controller } from "./product";
import type { ScheduleSettings } from "./steps";
import { MemoryStore } from "./store";

/** A Kubernetes cluster with an operator and, unless that has been deleted, the MySQL cluster `shop`. */
export interface Site {
  readonly name: SiteName;
  readonly kube: ApiServer;
  controller: Controller;
  archiver?: Archiver;
  isArchiverDown?: boolean;
  history?: History;
  schedule: ScheduleSettings;
  /** Absent while archiving is disabled. */
  archiveKeepDays?: number;
  readonly skewMs: { controller: number; archiver: number };
  /** Since when the schedule and the controller's clock have been as they are. */
  steadySinceMs: number;
}

export interface RunningRestore {
  readonly description: string;
  /** The objects that its plan reads. */
  readonly objectKeys: readonly string[];
  /** Its request and its pod. */
  readonly objects: readonly KubeObject[];
}

export type RuleName =
  | "2: the last backup of a history stays"
  | "2: a backup stays until its policy expires it"
  | "2: an intact snapshot stays usable"
  | "2: the times within archive.keep stay restorable"
  | "2: the current data stays restorable without snapshots and guests"
  | "2: a running restore keeps its objects"
  | "3: the reported window can be restored"
  | "3: a hole is reported within an hour"
  | "3: a restore returns the rows of its target"
  | "3: a restorable target is not refused"
  | "3: a new history gets a backup"
  | "3: a suspended schedule takes no backup"
  | "4: a folder has one writer"
  | "4: a restore of production never returns a copy's rows";

/** Counts what a simulation exercised, because rules that never apply prove nothing. */
export const createTally = () => ({
  days: 0,
  backupsTaken: 0,
  backupsExpired: 0,
  segmentsPruned: 0,
  restoresPlanned: 0,
  restoresOfFormerHistories: 0,
  restoresRefused: 0,
  slowRestores: 0,
  holesReported: 0,
  newHistories: 0,
});
export type Tally = ReturnType<typeof createTally>;

/** It is in the past, so that a restore never waits for the archive to reach its target. */
const START_MS = Date.parse("2020-01-01T12:00:00Z");

export class StoreSimulation {
  nowMs = START_MS;
  readonly model = new Model();
  readonly store = new MemoryStore(() => this.nowMs);
  readonly sites = new Map<SiteName, Site>();
  /** The site that first wrote to each folder. */
  readonly writerByFolder = new Map<string, SiteName>();
  /** The objects that the store has lost, and when. */
  readonly lostKeys = new Map<string, number>();
  lastLossMs = -Infinity;
  restore: RunningRestore | undefined;
  readonly tally = createTally();
  readonly transcript: string[] = [];
  /** The first violation of each rule. */
  readonly violations = new Map<RuleName, string>();
  private uidCounter = 0;

  get production(): Site {
    return this.sites.get("production")!;
  }

  get days(): number {
    return (this.nowMs - START_MS) / DAY_MS;
  }

  createUid(): string {
    const serial = (++this.uidCounter).toString(16).padStart(8, "0");
    return `${serial}-0000-4000-8000-0000${serial}`;
  }

  log(text: string): void {
    this.transcript.push(`${formatTimestamp(this.nowMs)}  ${text}`);
  }

  recordViolation(rule: RuleName, detail: string): void {
    if (this.violations.has(rule)) return;
    this.violations.set(rule, detail);
    this.log(`VIOLATION of rule ${rule}. ${detail}`);
  }
}

export const formatTimestamp = (ms: number): string => new Date(ms).toISOString().replace(".000", "");

export const listBackupResources = ({ kube }: Site): MySQLBackup[] => kube.all<MySQLBackup>("MySQLBackup");
