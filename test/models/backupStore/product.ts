/** The only file that calls the product: its controller, its archiver and its planning of restores. */
import { setImmediate as settle } from "node:timers/promises";
import { formatHistoryPath, getBackupFolder } from "../../../api/kinds/backupFolder";
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { countGtids, parseGtidSet } from "../../../api/mysql/gtid";
import { getCurrentHistory } from "../../../api/plan/recoverableBackups";
import { formatSegmentNumber, type ArchiveSegment } from "../../../api/wire/archive";
import type { ArchiveHolds } from "../../../api/wire/archiveHolds";
import type { ArchiveGap, ArchiveState } from "../../../api/wire/archiveState";
import { buildBackupPath, type RestoreTarget } from "../../../api/wire/backups";
import { getTimelineId, type ArchiveTimeline } from "../../../api/wire/timeline";
import { listHeldPaths } from "../../../capabilities/backup/archive/holds";
import { ArchiveProgressCache } from "../../../capabilities/backup/archive/progressCache";
import { buildArchiveConditions } from "../../../capabilities/backup/archive/recoverable";
import { createRequiredBackupCheck } from "../../../capabilities/backup/archive/requiredBackups";
import { buildArchiveStatus } from "../../../capabilities/backup/archive/status";
import { choosePathTime } from "../../../capabilities/backup/backups/backupTimes";
import { chooseBase } from "../../../capabilities/backup/backups/chooseBase";
import { findDeletionWait } from "../../../capabilities/backup/backups/dependants";
import { BackupHistoryCache } from "../../../capabilities/backup/backups/historyCache";
import { buildTimelineStatus } from "../../../capabilities/backup/backups/newHistory";
import { createOpenBackupIndex } from "../../../capabilities/backup/backups/reconciler";
import {
  buildStartedBackupStatus,
  buildSucceededBackupStatus,
  withBackupType,
} from "../../../capabilities/backup/backups/status";
import { BackupSweeper } from "../../../capabilities/backup/backups/sweep";
import { buildIdentityPatch, hasClusterId } from "../../../capabilities/core/cluster/lifecycle/identity";
import { chooseBackupFolder } from "../../../capabilities/core/cluster/lifecycle/identityFolder";
import type { ClusterStatusContext } from "../../../capabilities/core/reconciler/statusFacts";
import { CliError } from "../../../cli/plugin/framework/errors";
import { selectBaseBackup } from "../../../cli/plugin/restore/backups";
import { getErrorMessage } from "../../../utils/errorMessage";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import {
  addSegmentToProgress,
  getLastArchivedTime,
  listGapsToRecord,
  type ArchiveProgress,
} from "../../../workloads/repository/archive/archiveProgress";
import { ArchiveMaintenance, type ArchiveStoreAccess } from "../../../workloads/archiver/maintenance";
import { BinlogSegmentStore } from "../../../workloads/repository/archive/segments";
import {
  computeArchiveStartPoint,
  getGtidsAfterSegment,
} from "../../../workloads/repository/archive/startPoint";
import { deleteBackupUnlessNeeded } from "../../../workloads/repository/differential/dependants";
import { findBackupToRestore } from "../../../workloads/restore/chooseBackup";
import { planBinlogReplay } from "../../../workloads/restore/replay/planReplay";
import type { BackupObjectStore } from "../../../workloads/store/store";
import { SAMPLE_CONTROLLER_SETTINGS } from "../../kit/controller/fakes";
import type { ApiServer } from "./apiServer";
import * as formats from "./formats";
import type { Backup, History, Segment } from "./model";
import { CLUSTER_KEY, findCluster, findSchedule, NAMESPACE, STORE } from "./resources";

export const getFolder = (cluster: MySQLCluster): string =>
  getBackupFolder(cluster, cluster.status?.clusterId ?? "");

/** One process of the controller, wired as in capabilities/backup/index.ts. */
export class Controller {
  private readonly backups = new BackupHistoryCache();
  private readonly archives = new ArchiveProgressCache();
  private readonly sweeper: BackupSweeper;
  private readonly errors: string[] = [];

