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
  to: { type: "string", value: "TIME", help: "a moment; the backup as it is if absent" },
  backup: {
    type: "string",
    value: "BACKUP",
    help: "begin with this one; the newest that leads there if absent",
  },
  into: {
    type: "string",
    value: "NAME",
    help: "make a new cluster of this name, and leave the old one alone",
  },
  database: {
    type: "string",
    value: "NAME",
    multiple: true,
    help: "only this one, while the others stay in use",
  },
  conclude: {
    type: "string",
    value: "HOW",
    choices: ["accept", "revert"],
    help: "after a restore in place: keep the restored data, or go back",
  },
  ...YES,
  ...ACT,
} as const;

type RestoreCall = Call<typeof SWITCHES>;

export const restore = verb({
  name: "restore",
  help: "Go back to a backup, or to any moment since",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  more: `
kubectl porpoise restore shop --to="yesterday 23:10" --into=shop-restored    a new cluster
kubectl porpoise restore shop --to=14:05                      in place: replaces the data, and asks first
kubectl porpoise restore shop --to="10 min ago" --database=orders
kubectl porpoise restore shop --conclude=accept               once you have looked at the data

A time is one of your own time zone, unless it says another: "2026-11-21 09:41 +01:00", "9:41 Europe/Berlin".
--to also takes latest, a transaction (uuid:23), and "before uuid:23".`,
  async run(call) {
    const { conclude: how, into, to, database: databases } = call.switches;
    if (into !== undefined && databases.length > 0)
      throw misused("--into takes the whole cluster: leave --database out");
    const nowMs = call.world.nowMs();
    const meant = readTarget(to, { nowMs, zone: zoneOf(call.world.environment) });
    const cluster = await clusterNamed(call, call.words[0]);
    if (how !== undefined) return conclude(call, cluster, how as Conclusion);
    const backup = await backupFor(call, cluster, meant.to);
    call.output.note(`To: ${meant.told}`);
    call.output.note(
      `From: backup ${backup.metadata.name}, of ${backup.status?.endTime ?? "a time not known"}`,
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
  throw new Failure(`there is no MySQLBackup ${name} in namespace ${namespace}`, EXIT.absent);
}

async function intoNew(call: RestoreCall, object: MySQLCluster): Promise<number> {
  const { name } = object.metadata;
  const cancel = deletion(object.kind, object.metadata);
  const next = (): string[] => [
    `Check the data: kubectl porpoise sql ${name} -n ${object.metadata.namespace}`,
  ];
  return carryOut(call, { object, progressOf: clusterProgress, cancel, next });
}

async function inPlace(call: RestoreCall, cluster: MySQLCluster, object: MySQLRestore): Promise<number> {
  const { name, namespace } = cluster.metadata;
  if (!call.switches["dry-run"]) {
    const what = object.spec.databases?.join(", ") ?? "all data";
    call.output.note(
      `This replaces ${what} of ${name} in ${namespace}. Until you conclude it, you can go back.`,
    );
    await confirm(call, name);
  }
  const conclusion = `kubectl porpoise restore ${name} -n ${namespace} --conclude=`;
  return carryOut(call, {
    object,
    progressOf: restoreProgress,
    cancel: deletion(object.kind, object.metadata),
    next: () => [`Look at the data, then: ${conclusion}accept, or ${conclusion}revert`],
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
  if (!waiting) throw new Failure(`no restore of ${name} waits for its conclusion`, EXIT.absent);
  const change = { spec: { conclude: how } };
  if (call.switches["dry-run"]) {
    if (call.switches["dry-run"] === "server") await api.tryPatch(refOf(waiting), change);
    call.output.show({ ...waiting, spec: { ...waiting.spec, ...change.spec } }, () => [
      `would set spec.conclude: ${how} of MySQLRestore ${waiting.metadata.name}`,
    ]);
    return EXIT.done;
  }
  call.output.note(
    how === "accept"
      ? `This deletes the data of ${name} from before the restore.`
      : `This brings back the data of ${name} from before the restore; what was written since is lost.`,
  );
  await confirm(call, name);
  const told = await api.patch<MySQLRestore>(refOf(waiting), change);
  if (call.switches["no-wait"]) return EXIT.done;
  const cancel = "nothing can, once it is told";
  const ended = await follow(call, told, { progressOf: conclusionProgress, cancel });
  if (ended) call.output.show(ended.last ?? told, () => [ended.result]);
  return EXIT.done;
}
