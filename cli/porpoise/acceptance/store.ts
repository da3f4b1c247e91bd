/** Gives the test its own copy of the user's MySQLBackupStore, and deletes what the test has stored (ADR 0093). */
import type { V1Job, V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { ANNOTATION } from "../../../api/kinds/labels";
import {
  MYSQLBACKUPSTORE_KIND,
  type MySQLBackupStore,
  type MySQLBackupStoreSpec,
} from "../../../api/kinds/mysqlbackupstore";
import { API_VERSION } from "../../../api/kinds/names";
import { formatStoreUrl, joinStorePath } from "../../../api/kinds/storeLocation";
import { toObjectRef, type Pod, type TypedKubeObject } from "../../../lib/kube/objects";
import {
  buildFailedProgress,
  buildRunningProgress,
  buildSucceededProgress,
  getConditionMessage,
} from "../../plugin/actions/progress";
import { CliError } from "../../plugin/framework/errors";
import {
  copySecret,
  listPullSecrets,
  POD_SECURITY_LABEL,
  readRequiredObject,
  readStorageClass,
} from "./platform";
import { CheckFailure } from "./report";
import { waitForOutcome, type AcceptanceRun } from "./testRun";
import type { NamespacedName } from "../../plugin/actions/names";

export const TEST_STORE_NAME = "acceptance";
const STORE_TYPE = { apiVersion: API_VERSION, kind: MYSQLBACKUPSTORE_KIND } as const;
/** The controller keeps the probe's Job for at least three seconds. */
const PROBE_POLL_INTERVAL_MS = 250;

/**
 * Moves a bucket's prefix into `folder`. An NFS directory must exist before it is mounted, so there the cluster's
 * own folder is the only separation. Pure.
 */
export function buildTestStoreSpec(source: MySQLBackupStoreSpec, folder: string): MySQLBackupStoreSpec {
  const { allowedNamespaces: _allowed, s3, gcs, azure, ...rest } = source;
  return {
    ...rest,
    ...(s3 && { s3: { ...s3, prefix: joinStorePath(s3.prefix, folder) } }),
    ...(gcs && { gcs: { ...gcs, prefix: joinStorePath(gcs.prefix, folder) } }),
    ...(azure && { azure: { ...azure, prefix: joinStorePath(azure.prefix, folder) } }),
  };
}

export async function checkStore(run: AcceptanceRun): Promise<string> {
  const { api, namespace, state, store: source = { namespace, name: "" } } = run;
  const { spec: original } = await readRequiredObject<MySQLBackupStore>(run, STORE_TYPE, source);
  await copyDependencies(run, original, source.namespace);
  const pod = { imagePullSecrets: listPullSecrets(run), ...original.pod };
  const spec = { ...buildTestStoreSpec(original, run.id), pod };
  const store: MySQLBackupStore = { ...STORE_TYPE, metadata: { name: TEST_STORE_NAME, namespace }, spec };
  await api.create(store);
  const observe = async () => {
    state.storeProbe ??= await readProbePod(run);
    const { status } = (await api.get<MySQLBackupStore>(toObjectRef(store))) ?? {};
    const message = getConditionMessage(status, "Ready") ?? "Waiting for the controller to check the store";
    if (status?.phase === "Unreachable") return buildFailedProgress(message);
    if (status?.phase !== "Ready") return buildRunningProgress(message);
    const where = spec.pvc
      ? `A new claim like ${source.namespace}/${spec.pvc.claimName}`
      : formatStoreUrl(spec);
    return buildSucceededProgress(`${where} is reachable`);
  };
  const result = await waitForOutcome(run, observe, { intervalMs: PROBE_POLL_INTERVAL_MS });
  // Nothing may be written that the cleanup could not delete.
  if (!state.storeProbe)
    throw new CheckFailure(
      "The Job that checked the store ended before it could be read",
      "Run the test again.",
    );
  return result;
}

async function copyDependencies(
  run: AcceptanceRun,
  spec: MySQLBackupStoreSpec,
  storeNamespace: string,
): Promise<void> {
  const { api, namespace } = run;
  const { secretName, s3, httpsProxy, pod, serviceAccountName, pvc, nfs } = spec;
  const secrets = [secretName, s3?.caSecretName, httpsProxy?.secretName, httpsProxy?.caSecretName];
  for (const name of [...secrets, ...(pod?.imagePullSecrets ?? []).map((secret) => secret.name)])
    if (name !== undefined) await copySecret(run, { namespace: storeNamespace, name });
  if (serviceAccountName !== undefined) {
    const type = { apiVersion: "v1", kind: "ServiceAccount" };
    const source = { namespace: storeNamespace, name: serviceAccountName };
    const { name, annotations } = (await readRequiredObject(run, type, source)).metadata;
    // The annotations name the cloud identity.
    await api.apply({ ...type, metadata: { name, namespace, annotations } });
  }
  if (pvc) await createClaimLike(run, { namespace: storeNamespace, name: pvc.claimName });
  // The restricted level forbids NFS volumes.
  if (nfs)
    await api.patch(
      { apiVersion: "v1", kind: "Namespace", name: namespace },
      { metadata: { labels: { [POD_SECURITY_LABEL]: "baseline" } } },
    );
}

/** A claim cannot be mounted from another namespace, so the test uses an empty one of the same kind. */
async function createClaimLike(run: AcceptanceRun, source: NamespacedName): Promise<void> {
  type Claim = TypedKubeObject<V1PersistentVolumeClaim>;
  const type = { apiVersion: "v1", kind: "PersistentVolumeClaim" };
  const { storageClassName, accessModes } = (await readRequiredObject<Claim>(run, type, source)).spec ?? {};
  const { provisioner } = (storageClassName && (await readStorageClass(run, storageClassName))) || {};
  // Otherwise the new claim could bind one of the user's own volumes.
  if (provisioner === undefined || provisioner === "kubernetes.io/no-provisioner")
    throw new CheckFailure(
      `The store's claim ${source.namespace}/${source.name} is not provisioned dynamically, so the test cannot create another like it`,
      "Test another store, or omit --store.",
    );
  const spec = { storageClassName, accessModes, resources: { requests: { storage: run.volumeSize } } };
  const claim: Claim = { ...type, metadata: { name: source.name, namespace: run.namespace }, spec };
  await run.api.create(claim);
}

/** Returns the pod template of the Job with which the controller checks the store, while that Job exists. */
async function readProbePod({ api, namespace }: AcceptanceRun): Promise<Pod | undefined> {
  const jobs = await api.list<TypedKubeObject<V1Job>>({ apiVersion: "batch/v1", kind: "Job", namespace });
  const job = jobs.find(({ metadata }) => metadata.ownerReferences?.[0]?.kind === MYSQLBACKUPSTORE_KIND);
  if (!job?.spec) return undefined;
  const { metadata: { labels = {}, annotations } = {}, spec } = job.spec.template;
  const own = Object.entries(labels).filter(([key]) => !/(^|\/)(controller-uid|job-name)$/.test(key));
  const metadata = { name: "store-cleanup", namespace, labels: Object.fromEntries(own), annotations };
  return { apiVersion: "v1", kind: "Pod", metadata, spec };
}

/** Turns the pod that lists a store into one that deletes `folder` in it. Pure. */
export function buildFolderDeletionPod(probe: Pod, folder: string): Pod {
  const { metadata, spec } = probe;
  const config = metadata.annotations?.[ANNOTATION.job];
  const [container, ...others] = spec?.containers ?? [];
  if (config === undefined || !container?.command?.includes("list"))
    throw new CliError(
      "The store's Job has an unknown form. Use the same release of the CLI and the operator",
    );
  const command = container.command.map((word) => (word === "list" ? "delete" : word));
  const job = JSON.stringify({ ...(JSON.parse(config) as object), path: folder });
  return {
    ...probe,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [ANNOTATION.job]: job } },
    spec: { ...spec, containers: [{ ...container, command }, ...others] },
  };
}

/** Returns the location of a cluster's folder, or undefined if the namespace's deletion removes it anyway. */
export async function locateStoreFolder(run: AcceptanceRun, folder: string): Promise<string | undefined> {
  const ref = { ...STORE_TYPE, namespace: run.namespace, name: TEST_STORE_NAME };
  const store = await run.api.get<MySQLBackupStore>(ref);
  return store && !store.spec.pvc ? formatStoreUrl(store.spec, folder) : undefined;
}