  constructor(
    private readonly kube: ApiServer,
    private readonly now: () => Date,
    monotonicNow: () => Date,
  ) {
    const getCluster = () => findCluster(kube) ?? null;
    const isNeededByArchive = createRequiredBackupCheck(this.archives, getCluster, monotonicNow);
    const isUnderTest = ({ metadata }: MySQLBackup) =>
      findSchedule(kube).status?.restoreTest?.current?.backup === metadata.name;
    const record = (details: object, message: string) => {
      if ("error" in details) this.errors.push(`${message}: ${JSON.stringify(details)}`);
    };
    this.sweeper = new BackupSweeper(
      { kube, now, log: { info: () => undefined, warn: record, error: record } },
      SAMPLE_CONTROLLER_SETTINGS,
      {
        openRecords: createOpenBackupIndex(() => true),
        historyCache: this.backups,
        validate: () => [],
        isBackupRequired: (backup) => isNeededByArchive(backup) || isUnderTest(backup),
        getCluster,
        listClusters: () => kube.all<MySQLCluster>("MySQLCluster"),
      },
    );
    // `finalise` takes the place of this loop, which would wait for Jobs.
    this.sweeper.removals.enqueueIfDue = () => undefined;
  }

  /** Records a cluster ID and the folder that goes with it. The cluster may be new, a copy, or restored in place. */
  async assignIdentity(clusterId: string): Promise<void> {
    const cluster = findCluster(this.kube)!;
    const { clusterId: previous = clusterId, formerClusterIds: older = [] } = cluster.status ?? {};
    const formerClusterIds = previous === clusterId ? older : [...older, previous];
    const identity = { clusterId, formerClusterIds, initialised: true };
    const { folder } = chooseBackupFolder(cluster, { ...identity, isNew: !hasClusterId(cluster) });
    await this.kube.patch(toObjectRef(cluster), {
      ...buildIdentityPatch(cluster, identity, { folder }),
      status: {
        clusterId,
        formerClusterIds,
        primary: "shop-0",
        term: 1,
        ...(previous !== clusterId && { backup: null }),
      },
    });
  }

  async answerPruneRequest(request: string): Promise<ArchiveHolds> {
    const context = { kube: this.kube, cluster: findCluster(this.kube)!, now: this.now() };
    const paths = await listHeldPaths(context, { folder: getFolder(context.cluster), store: STORE.name });
    return { request, at: context.now.toISOString(), paths };
  }

  /** Does the part of a cluster's reconcile that turns the archiver's state into the status. */
  reconcile(state: ArchiveState | undefined): void {
    const cluster = findCluster(this.kube);
    const settings = cluster && resolveArchiveSettings(cluster.spec);
    const archive = settings && {
      intervalMs: settings.intervalMs,
      sinceMs: Date.parse(cluster.metadata.creationTimestamp ?? ""),
      state,
      logRetention: { isNeeded: false, retainingMembers: [] },
    };
    this.archives.update(CLUSTER_KEY, archive, cluster?.status?.backup, this.now());
    if (!cluster) return;
    this.backups.setHistory(CLUSTER_KEY, getCurrentHistory(cluster));
    const { clusterId } = cluster.status ?? {};
    const context = { cluster, clusterId, observed: { archive }, now: this.now() } as ClusterStatusContext;
    const status = {
      ...cluster.status,
      backup: {
        ...buildTimelineStatus(cluster.status?.backup, state),
        ...buildArchiveStatus(context).backup,
      },
      conditions: buildArchiveConditions(context),
    };
    this.kube.put({ ...cluster, status } as KubeObject);
  }

  /** Runs the schedules, retention and expiry. */
  async sweep(): Promise<void> {
    await this.sweeper.sweep(this.now());
    await settle();
    if (this.errors.length > 0) throw new Error(this.errors.join("\n"));
  }

  /** Returns the backup with the status that it has when its Job is created. */
  startBackup(backup: MySQLBackup, cluster: MySQLCluster): MySQLBackup {
    const { metadata, spec } = backup;
    const [folder, now] = [getFolder(cluster), this.now()];
    const path = buildBackupPath(folder, choosePathTime(backup, now), metadata.uid ?? "", spec.method);
    const snapshot = spec.method === "snapshot" ? metadata.name : undefined;
    const details = { path, location: `s3://backups/${path}`, store: STORE, source: "shop-0", snapshot };
    const status = buildStartedBackupStatus(backup, details, now);
    if (spec.method !== "clone") return { ...backup, status };
    const siblings = listBackups(this.kube, metadata.namespace);
    const criteria = { history: getCurrentHistory(cluster)!, store: STORE, storeLocation: STORE, now };
    const choice = spec.type === "differential" ? chooseBase(backup, siblings, criteria) : {};
    return { ...backup, status: withBackupType(status, choice) };
  }

  finishBackup(started: MySQLBackup, { path, transactions, startMs, endMs }: Backup): void {
    const result = {
      path,
      gtids: formats.formatGtids(1, transactions.length),
      version: formats.MYSQL_VERSION,
      dataBytes: 1,
      storedBytes: 1,
      begunAt: new Date(startMs).toISOString(),
      endedAt: new Date(endMs).toISOString(),
      base: started.status?.base?.path,
    };
    const finished = { ...started, status: buildSucceededBackupStatus(started, result, this.now()) };
    this.kube.put(finished);
    this.backups.update(finished);
  }

