/** Deletes everything that the acceptance test has created, also after a failure or Ctrl-C. */
import { setTimeout as sleep } from "node:timers/promises";
import type { V1PersistentVolume } from "@kubernetes/client-node";
import { MYSQLBACKUP_KIND } from "../../../api/kinds/mysqlbackup";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { getErrorMessage } from "../../../utils/errorMessage";
import { toObjectRef, type KubeObject, type Pod, type TypedKubeObject } from "../../../lib/kube/objects";
import { buildRunningProgress, buildSucceededProgress } from "../../plugin/actions/progress";
import { CliError } from "../../plugin/framework/errors";
import { QUICKSTART_CLUSTER_NAME } from "../quickstart/clients";
import { buildFolderDeletionPod, locateStoreFolder } from "./store";
import { runPod, waitForOutcome, type AcceptanceRun } from "./testRun";

type Volume = TypedKubeObject<V1PersistentVolume>;

/** Returns a run whose waits Ctrl-C does not end. A second Ctrl-C terminates the process. */
export function ignoreInterrupt(run: AcceptanceRun): AcceptanceRun {
  const { host } = run.call;
  const pause = (ms: number): Promise<void> => (host.signal.aborted ? sleep(ms) : host.pause(ms));
  return { ...run, call: { ...run.call, host: { ...host, signal: new AbortController().signal, pause } } };
}

/** A failed step does not prevent the next. @throws CliError that names what is left */
export async function cleanUp(run: AcceptanceRun): Promise<string> {
  const { namespace } = run.state;
  if (!namespace) return "Nothing was created";
  const lines: string[] = [];
  let hasFailed = false;
  for (const step of [deleteClustersAndFolder, deleteNamespaceAndVolumes]) {
    try {
      lines.push(...(await step(run, namespace)));
    } catch (error) {
      hasFailed = true;
      lines.push(getErrorMessage(error));
    }
  }
  if (hasFailed) throw new CliError(lines.join("\n"));
  return lines.join("\n");
}

async function deleteClustersAndFolder(run: AcceptanceRun): Promise<string[]> {
  const { api, namespace, state } = run;
  const ref = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND, namespace, name: QUICKSTART_CLUSTER_NAME };
  const cluster = await api.get<MySQLCluster>(ref);
  if (!cluster) return [];
  const folder = cluster.status?.backupFolder;
  const location = folder && (await locateStoreFolder(run, folder));
  if (!folder || !location || !state.storeProbe) {
    await deleteClusters(run);
    return [];
  }
  try {
    await deleteClusters(run);
    await runPod(run, buildFolderDeletionPod(state.storeProbe, folder));
  } catch (error) {
    throw new CliError(`${location} was not deleted: ${getErrorMessage(error)}`);
  }
  return [`Deleted ${location}`];
}

/** Waits for the pods too, because the archiver writes to the store until it has stopped. */
async function deleteClusters(run: AcceptanceRun): Promise<void> {
  const { api, namespace } = run;
  await waitForOutcome(run, async () => {
    const lists = [MYSQLBACKUP_KIND, MYSQLCLUSTER_KIND].map((kind) =>
      api.list({ apiVersion: API_VERSION, kind, namespace }),
    );
    const objects = (await Promise.all(lists)).flat();
    for (const object of objects)
      if (object.metadata.deletionTimestamp === undefined) await api.delete(toObjectRef(object));
    const pods = await api.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace });
    const running = pods.filter(({ status }) => status?.phase !== "Succeeded" && status?.phase !== "Failed");
    return getDeletionProgress([...objects, ...running]);
  });
}

const getDeletionProgress = ([first]: readonly KubeObject[]) =>
  first
    ? buildRunningProgress(`Waiting for the deletion of ${first.kind} ${first.metadata.name}`)
    : buildSucceededProgress("deleted");

async function deleteNamespaceAndVolumes(run: AcceptanceRun, namespace: KubeObject): Promise<string[]> {
  const { api } = run;
  const ref = toObjectRef(namespace);
  let kept: string[] = [];
  await waitForOutcome(run, async () => {
    const remaining = await api.get(ref);
    if (remaining && !remaining.metadata.deletionTimestamp) await api.delete(ref, namespace.metadata.uid);
    const volumes = await api.list<Volume>({ apiVersion: "v1", kind: "PersistentVolume" });
    const used = volumes.filter(({ spec }) => spec?.claimRef?.namespace === ref.name);
    const own = used.filter((volume) => wasProvisionedFor(namespace, volume));
    kept = used.filter((volume) => !own.includes(volume)).map(({ metadata }) => metadata.name);
    for (const volume of own.filter(({ spec }) => spec?.persistentVolumeReclaimPolicy === "Retain"))
      await api.patch(toObjectRef(volume), { spec: { persistentVolumeReclaimPolicy: "Delete" } });
    return getDeletionProgress([...(remaining ? [remaining] : []), ...own]);
  });
  const note = `These PersistentVolumes were not provisioned for the test, and are kept: ${kept.join(", ")}`;
  return [`Deleted namespace ${ref.name} and its volumes`, ...(kept.length > 0 ? [note] : [])];
}

/** A volume that the test only bound, or that an earlier namespace of the same name left, belongs to the user. */
function wasProvisionedFor(namespace: KubeObject, { metadata }: Volume): boolean {
  const getCreationMs = ({ creationTimestamp = "" }: KubeObject["metadata"]) => Date.parse(creationTimestamp);
  const isDynamic = metadata.annotations?.["pv.kubernetes.io/provisioned-by"] !== undefined;
  return isDynamic && getCreationMs(metadata) >= getCreationMs(namespace.metadata);
}
