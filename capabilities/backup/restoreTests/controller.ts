/**
 * Runs the restore tests of MySQLBackupSchedules (ADR 71). They have a queue of their own, so that a failing
 * test never delays a backup. Each step is recorded in the status before its effect.
 */
import { findAccessDenial } from "../../../api/kinds/access";
import { LABEL } from "../../../api/kinds/labels";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { MYSQLBACKUPSCHEDULE_KIND, type MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { getClusterNamespace } from "../../../api/kinds/object";
import type { RestoreTestRun, RestoreTestStatus } from "../../../api/kinds/restoreTest";
import { recordKubeEvents } from "../../../lib/kube/events";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import { computeMergePatch } from "../../../lib/kube/patch";
import { formatRfc3339 } from "../../../lib/kube/time";
import { withoutThirdPartyMetadata } from "../../../lib/kube/trim";
import { toDefaultedCluster, type DefaultedCluster } from "../../core/cluster/cluster";
import type { ControllerSettings } from "../../core/cluster/settings";
import { PerObjectController, type ObjectControllerDependencies } from "../../core/records/objectController";
import type { ReconcileResult } from "../../core/queue/queue";
import { removeJob } from "../jobs/launch";
import { advanceRestoreTest, getRestoreTestJobRef } from "./job";
import { chooseBackupToTest } from "./recoveryPoint";
import {
  buildObservedTestStatus,
  buildWaitingTestStatus,
  needsRestoreTestReconcile,
  planRestoreTest,
  type RestoreTestObservation,
} from "./status";

type Schedule = MySQLBackupSchedule & KubeObject;

const POLL_INTERVAL_MS = 10_000;

export class RestoreTestController {
  readonly loop: PerObjectController<Schedule>;
  /** All schedules as of the last sweep. Undefined before the first one. */
  schedules: readonly Schedule[] | undefined;
  /** The tests in progress, by the UID of their schedule. */
  private readonly runningTests = new Map<string | undefined, { schedule: Schedule; run: RestoreTestRun }>();

  constructor(
    private readonly dependencies: ObjectControllerDependencies,
    private readonly settings: ControllerSettings,
  ) {
    this.loop = new PerObjectController<Schedule>(
      {
        kind: MYSQLBACKUPSCHEDULE_KIND,
        trim: withoutThirdPartyMetadata,
        isDue: needsRestoreTestReconcile,
        run: (schedule, now) => this.reconcile(schedule, now),
      },
      dependencies,
    );
  }

  /** Until the first sweep any backup may be under test, so none is deleted. */
  isUnderTest({ metadata: { namespace, name } }: MySQLBackup): boolean {
    if (this.schedules === undefined) return true;
    return [...this.runningTests.values()].some(
      ({ schedule, run }) => schedule.metadata.namespace === namespace && run.backup === name,
    );
  }

  async sweep(): Promise<void> {
    const before = [...this.runningTests];
    const schedules = await this.loop.sweep();
    // The list may be older than what a reconcile has recorded meanwhile.
    for (const schedule of schedules) if (!this.runningTests.has(schedule.metadata.uid)) this.track(schedule);
    this.schedules = schedules;
    for (const [uid, { schedule, run }] of before) {
      if (schedules.some(({ metadata }) => metadata.uid === uid)) continue;
      // A schedule in another namespace cannot own its Job, so Kubernetes does not delete it.
      await removeJob(this.dependencies.kube, getRestoreTestJobRef(schedule, run));
      this.runningTests.delete(uid);
    }
  }

  private track(schedule: Schedule): void {
    const run = schedule.status?.restoreTest?.current;
    if (run) this.runningTests.set(schedule.metadata.uid, { schedule, run });
    else this.runningTests.delete(schedule.metadata.uid);
  }

  private async reconcile(stored: Schedule, now: Date): Promise<ReconcileResult | undefined> {
    this.track(stored);
    if (stored.metadata.deletionTimestamp !== undefined) return undefined;
    const planned = planRestoreTest(stored, now);
    if (!planned) return this.cleanUp(stored, now);
    const isDue = planned.phase === "Pending" && !planned.current;
    const status = isDue ? await this.chooseBackup(stored, planned, now) : planned;
    const schedule = await this.writeStatus(stored, status);
    const { current: run } = status;
    if (!run) return undefined;
    if (status.phase === "CleaningUp") return this.cleanUp(schedule, now);
    const observed = buildObservedTestStatus(status, run, await this.advance(schedule, run, now), now);
    const written = await this.writeStatus(schedule, observed);
    if (observed.phase !== "CleaningUp" || !observed.lastResult) return { requeueAfterMs: POLL_INTERVAL_MS };
    const { reason, message } = observed.lastResult;
    await recordKubeEvents(
      this.dependencies,
      written,
      [{ reason: reason === "Succeeded" ? reason : "Failed", message }],
      now,
    );
    return this.cleanUp(written, now);
  }

  private async chooseBackup(
    schedule: Schedule,
    status: RestoreTestStatus,
    now: Date,
  ): Promise<RestoreTestStatus> {
    const { cluster: name } = schedule.spec;
    const cluster = await this.readCluster(schedule);
    if ("waitsFor" in cluster) return buildWaitingTestStatus(status, cluster.waitsFor);
    if (cluster.spec.paused === true)
      return buildWaitingTestStatus(status, `cluster ${name} to be resumed (spec.paused)`);
    const backups = await this.dependencies.kube.list<MySQLBackup>({
      apiVersion: API_VERSION,
      kind: MYSQLBACKUP_KIND,
      namespace: schedule.metadata.namespace,
      labels: { [LABEL.cluster]: name },
    });
    const backup = chooseBackupToTest(schedule, cluster, backups, now);
    if (backup)
      return { ...status, current: { backup: backup.metadata.name, startTime: formatRfc3339(now) } };
    return buildWaitingTestStatus(
      status,
      `a successful backup of the current data of ${name} that matches spec.template`,
    );
  }

  private async advance(schedule: Schedule, run: RestoreTestRun, now: Date): Promise<RestoreTestObservation> {
    const cluster = await this.readCluster(schedule);
    if ("waitsFor" in cluster)
      return {
        kind: "failed",
        reason: "RestoreFailed",
        message: `It was cancelled, because it needs ${cluster.waitsFor}.`,
      };
    const { kube } = this.dependencies;
    return advanceRestoreTest({ kube, settings: this.settings, now, schedule, cluster, run });
  }

  /** An assertion can read every database, so a test needs the same trust as a restore. */
  private async readCluster(schedule: Schedule): Promise<DefaultedCluster | { readonly waitsFor: string }> {
    const metadata = { namespace: getClusterNamespace(schedule), name: schedule.spec.cluster };
    const ref = { apiVersion: API_VERSION, kind: "MySQLCluster", ...metadata };
    const cluster = await this.dependencies.kube.get<MySQLCluster>(ref);
    const denial = findAccessDenial(schedule, "restore", cluster ?? { metadata });
    if (denial) return denial;
    return cluster
      ? toDefaultedCluster(cluster)
      : { waitsFor: `cluster ${metadata.name}, which does not exist` };
  }

  /** Deletes the Job with its volume, and then releases the backup. */
  private async cleanUp(schedule: Schedule, now: Date): Promise<undefined> {
    const { current, ...restoreTest } = schedule.status?.restoreTest ?? {};
    if (current) await removeJob(this.dependencies.kube, getRestoreTestJobRef(schedule, current));
    await this.writeStatus(schedule, planRestoreTest({ ...schedule, status: { restoreTest } }, now));
  }

  private async writeStatus(
    schedule: Schedule,
    restoreTest: RestoreTestStatus | undefined,
  ): Promise<Schedule> {
    const { metadata } = schedule;
    const status = { ...schedule.status, restoreTest };
    const patch = computeMergePatch(schedule.status, status);
    if (!patch) return schedule;
    const { kube } = this.dependencies;
    const stored = await kube.patchStatus(toObjectRef(schedule), patch, metadata.resourceVersion);
    const { resourceVersion } = stored.metadata;
    const written = { ...schedule, metadata: { ...metadata, resourceVersion }, status };
    this.track(written);
    return written;
  }
}
