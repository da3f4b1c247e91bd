/** Gives drills a backup store that outlives their namespace, and takes backups. */
import { chmodSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { MySQLBackup } from "../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../api/kinds/names";
import { getSandboxPaths } from "../../sandbox/config";
import { applyManifests, kubectl, kubectlJson } from "../../sandbox/kube";
import { readCluster } from "../kit/cluster/read";
import type { DrillContext } from "./context";
import { DRILL_CLUSTER_NAME } from "./drillCluster";

const stores = [{ name: "main", pvc: { claimName: "backups" } }];
export const WITH_ARCHIVE = { backup: { stores, archive: { interval: "5s" } } };
export const WITHOUT_ARCHIVE = { backup: { stores, archive: { enabled: false } } };

export const getStoreDirectory = ({ namespace }: DrillContext): string =>
  join(getSandboxPaths().state, "drill-stores", namespace);

export const breakStore = (drill: DrillContext): void => chmodSync(getStoreDirectory(drill), 0o000);
export const repairStore = (drill: DrillContext): void => chmodSync(getStoreDirectory(drill), 0o777);

/** All nodes share one file system, so a host directory behaves like an NFS share. */
export async function provideStore(drill: DrillContext, namespace = drill.namespace): Promise<void> {
  const path = getStoreDirectory(drill);
  mkdirSync(path, { recursive: true });
  repairStore(drill);
  const size = { storage: "5Gi" };
  const common = { accessModes: ["ReadWriteMany"], storageClassName: "" };
  await applyManifests([
    {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: namespace },
      spec: { ...common, capacity: size, hostPath: { path } },
    },
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "backups", namespace },
      spec: { ...common, volumeName: namespace, resources: { requests: size } },
    },
  ]);
  drill.cleanups.push(
    () => kubectl(["delete", "persistentvolume", namespace, "--wait=false"]),
    () => rmSync(path, { recursive: true, force: true, maxRetries: 3 }),
  );
}

/** Runs `kubectl wait` or `kubectl delete`, which may take longer than other commands are allowed to. */
export const runWaitingKubectl = (namespace: string, ...args: readonly string[]): Promise<string> =>
  kubectl(["-n", namespace, ...args, "--timeout=5m"], { timeoutMs: 320_000 });

/** Builds a resource that refers to the drill's cluster. */
export const buildResource = (kind: string, metadata: object, spec: object = {}) => ({
  apiVersion: API_VERSION,
  kind,
  metadata,
  spec: { cluster: DRILL_CLUSTER_NAME, ...spec },
});

export const listBackups = async (namespace: string): Promise<readonly MySQLBackup[]> =>
  (await kubectlJson<{ items: MySQLBackup[] }>(["-n", namespace, "get", "mysqlbackups"])).items;

/** Returns the status of the successful backup. */
export async function takeBackup(drill: DrillContext, name: string, spec: object = {}, labels: object = {}) {
  await drill.apply(buildResource("MySQLBackup", { name, labels }, spec));
  await runWaitingKubectl(drill.namespace, "wait", `mysqlbackup/${name}`, "--for=jsonpath={.status.endTime}");
  const { status = {} } = await kubectlJson<MySQLBackup>(["-n", drill.namespace, "get", "mysqlbackup", name]);
  expect(status.phase, JSON.stringify(status.conditions)).toBe("Succeeded");
  return status;
}

/**
 * Stops the writer, and returns an archived time that follows all its commits. `afterwards` writes something that
 * a recovery to that time must not contain.
 */
export async function archiveAllCommits(
  drill: DrillContext,
  afterwards?: () => Promise<unknown>,
): Promise<string> {
  await drill.stopWriter();
  const { writerLogs } = drill;
  const time = new Date().toISOString();
  await afterwards?.();
  const untilMs = Date.now();
  // An idle archive reports its progress rarely. The rows of this writer are not checked.
  await drill.startWriter();
  await drill.waitUntil("the archive", async () => {
    const { restorableTo = "" } = (await readCluster(drill.cluster))?.status?.backup ?? {};
    return Date.parse(restorableTo) > untilMs || `restorableTo is ${restorableTo}`;
  });
  await drill.stopWriter();
  drill.writerLogs = writerLogs;
  return time;
}
