/** Turns a form submission into the same resource that the equivalent plugin command creates. */
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { MYSQLCLUSTER_KIND } from "../../../api/kinds/mysqlcluster";
import { MYSQLOPERATION_KIND } from "../../../api/kinds/mysqloperation";
import { MYSQLRESTORE_KIND } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import type { KubeObject, Ref } from "../../../kube/objects";
import { backupOf, checkStore } from "../../plugin/acts/backups";
import { operationOf } from "../../plugin/acts/operations";
import { clusterOf, QUESTIONS, type Answers, type Question } from "../../plugin/create/cluster";
import { misused } from "../../plugin/frame/failure";
import { newestFor, type Target } from "../../plugin/restore/backups";
import { restoredCluster, restoreOf } from "../../plugin/restore/objects";
import { specChange } from "../model/change";
import { TASKS, type Wish } from "../model/wish";
import { clusterIn, type Room } from "./answers";

export type Deed =
  | { readonly object: KubeObject }
  /** A merge patch for an existing object. */
  | { readonly ref: Ref; readonly change: object };

/** @throws CliError if the body is not a valid request */
export function readWish(body: unknown): Wish {
  const { task, namespace, name, fields } = (body ?? {}) as Partial<Wish>;
  const isText = (value: unknown): value is string => typeof value === "string";
  const texts = Object.values(fields ?? {});
  if (!isText(task) || !isText(namespace) || !isText(name) || !texts.every(isText))
    throw misused("invalid request: task, namespace, name and all fields must be strings");
  if (!(TASKS as readonly string[]).includes(task)) throw misused(`unknown task ${task}`);
  return { task, namespace, name, fields: fields ?? {} };
}

/** @throws CliError if a field is invalid or the cluster does not exist */
export async function deedOf(room: Room, { task, namespace, name, fields }: Wish): Promise<Deed> {
  const own = (kind: string): Ref => ({ apiVersion: API_VERSION, kind, namespace, name });
  if (task === "create")
    return { object: clusterOf(answersIn(name, fields), namespace, given(fields, "storageClass")) };
  if (task === "cancel") return { ref: own(MYSQLOPERATION_KIND), change: { spec: { cancel: true } } };
  if (task === "accept" || task === "revert")
    return { ref: own(MYSQLRESTORE_KIND), change: { spec: { conclude: task } } };
  if (task === "change") {
    const spec = specChange(fields);
    if (!spec) throw misused("No changes yet.");
    return { ref: own(MYSQLCLUSTER_KIND), change: { spec } };
  }
  const cluster = await clusterIn(room, new URLSearchParams({ namespace, name }));
  const nowMs = room.nowMs();
  if (task === "switchover") {
    const to = given(fields, "to");
    return { object: operationOf(cluster, { type: "switchover", ...(to && { switchover: { to } }) }, nowMs) };
  }
  if (task === "backup") {
    const problem = checkStore(cluster, given(fields, "store"));
    if (problem !== undefined) throw misused(problem);
    return { object: backupOf(cluster, backupDetails(fields), nowMs) };
  }
  const origin = await originOf(room, cluster, fields);
  const into = given(fields, "into");
  if (fields["where"] !== "here") {
    if (into === undefined) throw misused("Enter a name for the new cluster.");
    return { object: restoredCluster(cluster, into, origin) };
  }
  if (fields["confirm"] !== name) throw misused(`Type ${name} to confirm that its data will be replaced.`);
  return { object: restoreOf(cluster, { ...origin, databases: namesIn(fields["databases"]) }, nowMs) };
}

/** Returns undefined if the field is empty. */
const given = (fields: Wish["fields"], name: string): string | undefined => fields[name]?.trim() || undefined;

const namesIn = (text = ""): string[] => text.split(/[\s,]+/).filter((name) => name !== "");

function answersIn(name: string, fields: Wish["fields"]): Answers {
  if (name === "") throw misused("Enter a name for the cluster.");
  const questions = Object.keys(QUESTIONS) as Question[];
  const answers = questions.map((one) => [one, given(fields, one) ?? QUESTIONS[one].defaultValue]);
  return { ...(Object.fromEntries(answers) as Answers), name };
}

function backupDetails(fields: Wish["fields"]) {
  const isSnapshot = fields["method"] === "snapshot";
  // The form keeps the hidden list of databases after the method is changed.
  const databases = isSnapshot ? [] : namesIn(fields["databases"]);
  const [store, expires] = [given(fields, "store"), given(fields, "expires")];
  return {
    ...(store !== undefined && { store }),
    ...(isSnapshot && { method: "snapshot" as const }),
    ...((fields["method"] === "dump" || databases.length > 0) && { method: "dump" as const }),
    ...(databases.length > 0 && { databases }),
    ...(expires !== undefined && { expires }),
  };
}

async function originOf(room: Room, cluster: Parameters<typeof newestFor>[1], fields: Wish["fields"]) {
  const [backup, time] = [given(fields, "backup"), given(fields, "time")];
  if (backup !== undefined) return { backup, to: undefined };
  if (time === undefined) throw misused("Choose a point in time or a backup.");
  const to: Target = { time };
  const { namespace } = cluster.metadata;
  const kind = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, namespace } as const;
  const backups = await room.connection.api.list<MySQLBackup>(kind);
  return { backup: newestFor(to, cluster, backups).metadata.name, to };
}
