/** Creates scheduled backups and deletes expired ones, independently of the cluster's reconcile. */
import { clockOf, faultOfTimes, type Clock, type TimesFault } from "../../../api/kinds/clock";
import { LABEL } from "../../../api/kinds/labels";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import {
  MYSQLBACKUPSCHEDULE_KIND,
  type MySQLBackupSchedule,
  type MySQLBackupScheduleStatus,
} from "../../../api/kinds/mysqlbackupschedule";
import { API_VERSION } from "../../../api/kinds/names";
import { isUndone } from "../../../kube/errors";
import { recordEvents } from "../../../kube/events";
import { refOf, type KubeObject } from "../../../kube/objects";
import { mergePatch } from "../../../kube/patch";
import type { Kube } from "../../../kube/port";
import { withOwnWords } from "../../../kube/trim";
import { ObjectLoop, type LoopPorts } from "../../records/loop";
import { clusterKeyOf } from "../../records/openRecords";
import type { BackupBook, Expectation } from "./book";
import { BACKUPS, scheduleOf, type Needed } from "./kind";
import {
  decideSchedule,
  expectedSince,
  lastSuccess,
  noLongerKept,
  saidOfLast,
  stalledStatus,
} from "./schedule";
import { errorText } from "../../../api/kinds/errorText";

type Schedule = MySQLBackupSchedule & KubeObject;

export class Schedules {
  readonly loop: ObjectLoop<Schedule>;

  constructor(
    private readonly ports: LoopPorts,
    private readonly book: BackupBook,
    private readonly isNeeded?: Needed,
  ) {
    this.loop = new ObjectLoop<Schedule>(
      {
        kind: MYSQLBACKUPSCHEDULE_KIND,
        trim: withOwnWords,
        isDue,
        run: (schedule, now) => this.look(schedule, now),
      },
      ports,
    );
  }

  /** `backups` must be every MySQLBackup. */
  async sweep(backups: readonly MySQLBackup[]): Promise<void> {
    const now = this.ports.now();
    const made = new Map<string, MySQLBackup[]>();
    for (const backup of backups) {
      const key = `${backup.metadata.namespace}/${scheduleOf(backup) ?? ""}`;
      made.set(key, [...(made.get(key) ?? []), backup]);
    }
    const expected: Expectation[] = [];
    for (const schedule of await this.loop.sweep()) {
      const own = made.get(keyOf(schedule)) ?? [];
      const clock = clockIn(schedule);
      const since = clock && expectedSince(schedule, clock, now);
      const { namespace } = schedule.metadata;
      if (since) expected.push({ cluster: clusterKeyOf(schedule), namespace, sinceMs: since.getTime() });
      const isNews =
        (lastSuccess(own) !== undefined && lastSuccess(own) !== schedule.status?.lastSuccess) ||
        saidIn(schedule)?.endsWith(saidOfLast(own)) === false;
      if (isNews || noLongerKept(schedule, own, now, this.isNeeded).length > 0) this.loop.add(schedule);
    }
    this.book.expect(expected);
  }

  private async look(schedule: Schedule, now: Date): Promise<undefined> {
    const { kube } = this.ports;
    if (schedule.metadata.deletionTimestamp !== undefined) return;
    const { name, namespace } = schedule.metadata;
    const fault = faultOfTimes(schedule.spec);
    if (fault)
      return this.write(schedule, stalledStatus(schedule, { message: textOf(schedule, fault) }, now));
    const own = await kube.list<MySQLBackup & KubeObject>({
      apiVersion: API_VERSION,
      kind: MYSQLBACKUP_KIND,
      namespace,
      labels: { [LABEL.schedule]: name },
      trim: (object) => BACKUPS.trim(object) as KubeObject,
    });
    const { make, remove, status, events } = decideSchedule(schedule, own, {
      clock: clockOf(schedule.spec),
      now,
      ...(this.isNeeded && { isNeeded: this.isNeeded }),
    });
    const refusal = make && (await this.make(make));
    for (const backup of remove) await removeBackup(kube, backup);
    const { nextRun } = status;
    const next = nextRun !== undefined && { nextRun };
    await this.write(
      schedule,
      refusal === undefined
        ? status
        : stalledStatus({ ...schedule, status }, { message: refusal, ...next }, now),
    );
    const refused = refusal === undefined ? [] : [{ reason: "Failed", message: refusal } as const];
    await recordEvents(this.ports, schedule, [...events, ...refused], now);
  }

  private async write(schedule: Schedule, status: MySQLBackupScheduleStatus): Promise<undefined> {
    const patch = mergePatch(schedule.status, status);
    if (patch) await this.ports.kube.patchStatus(refOf(schedule), patch, schedule.metadata.resourceVersion);
  }

  /**
   * Returns an error message if the backup is rejected. An existing backup is from an earlier reconcile that
   * could not record it.
   */
  private async make(backup: MySQLBackup): Promise<string | undefined> {
    try {
      await this.ports.kube.create(backup);
      return undefined;
    } catch (error) {
      // An immediate retry would be rejected too, so leave it to the next scheduled run.
      if (isUndone(error)) return `Failed to create MySQLBackup ${backup.metadata.name}: ${errorText(error)}`;
      throw error;
    }
  }
}

/** Overrides the backup's deletionPolicy, which applies only to manual deletion. */
export async function removeBackup(kube: Pick<Kube, "patch" | "delete">, backup: MySQLBackup): Promise<void> {
  const ref = refOf(backup);
  if (backup.spec.deletionPolicy !== "delete") await kube.patch(ref, { spec: { deletionPolicy: "delete" } });
  await kube.delete(ref, backup.metadata.uid);
}

/** Returns undefined unless the schedule is ready. Otherwise it has a more important problem to report. */
const saidIn = ({ status }: Schedule): string | undefined =>
  status?.conditions?.find((one) => one.type === "Ready" && one.status === "True")?.message;

const keyOf = ({ metadata }: Schedule): string => `${metadata.namespace}/${metadata.name}`;

/**
 * A schedule is due when it has changed, its next run has arrived, or this release accepts what another
 * rejected.
 */
function isDue(schedule: Schedule, now: Date): boolean {
  const { metadata, spec, status } = schedule;
  if (metadata.deletionTimestamp !== undefined) return false;
  if (status?.phase === undefined || status.observedGeneration !== metadata.generation) return true;
  if (spec.suspend === true) return false;
  if (status.nextRun === undefined) return clockIn(schedule)?.next(now) !== undefined;
  return Date.parse(status.nextRun) <= now.getTime();
}

/** An invalid schedule that bypassed admission must not abort the sweep of the others. */
function clockIn({ spec }: Schedule): Clock | undefined {
  return faultOfTimes(spec) ? undefined : clockOf(spec);
}

const textOf = ({ spec }: Schedule, { field, what }: TimesFault): string =>
  `spec.${field}: ${what}; got ${spec[field] ?? ""}. No backups are created until this is corrected.`;
