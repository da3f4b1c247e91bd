/**
 * Finalises a deleted MySQLBackup. If its data must be deleted too, a small Job does that without the cluster
 * or a mysqld. No Job can be created in a terminating namespace, so there the finalizer is removed
 * immediately and the remaining data is logged.
 */
import { admits } from "../../../api/kinds/allowedNamespaces";
import type { StoreJobConfig } from "../../../api/wire/backups";
import { FINALIZER, LABEL, MANAGER } from "../../../api/kinds/labels";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { clusterNamespaceOf } from "../../../api/kinds/object";
import type { NamedStore } from "../../../api/kinds/storePlace";
import type { Settings } from "../../cluster/settings";
import { recordEvents } from "../../../kube/events";
import { refOf, type KubeObject } from "../../../kube/objects";
import { mergePatch } from "../../../kube/patch";
import { rfc3339 } from "../../../kube/time";
import type { LoopKind, LoopPorts } from "../../records/loop";
import { releaseRecord } from "../../records/store";
import type { RunResult } from "../../run/queue";
import { ensureFullStop } from "../jobs/progress";
import { jobOf } from "./begin";
import { CLEANING_SECONDS, storeJob, type JobInput } from "../jobs/jobs";
import { BACKUPS } from "./kind";
import { ensureJob, isLeavingNamespace, jobRefusal, readJob, removeJob } from "../jobs/launch";
import { lookAtJob } from "../jobs/look";
import { configOf, findPlace, type FoundPlace } from "../jobs/places";
import { isEnded, undeleted } from "./record";
import { removeSnapshot } from "./snapshot";
import { storeIn } from "../jobs/source";

type Backup = MySQLBackup & KubeObject;
const LOOK_MS = 3_000;
const PAUSE_MS = 60_000;
const PAUSE_MAX_MS = 6 * 3_600_000;

export const removal = (ports: LoopPorts, settings: Settings): LoopKind<Backup> => ({
  kind: MYSQLBACKUP_KIND,
  trim: (object) => BACKUPS.trim(object) as KubeObject,
  isDue: isHeld,
  run: async (backup, now) => (isHeld(backup) ? new Removal(ports, settings, now).run(backup) : undefined),
});

function isHeld({ metadata }: Backup): boolean {
  return metadata.deletionTimestamp !== undefined && (metadata.finalizers ?? []).includes(FINALIZER);
}

/** Describes the Job that deletes the backup's data from the store. */
export function inputOf(backup: Backup, store: FoundPlace, path: string): Omit<JobInput, "owner"> {
  const namespace = clusterNamespaceOf(backup);
  const config: StoreJobConfig = { store: configOf(store.place), path };
  return {
    name: `${jobOf(backup, namespace).name}-data`,
    namespace,
    labels: { [LABEL.managedBy]: MANAGER, [LABEL.component]: "cleaning" },
    command: "delete",
    config,
    store,
    deadlineSeconds: CLEANING_SECONDS,
  };
}

class Removal {
  constructor(
    private readonly ports: LoopPorts,
    private readonly settings: Settings,
    private readonly now: Date,
  ) {}

  async run(backup: Backup): Promise<RunResult | undefined> {
    const { kube, log } = this.ports;
    const { path, location = "" } = backup.status ?? {};
    // An unfinished backup is cancelled, and its partial data is always deleted.
    const isWhole = isEnded(backup);
    if (!isWhole) await removeJob(kube, jobOf(backup, clusterNamespaceOf(backup)));
    await this.dropSnapshot(backup);
    const isWanted =
      !isWhole || (backup.spec.deletionPolicy === "delete" && backup.status?.phase === "Succeeded");
    if (path === undefined || !isWanted) return this.release(backup);
    try {
      return await this.removeData(backup, path);
    } catch (error) {
      if (!isLeavingNamespace(error)) throw error;
      log?.warn(
        { backup: backup.metadata.name, location },
        "leaving the backup data in the store because the namespace is being deleted",
      );
      return this.release(backup);
    }
  }

  private async dropSnapshot(backup: Backup): Promise<void> {
    const isRetained = isEnded(backup) && backup.spec.deletionPolicy !== "delete";
    if (backup.status?.snapshot === undefined || isRetained) return;
    await removeSnapshot(this.ports.kube, backup, clusterNamespaceOf(backup));
  }

  private async release(backup: Backup): Promise<undefined> {
    await releaseRecord(this.ports.kube, backup);
  }

