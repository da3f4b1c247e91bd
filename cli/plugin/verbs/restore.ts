import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { MYSQLRESTORE_KIND, type MySQLRestore } from "../../../api/kinds/mysqlrestore";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { refOf } from "../../../kube/objects";
import { ACT, carryOut } from "../acts/act";
import { clusterProgress } from "../acts/clusters";
import { confirm, YES } from "../acts/confirm";
import { follow } from "../acts/follow";
import { deletion } from "../acts/names";
import { clusterNamed } from "../frame/clusters";
import { EXIT, Failure, misused } from "../frame/failure";
import { verb, type Call } from "../frame/verb";
import { newestFor, type Target } from "../restore/backups";
import { conclusionProgress, restoredCluster, restoreOf, restoreProgress } from "../restore/objects";
import { readTarget, zoneOf } from "../restore/target";

const SWITCHES = {
  to: {
    type: "string",
    value: "TARGET",
    help: "Point in time to restore to. By default only the backup is restored, without replaying binary logs.",
  },
  backup: {
    type: "string",
    value: "BACKUP",
    help: "MySQLBackup to start from. Defaults to the newest one that can reach the target.",
  },
  into: {
    type: "string",
    value: "NAME",
    help: "Restore into a new cluster with this name, leaving the original unchanged.",
  },
  database: {
    type: "string",
    value: "NAME",
    multiple: true,
    help: "Restore only this database, while the others stay available.",
  },
  conclude: {
    type: "string",
    value: "ACTION",
    choices: ["accept", "revert"],
    help: "Finish an in-place restore by keeping the restored data or returning to the previous data.",
  },
  ...YES,
  ...ACT,
} as const;

type RestoreCall = Call<typeof SWITCHES>;

export const restore = verb({
  name: "restore",
  help: "Restore a backup or recover to a point in time",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  description: [
    "Without --into, the restore replaces the cluster's data after asking for confirmation. You can revert it until you accept it with --conclude.",
    'The target is a time, "latest", a GTID such as uuid:23, or "before uuid:23". Times are in your local time zone unless you specify one, as in "2026-11-21 09:41 +01:00" or "9:41 Europe/Berlin".',
  ],
  examples: `
# Restore into a new cluster
kubectl porpoise restore shop --to="yesterday 23:10" --into=shop-restored
# Restore in place
kubectl porpoise restore shop --to=14:05
# Restore one database in place
kubectl porpoise restore shop --to="10 min ago" --database=orders
# Accept an in-place restore after checking the data
kubectl porpoise restore shop --conclude=accept`,
  async run(call) {
    const { conclude: how, into, to, database: databases } = call.switches;
    if (into !== undefined && databases.length > 0)
      throw misused("--into restores all databases; omit --database");
    const nowMs = call.world.nowMs();
    const meant = readTarget(to, { nowMs, zone: zoneOf(call.world.environment) });
    const cluster = await clusterNamed(call, call.words[0]);
    if (how !== undefined) return conclude(call, cluster, how as Conclusion);
    const backup = await backupFor(call, cluster, meant.to);
    call.output.note(`Recovery target: ${meant.description}`);
    call.output.note(
      `Base backup: ${backup.metadata.name}, completed at ${backup.status?.endTime ?? "an unknown time"}`,
    );
    const origin = { backup: backup.metadata.name, to: meant.to };
    return into === undefined
      ? inPlace(call, cluster, restoreOf(cluster, { ...origin, databases }, nowMs))
      : intoNew(call, restoredCluster(cluster, into, origin));
  },
});

async function backupFor(call: RestoreCall, cluster: MySQLCluster, to: Target): Promise<MySQLBackup> {
  const { api } = await call.connect();
  const { namespace } = cluster.metadata;
  const kind = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, namespace } as const;
  const { backup: name } = call.switches;
  if (name === undefined) return newestFor(to, cluster, await api.list<MySQLBackup>(kind));
  const named = await api.get<MySQLBackup>({ ...kind, name });
  if (named) return named;
  throw new Failure(`MySQLBackup ${name} not found in namespace ${namespace}`, EXIT.absent);
}

async function intoNew(call: RestoreCall, object: MySQLCluster): Promise<number> {
  const { name } = object.metadata;
  const cancel = deletion(object.kind, object.metadata);
  const next = (): string[] => [
    `To check the data, run: kubectl porpoise sql ${name} -n ${object.metadata.namespace}`,
  ];
  return carryOut(call, { object, progressOf: clusterProgress, cancel, next });
}

async function inPlace(call: RestoreCall, cluster: MySQLCluster, object: MySQLRestore): Promise<number> {
  const { name, namespace } = cluster.metadata;
  if (!call.switches["dry-run"]) {
    const what = object.spec.databases?.join(", ") ?? "all data";
    call.output.note(
      `This replaces ${what} of cluster ${name} in namespace ${namespace}. You can revert the restore until you accept it.`,
    );
    await confirm(call, name);
  }
  const conclusion = `kubectl porpoise restore ${name} -n ${namespace} --conclude=`;
  return carryOut(call, {
    object,
    progressOf: restoreProgress,
    cancel: deletion(object.kind, object.metadata),
    next: () => [
      "Check the restored data, then run one of:",
      `  ${conclusion}accept`,
      `  ${conclusion}revert`,
    ],
  });
}

type Conclusion = NonNullable<MySQLRestore["spec"]["conclude"]>;

async function conclude(call: RestoreCall, cluster: MySQLCluster, how: Conclusion): Promise<number> {
  const { api } = await call.connect();
  const { name, namespace } = cluster.metadata;
  const all = await api.list<MySQLRestore>({ apiVersion: API_VERSION, kind: MYSQLRESTORE_KIND, namespace });
  const waiting = all.find(
    ({ spec, status }) => spec.cluster === name && status?.phase === "AwaitingConclusion",
  );
  if (!waiting)
    throw new Failure(
      `cluster ${name} has no restore that is waiting to be accepted or reverted`,
      EXIT.absent,
    );
  const change = { spec: { conclude: how } };
  if (call.switches["dry-run"]) {
    if (call.switches["dry-run"] === "server") await api.tryPatch(refOf(waiting), change);
    call.output.show({ ...waiting, spec: { ...waiting.spec, ...change.spec } }, () => [
      `would set spec.conclude to ${how} on MySQLRestore ${waiting.metadata.name}`,
    ]);
    return EXIT.done;
  }
  call.output.note(
    how === "accept"
      ? `This permanently deletes the data that cluster ${name} had before the restore.`
      : `This returns cluster ${name} to its data from before the restore. Everything written since the restore is lost.`,
  );
  await confirm(call, name);
  const told = await api.patch<MySQLRestore>(refOf(waiting), change);
  if (call.switches["no-wait"]) return EXIT.done;
  const ended = await follow(call, told, { progressOf: conclusionProgress });
  if (ended) call.output.show(ended.last ?? told, () => [ended.result]);
  return EXIT.done;
}
