/**
 * Bootstraps a cluster from SQL (spec.bootstrap.init). A Job runs the SQL before the first instance exists,
 * so it runs once, no application sees a partial result, and a failure leaves nothing behind. Without SQL, no
 * Job is needed.
 */
import type { V1Volume } from "@kubernetes/client-node";
import {
  EXTERNAL_SOURCE_PATH,
  JOB_COMMAND,
  type InitJobConfig,
  type InitSqlSource,
} from "../../../api/wire/backups";
import {
  bootstrapsFromExternalServer,
  bootstrapsWithSql,
  getExternalSourceSpec,
} from "../../../api/kinds/bootstrap";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { replicatesFromExternalServer, formatExternalSourceName } from "../../../api/kinds/externalSource";
import type { MigrationJobConfig } from "../../../api/wire/externalServer";
import { parseProblemCount } from "../../../api/wire/migrationReport";
import { POD_PATHS } from "../../../api/wire/paths";
import { SECRET_FILE_MODE } from "../../core/cluster/pods/security";
import { mountReadOnly, type PodVolumes } from "../../core/cluster/pods/volumes";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { buildStoreConfig, resolveBackupStore, type ResolvedBackupStore } from "../jobs/stores";
import { VOLUME_FILL_PERMISSION, BACKUP_JOB_PERMISSIONS } from "../jobs/permissions";
import { findClusterBackupStore } from "../jobs/restoreSource";
import type { KubeObject, Secret } from "../../../lib/kube/objects";
import type { Reconciler } from "../../core/reconciler/reconciler";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { resolveExternalSource } from "../../core/lookups/externalSource";
import {
  falseCondition,
  trueCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import { bootstrapFirstVolume, getBootstrapError, type BootstrapPlanLookup } from "./firstVolume";
import { selectDataOptions } from "../../../api/mysql/dataOptions";

const SQL_MOUNT_PATH = "/etc/porpoise/sql";

/** Runs before the instances reconciler, as the bootstrap restore does. */
export const bootstrapInitReconciler: Reconciler = {
  name: "init",
  permissions: [...BACKUP_JOB_PERMISSIONS, VOLUME_FILL_PERMISSION],
  runsOnlyWhen: "running",
  podsDependOnIt: true,
  reconcile: reconcileBootstrapInit,
  conditions: buildPreflightConditions,
};

/** With `checkOnly`, the cluster is Stalled whatever the check finds, so this condition gives the outcome. */
function buildPreflightConditions(facts: ClusterStatusContext): ConditionFinding[] {
  if (facts.initialised || getExternalSourceSpec(facts.cluster.spec)?.checkOnly !== true) return [];
  const type = "PreflightPassed";
  const outcome = getBootstrapError(facts);
  if (outcome === undefined)
    return [
      { type, status: "Unknown", reason: "Checking", message: "The preflight check has not ended yet." },
    ];
  const problems = parseProblemCount(outcome);
  if (problems === 0) return [trueCondition(type, outcome)];
  return [falseCondition(type, problems === undefined ? "Error" : "ProblemsFound", outcome)];
}

export async function reconcileBootstrapInit(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, initialised } = context;
  const initSpec = cluster.spec.bootstrap?.init;
  const isMigration = bootstrapsFromExternalServer(cluster.spec);
  if (initialised || !(isMigration || bootstrapsWithSql(cluster.spec))) return {};
  const { bootstrapProgress, ...facts } = await bootstrapFirstVolume(context, "init", () =>
    isMigration ? planMigration(context) : planSqlJob(context, initSpec ?? {}),
  );
  return bootstrapProgress
    ? { ...facts, bootstrapProgress: { ...bootstrapProgress, isFromScripts: true } }
    : facts;
}

/** Plans the initial copy of an external server, which supplies the SQL statements. */
async function planMigration(context: ReconcileContext): Promise<BootstrapPlanLookup> {
  const { cluster, observed } = context;
  const isOnce = !replicatesFromExternalServer(cluster.spec);
  const source = getExternalSourceSpec(cluster.spec) ?? {};
  const found = await resolveExternalSource(context, source);
  if ("waitsFor" in found) return found;
  const config: MigrationJobConfig = {
    ...found.config,
    ...(isOnce && { isOnce }),
    ...(source.checkOnly === true && { checkOnly: true }),
    data: POD_PATHS.data,
    options: selectDataOptions(observed.options ?? {}),
  };
  return {
    command: JOB_COMMAND.migrate,
    config,
    contentsId: EXTERNAL_SOURCE_PATH,
    resolvedStore: { location: {} },
    secrets: found.volumes,
    activity: `Copying the databases of ${formatExternalSourceName(source)}`,
    failurePrefix: "The initial copy failed",
    ...(source.checkOnly === true && {
      isCheckOnly: true,
      activity: `Checking ${formatExternalSourceName(source)}`,
      failurePrefix: "The preflight check has ended",
    }),
    inputsVersion: `${cluster.metadata.generation}-${found.version}`,
  };
}