  /** Deletes the data of a deleted MySQLBackup, and releases the object, unless the data is in use. */
  async finalise(backup: MySQLBackup, store: BackupObjectStore): Promise<void> {
    if ((await findDeletionWait(this.kube, backup)) !== undefined) return;
    if (backup.status?.path !== undefined) await deleteBackupUnlessNeeded(store, backup.status.path);
    await this.kube.patch(toObjectRef(backup), { metadata: { finalizers: [] } });
  }
}

const listBackups = (kube: ApiServer, namespace: string | undefined): MySQLBackup[] =>
  kube.all<MySQLBackup>("MySQLBackup").filter(({ metadata }) => metadata.namespace === namespace);

export interface ArchiverSettings {
  readonly store: BackupObjectStore;
  readonly folder: string;
  readonly keepMs: number;
  /** The time on the primary, which is the true time. */
  readonly nowMs: () => number;
  /** The time on the archiver's node. */
  readonly podNowMs: () => number;
  readonly answerPruneRequest: (request: string) => Promise<ArchiveHolds>;
  readonly recordSegment: (segment: Segment) => void;
}

interface Session {
  readonly history: History;
  readonly access: ArchiveStoreAccess;
  progress: ArchiveProgress;
  /** Numbers of transactions: those that are archived, and those that the next segment follows. */
  before: number;
  resumesAfter: number;
  fork?: ArchiveTimeline;
}

/** One archiver pod. Its maintenance is the product's. Its session, which needs MySQL, follows session.ts. */
export class Archiver {
  state: ArchiveState | undefined;
  private session: Session | undefined;
  private readonly maintenance: ArchiveMaintenance;

  constructor(private readonly settings: ArchiverSettings) {
    const { folder: clusterId, keepMs, nowMs, podNowMs } = settings;
    const clock = { now: () => new Date(podNowMs()), monotonicMs: nowMs };
    this.maintenance = new ArchiveMaintenance({ clusterId, keepMs }, clock);
  }

  /** Archives what the primary has committed, maintains the archive and reports. A failure is retried once. */
  async runRound(history: History): Promise<void> {
    await this.attempt(history);
    if (!this.session) await this.attempt(history);
  }

  private async attempt(history: History): Promise<void> {
    const { maintenance, settings } = this;
    try {
      // A rollback restarts mysqld, which ends the session.
      if (this.session?.history !== history) this.session = await this.connect(history);
      const { session } = this;
      await this.archive(session);
      await maintenance.update(session.access, session.progress);
      this.state = maintenance.buildState();
      const request = this.state.pruneRequest;
      if (request !== undefined) {
        await maintenance.prune(session.access, await settings.answerPruneRequest(request));
        this.state = maintenance.buildState();
      }
      session.progress = maintenance.progress;
    } catch (error) {
      if (error instanceof TypeError) throw error;
      this.session = undefined;
      this.state = maintenance.buildState(getErrorMessage(error));
    }
  }

  private async connect(history: History): Promise<Session> {
    const { store, folder, nowMs } = this.settings;
    const access = { store, segments: new BinlogSegmentStore(store, folder) };
    await this.maintenance.load(access);
    const { progress, baseBackups } = this.maintenance;
    const { lastSegment } = progress;
    const { transactions, purgedCount } = history;
    const primary = {
      gtids: parseGtidSet(formats.formatGtids(1, transactions.length)),
      purged: parseGtidSet(formats.formatGtids(1, purgedCount)),
    };
    const held = baseBackups.map(({ gtids }) => parseGtidSet(gtids));
    const before = countGtids(
      computeArchiveStartPoint(lastSegment && getGtidsAfterSegment(lastSegment), held, primary).archivedGtids,
    );
    const expectedAt =
      lastSegment?.gtids === "" ? lastSegment.previous?.committedAt : lastSegment?.lastCommit;
    const found = transactions[before - 1];
    if (found && (expectedAt === undefined || expectedAt === formats.formatTime(found.committedMs)))
      return { history, access, progress, before, resumesAfter: Math.max(before, purgedCount) };
    const fork = { id: getTimelineId(lastSegment) + 1, startedAt: formats.formatTime(nowMs()) };
    return { history, access, progress, before: 0, resumesAfter: transactions.length, fork };
  }

