/**
 * Bootstraps a cluster from SQL (spec.bootstrap.init). A Job runs the SQL before the first instance exists,
 * so it runs once, no application sees a partial result, and a failure leaves nothing behind. Without SQL, no
 * Job is needed.
 */
import type { V1Volume } from "@kubernetes/client-node";
import type { InitConfig, SqlSource } from "../../api/wire/backups";
import { beginsOutside, beginsWithSql } from "../../api/kinds/bootstrap";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { movesIn, outsideName } from "../../api/kinds/outside";
import type { MoveInConfig } from "../../api/wire/outside";
import { POD_PATHS } from "../../api/wire/paths";
import { SECRET_MODE } from "../cluster/pods/security";
import { readOnly, type PodVolumes } from "../cluster/pods/volumes";
import { valueOf } from "../cluster/secrets";
import { configOf, findPlace, type FoundPlace } from "../backup/jobs/places";
import { FILLED_VOLUMES, JOBS } from "../backup/jobs/rights";
import { storeFor } from "../backup/jobs/source";
import type { KubeObject, Secret } from "../../kube/objects";
import type { Reconciler } from "../run/reconciler";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { findOutside } from "../run/outside";
import { fillFirstVolume, type Sought } from "./firstVolume";
import { ofSql } from "./sqlOptions";

const FOLDER = "/etc/porpoise/sql";

/** Runs before the instances reconciler, as the bootstrap restore does. */
export const bootstrapInitReconciler: Reconciler = {
  name: "init",
  rights: [...JOBS, FILLED_VOLUMES],
  only: "running",
  podsDependOnIt: true,
  reconcile: reconcileInit,
};

export async function reconcileInit(context: Context): Promise<Partial<Observed>> {
  const { cluster, initialised } = context;
  const wanted = cluster.spec.bootstrap?.init;
  const isMove = beginsOutside(cluster.spec);
  if (initialised || !(isMove || beginsWithSql(cluster.spec))) return {};
  const { restoring, ...facts } = await fillFirstVolume(context, "init", () =>
    isMove ? findCopy(context) : findFilling(context, wanted ?? {}),
  );
  return restoring ? { ...facts, restoring: { ...restoring, isCreation: true } } : facts;
}

/** Plans the initial copy of an external server, which supplies the SQL statements. */
async function findCopy(context: Context): Promise<Sought> {
  const { cluster, observed } = context;
  const isOnce = !movesIn(cluster.spec);
  const source = (isOnce ? cluster.spec.bootstrap?.clone : cluster.spec.replicaOf) ?? {};
  const found = await findOutside(context, source);
  if ("waitsFor" in found) return found;
  const config: MoveInConfig = {
    ...found.config,
    ...(isOnce && { isOnce }),
    data: POD_PATHS.data,
    options: ofSql(observed.options ?? {}),
  };
  return {
    command: "move-in",
    config,
    mark: "outside",
    place: { place: {} },
    secrets: found.volumes,
    doing: `Copying the databases of ${outsideName(source)}`,
    failed: "The initial copy failed",
    version: `${cluster.metadata.generation}-${found.version}`,
  };
}

type InitSpec = NonNullable<NonNullable<MySQLClusterSpec["bootstrap"]>["init"]>;

async function findFilling(context: Context, wanted: InitSpec): Promise<Sought> {
  const { cluster, kube, namespace, name, observed } = context;
  const sources = await findSources(context, wanted);
  if ("waitsFor" in sources) return sources;
  const { place, found } = sources;
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: names.appSecret(name) };
  const app = await kube.get<Secret>(ref);
  const { charset, collation } = wanted;
  const config: InitConfig = {
    ...(place && { store: configOf(place.place) }),
    data: POD_PATHS.data,
    options: ofSql(observed.options ?? {}),
    // A Secret that the user created before the cluster may specify different names.
    database: valueOf(app, "database"),
    owner: valueOf(app, "username"),
    ...(charset !== undefined && { charset }),
    ...(collation !== undefined && { collation }),
    sql: found.map(({ source }) => source),
  };
  const titles = found.map(({ source }) => source.title).join(", ");
  return {
    command: "init",
    config,
    mark: "sql",
    place: place ?? { place: {} },
    secrets: found.flatMap(({ mounted }) => mounted ?? []),
    doing: titles === "" ? `Creating database ${config.database}` : `Running SQL from ${titles}`,
    failed: "spec.bootstrap.init failed",
    version: [cluster.metadata.generation, ...found.map(({ version }) => version)].join("-"),
    ...(found.every(({ mounted }) => mounted) && { isSeen: true }),
  };
}

interface FoundSql {
  readonly source: SqlSource;
  readonly mounted?: PodVolumes;
  /**
   * The source object's resourceVersion, so that an edit triggers a retry. A digest would let anyone who can
   * read Jobs test guesses of passwords in the SQL.
   */
  readonly version: string;
}

type Sources = { readonly place?: FoundPlace; readonly found: readonly FoundSql[] };

async function findSources(
  context: Context,
  { sqlFrom = [] }: InitSpec,
): Promise<Sources | { readonly waitsFor: string }> {
  const { cluster, kube, namespace } = context;
  const found: FoundSql[] = [];
  let place: FoundPlace | undefined;
  for (const [at, { store, path, ...named }] of sqlFrom.entries()) {
    if (store === undefined) {
      const one = await findObject(context, { ...named, at });
      if ("waitsFor" in one) return one;
      found.push(one);
      continue;
    }
    const own = storeFor(cluster, store);
    const there = "waitsFor" in own ? own : await findPlace(kube, own, namespace);
    if ("waitsFor" in there) return there;
    place = there;
    found.push({ source: { title: `store ${store}`, ...(path !== undefined && { path }) }, version: "" });
  }
  return { found, ...(place && { place }) };
}

interface InitSource {
  readonly configMap?: string;
  readonly secret?: string;
  readonly key?: string;
  readonly at: number;
}

type WithData = KubeObject & {
  readonly data?: Readonly<Record<string, string>>;
  readonly binaryData?: Readonly<Record<string, string>>;
};

/** Looks up a ConfigMap or Secret in the cluster's namespace. */
async function findObject(
  { kube, namespace }: Context,
  { configMap, secret = "", key, at }: InitSource,
): Promise<FoundSql | { readonly waitsFor: string }> {
  const [kind, name] = configMap === undefined ? ["Secret", secret] : ["ConfigMap", configMap];
  const object = await kube.get<WithData>({ apiVersion: "v1", kind, namespace, name });
  const title = `${kind} ${name}`;
  if (!object) return { waitsFor: `${title}, which does not exist` };
  const data = { ...object.data, ...object.binaryData };
  if (key !== undefined && data[key] === undefined) return { waitsFor: `key ${key} in ${title}` };
  if (Object.keys(data).length === 0) return { waitsFor: `a key in ${title}, which is empty` };
  const items = key === undefined ? {} : { items: [{ key, path: key }] };
  const volume: V1Volume = {
    name: `sql-${at}`,
    ...(configMap === undefined
      ? { secret: { secretName: name, defaultMode: SECRET_MODE, ...items } }
      : { configMap: { name, defaultMode: SECRET_MODE, ...items } }),
  };
  const folder = `${FOLDER}/${at}`;
  return {
    source: { title, folder, ...(configMap === undefined && { isSecret: true }) },
    mounted: readOnly(volume, folder),
    version: object.metadata.resourceVersion ?? "",
  };
}