type InitSpec = NonNullable<NonNullable<MySQLClusterSpec["bootstrap"]>["init"]>;

async function planSqlJob(context: ReconcileContext, initSpec: InitSpec): Promise<BootstrapPlanLookup> {
  const { cluster, kube, namespace, name, observed } = context;
  const sources = await findSources(context, initSpec);
  if ("waitsFor" in sources) return sources;
  const { resolvedStore, scripts } = sources;
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: resourceNames.appSecret(name) };
  const app = await kube.get<Secret>(ref);
  const { charset, collation } = initSpec;
  const config: InitJobConfig = {
    ...(resolvedStore && { store: buildStoreConfig(resolvedStore.location) }),
    data: POD_PATHS.data,
    options: selectDataOptions(observed.options ?? {}),
    // A Secret that the user created before the cluster may specify different names.
    database: decodeSecretValue(app, "database"),
    owner: decodeSecretValue(app, "username"),
    ...(charset !== undefined && { charset }),
    ...(collation !== undefined && { collation }),
    sql: scripts.map(({ source }) => source),
  };
  const titles = scripts.map(({ source }) => source.title).join(", ");
  return {
    command: "init",
    config,
    contentsId: "sql",
    resolvedStore: resolvedStore ?? { location: {} },
    secrets: scripts.flatMap(({ volumes }) => volumes ?? []),
    activity: titles === "" ? `Creating database ${config.database}` : `Running SQL from ${titles}`,
    failurePrefix: "spec.bootstrap.init failed",
    inputsVersion: [cluster.metadata.generation, ...scripts.map(({ version }) => version)].join("-"),
    ...(scripts.every(({ volumes }) => volumes) && { retriesOnEdit: true }),
  };
}

interface ResolvedSql {
  readonly source: InitSqlSource;
  readonly volumes?: PodVolumes;
  /**
   * The source object's resourceVersion, so that an edit triggers a retry. A digest would let anyone who can
   * read Jobs test guesses of passwords in the SQL.
   */
  readonly version: string;
}

type Sources = { readonly resolvedStore?: ResolvedBackupStore; readonly scripts: readonly ResolvedSql[] };

async function findSources(
  context: ReconcileContext,
  { sqlFrom = [] }: InitSpec,
): Promise<Sources | { readonly waitsFor: string }> {
  const { cluster, kube, namespace } = context;
  const scripts: ResolvedSql[] = [];
  let resolvedStore: ResolvedBackupStore | undefined;
  for (const [index, { store, path, ...named }] of sqlFrom.entries()) {
    if (store === undefined) {
      const one = await resolveSqlObject(context, { ...named, index });
      if ("waitsFor" in one) return one;
      scripts.push(one);
      continue;
    }
    const storeEntry = findClusterBackupStore(cluster, store);
    const lookup =
      "waitsFor" in storeEntry ? storeEntry : await resolveBackupStore(kube, storeEntry, namespace);
    if ("waitsFor" in lookup) return lookup;
    resolvedStore = lookup;
    scripts.push({ source: { title: `store ${store}`, ...(path !== undefined && { path }) }, version: "" });
  }
  return { scripts, ...(resolvedStore && { resolvedStore }) };
}

interface InitSource {
  readonly configMap?: string;
  readonly secret?: string;
  readonly key?: string;
  readonly index: number;
}

type WithData = KubeObject & {
  readonly data?: Readonly<Record<string, string>>;
  readonly binaryData?: Readonly<Record<string, string>>;
};

/** Looks up a ConfigMap or Secret in the cluster's namespace. */
async function resolveSqlObject(
  { kube, namespace }: ReconcileContext,
  { configMap, secret = "", key, index }: InitSource,
): Promise<ResolvedSql | { readonly waitsFor: string }> {
  const [kind, name] = configMap === undefined ? ["Secret", secret] : ["ConfigMap", configMap];
  const object = await kube.get<WithData>({ apiVersion: "v1", kind, namespace, name });
  const title = `${kind} ${name}`;
  if (!object) return { waitsFor: `${title}, which does not exist` };
  const data = { ...object.data, ...object.binaryData };
  if (key !== undefined && data[key] === undefined) return { waitsFor: `key ${key} in ${title}` };
  if (Object.keys(data).length === 0) return { waitsFor: `a key in ${title}, which is empty` };
  const items = key === undefined ? {} : { items: [{ key, path: key }] };
  const volume: V1Volume = {
    name: `sql-${index}`,
    ...(configMap === undefined
      ? { secret: { secretName: name, defaultMode: SECRET_FILE_MODE, ...items } }
      : { configMap: { name, defaultMode: SECRET_FILE_MODE, ...items } }),
  };
  const folder = `${SQL_MOUNT_PATH}/${index}`;
  return {
    source: { title, folder, ...(configMap === undefined && { isSecret: true }) },
    volumes: mountReadOnly(volume, folder),
    version: object.metadata.resourceVersion ?? "",
  };
}