  private async archive(session: Session): Promise<void> {
    const { store, folder, nowMs, recordSegment } = this.settings;
    const { history, access, before, resumesAfter } = session;
    const { length } = history.transactions;
    if (length > before) {
      const transactions = history.transactions.slice(resumesAfter);
      const data = formats.encodeSegmentData(transactions);
      const segment = this.describeSegment(session, data);
      const dataKey = `${folder}/log/${segment.data}`;
      const manifestKey = `${folder}/log/${formatSegmentNumber(segment.number)}.json`;
      if (!(await store.putIfAbsent(manifestKey, Buffer.from(JSON.stringify(segment)))))
        throw new Error(`another archiver has already stored segment ${segment.number}`);
      await store.putIfAbsent(dataKey, data);
      recordSegment({ history, transactions, manifestKey, dataKey });
      Object.assign(session, { before: length, resumesAfter: length, fork: undefined });
      session.progress = addSegmentToProgress(session.progress, segment);
    }
    const number = session.progress.lastSegment?.number ?? 0;
    const at = formats.formatTime(nowMs());
    const lastCheckpoint = { format: 1, at, gtids: formats.formatGtids(1, length), number } as const;
    await access.segments.checkpoints.write(lastCheckpoint);
    await access.segments.checkpoints.flush();
    session.progress = { ...session.progress, lastCheckpoint };
  }

  private describeSegment(session: Session, data: Buffer): ArchiveSegment {
    const { history, progress, before, resumesAfter, fork } = session;
    const { transactions } = history;
    const { lastSegment } = progress;
    const number = (lastSegment?.number ?? 0) + 1;
    const nowMs = this.settings.nowMs();
    const logged = transactions.slice(resumesAfter);
    const firstCommit = formats.formatTime(logged[0]?.committedMs ?? nowMs);
    const lost = formats.formatGtids(before + 1, resumesAfter) || undefined;
    const gaps = [...listGapsToRecord(progress), ...describeGap(session, { lost, number, firstCommit })];
    return {
      format: 1,
      number,
      data: `${formatSegmentNumber(number)}-${nowMs.toString(16)}.binlog.zst`,
      ...formats.describeData(data),
      before: formats.formatGtids(1, before),
      gtids: formats.formatGtids(resumesAfter + 1, transactions.length),
      lost,
      gaps: gaps.length > 0 ? gaps : undefined,
      timeline: fork ?? lastSegment?.timeline,
      previous:
        lost === undefined || fork ? formats.getCommitStamp(transactions[resumesAfter - 1]!) : undefined,
      firstCommit,
      lastCommit: formats.formatTime(logged.at(-1)?.committedMs ?? nowMs),
      serverUuid: formats.SERVER_UUID,
      version: formats.MYSQL_VERSION,
    };
  }
}

function describeGap(
  { progress, fork }: Session,
  { lost, number, firstCommit }: Pick<ArchiveSegment, "lost" | "number" | "firstCommit">,
): ArchiveGap[] {
  if (lost === undefined) return [];
  const gap = { gtids: lost, after: getLastArchivedTime(progress), until: firstCommit, number };
  return [fork ? { ...gap, until: fork.startedAt, fork: { timeline: fork.id, cause: "diverged" } } : gap];
}

export type RestorePlan =
  | { readonly basePath: string; readonly dataKeys: readonly string[]; readonly endOffset?: number }
  | { readonly refusal: string };

/** Plans a restore as a Job does. `path` is that of a backup, a folder or a cluster ID. */
export async function planRestore(
  store: BackupObjectStore,
  path: string,
  to?: RestoreTarget,
): Promise<RestorePlan> {
  try {
    if (to === undefined)
      return { basePath: (await findBackupToRestore(store, { path })).path, dataKeys: [] };
    const config = { store: { kind: "directory", path: "/store" }, data: "/data", path, to } as const;
    const { plan } = await planBinlogReplay(config, { store, key: undefined, signal: AbortSignal.abort() });
    const [folder] = plan.base.path.split("/");
    const dataKeys = plan.segments.map(({ data }) => `${folder}/log/${data}`);
    return { basePath: plan.base.path, dataKeys, endOffset: plan.stopOffset };
  } catch (error) {
    if (error instanceof TypeError) throw error;
    return { refusal: getErrorMessage(error) };
  }
}

/** Plans the restore that `kubectl porpoise restore shop --to=...` requests. */
export async function planPluginRestore(
  store: BackupObjectStore,
  kube: ApiServer,
  to: RestoreTarget,
): Promise<RestorePlan> {
  try {
    const { status } = selectBaseBackup(to, findCluster(kube)!, listBackups(kube, NAMESPACE));
    return await planRestore(store, status?.path ?? "", to);
  } catch (error) {
    if (error instanceof CliError) return { refusal: error.message };
    throw error;
  }
}

/** The path that restores from exactly the folder that the cluster writes to. */
export const getHistoryPath = (cluster: MySQLCluster): string => formatHistoryPath(getFolder(cluster));