  private async removeData(backup: Backup, path: string): Promise<RunResult | undefined> {
    const { kube } = this.ports;
    const { location = path, retryAt = "" } = backup.status ?? {};
    const waitMs = Date.parse(retryAt) - this.now.getTime();
    if (waitMs > 0) return { requeueAfterMs: waitMs };
    const place = await this.placeOf(backup);
    if (!place) {
      await this.tell(
        backup,
        "Failed",
        `The backup data at ${location} was not deleted because its store is no longer defined or accessible. Delete the data manually.`,
      );
      return this.release(backup);
    }
    const input = inputOf(backup, place, path);
    const job = await readJob(kube, input);
    if (!job) return this.begin(backup, input);
    const { seen } = await lookAtJob<object>(kube, job, { at: input, now: this.now });
    if (seen.is === "done") {
      await this.tell(backup, "Succeeded", `Deleted ${location}.`);
      await removeJob(kube, input);
      return this.release(backup);
    }
    if (seen.is === "failed") {
      await removeJob(kube, input);
      return this.putOff(backup, seen.why);
    }
    if (seen.is === "waiting" && seen.isHindered) await this.note(backup, `Waiting for ${seen.why}.`);
    return { requeueAfterMs: LOOK_MS };
  }

  private async begin(backup: Backup, input: Omit<JobInput, "owner">): Promise<RunResult> {
    const { apiVersion, kind, metadata } = backup;
    const owner = { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? "" };
    const made = storeJob({ ...input, owner }, this.settings);
    const isHome = metadata.namespace === input.namespace;
    // Kubernetes treats an owner in another namespace as deleted and would collect the Job. Its TTL removes
    // it instead.
    const { ownerReferences: _owner, ...free } = made.metadata;
    try {
      await ensureJob(this.ports.kube, isHome ? made : { ...made, metadata: free }, input);
    } catch (error) {
      const waitsFor = jobRefusal(error);
      if (waitsFor === undefined) throw error;
      return this.putOff(backup, `Waiting for ${waitsFor}.`);
    }
    return { requeueAfterMs: LOOK_MS };
  }

  /** The store may be unavailable for a long time, so each delay equals the time already spent trying. */
  private async putOff(backup: Backup, why: string): Promise<RunResult> {
    const triedMs = this.now.getTime() - Date.parse(backup.metadata.deletionTimestamp ?? "");
    const pauseMs = Math.min(PAUSE_MAX_MS, Math.max(PAUSE_MS, triedMs || 0));
    const retryAt = rfc3339(new Date(this.now.getTime() + pauseMs));
    await this.tell(backup, "Failed", await this.note(backup, why, retryAt));
    return { requeueAfterMs: pauseMs };
  }

  /** Writes the error to the backup's status and returns the message. */
  private async note(backup: Backup, why: string, retryAt?: string): Promise<string> {
    const { location = "" } = backup.status ?? {};
    const again = retryAt === undefined ? "" : ` Retrying at ${retryAt}.`;
    const message = `Could not delete ${location}: ${ensureFullStop(why)}${again} Set spec.deletionPolicy: retain to delete the MySQLBackup and keep its data.`;
    const status = undeleted(backup, { message, ...(retryAt !== undefined && { retryAt }) }, this.now);
    const patch = mergePatch(backup.status, status);
    if (patch) await this.ports.kube.patchStatus(refOf(backup), patch);
    return message;
  }

  /**
   * Resolves the backup's store. The backup's status is trusted only when the Secrets are in the backup's own
   * namespace, where its author can use them anyway. For a cluster in another namespace, the store comes from
   * the cluster's spec, and only a path that this backup created is deleted.
   */
  private async placeOf(backup: Backup): Promise<FoundPlace | undefined> {
    const { kube } = this.ports;
    const namespace = clusterNamespaceOf(backup);
    const store = storeIn(backup);
    const isHome = namespace === backup.metadata.namespace;
    const isOwn = backup.status?.path?.endsWith(`-${backup.metadata.uid?.slice(0, 8) ?? ""}`) === true;
    const named = isHome ? store : isOwn ? await this.storeOf(backup, store.name) : undefined;
    const place = named && (await findPlace(kube, named, namespace));
    return place && !("waitsFor" in place) ? place : undefined;
  }

  private async storeOf({ spec, metadata }: Backup, name: string): Promise<NamedStore | undefined> {
    const { clusterNamespace: namespace, cluster } = spec;
    const ref = { apiVersion: API_VERSION, kind: "MySQLCluster", namespace, name: cluster };
    const found = await this.ports.kube.get<MySQLCluster>(ref);
    if (!found || !admits(found, metadata.namespace)) return undefined;
    return found.spec.backup?.stores?.find((one) => one.name === name);
  }

  private tell(backup: Backup, reason: "Succeeded" | "Failed", message: string): Promise<void> {
    return recordEvents(this.ports, backup, [{ reason, message }], this.now);
  }
}
