/**
 * Reconstructs the previous spec from the StatefulSets and volumes, so that a change stored while the webhook
 * was down can still be validated as an update. Other fields keep their current values and so trigger no
 * rule. They either cannot be reconstructed or are protected otherwise (only the Raft leader removes voters).
 */
import { ANNOTATION, LABEL } from "../../../../api/kinds/labels";
import { INSTANCES_GROUP } from "../../../../api/kinds/members";
import { resourceNames } from "../../../../api/kinds/names";
import { toBareOptionName } from "../../../../api/mysql/options";
import {
  applyClusterDefaults,
  type MySQLCluster,
  type MySQLClusterSpec,
} from "../../../../api/kinds/mysqlcluster";
import { parseQuantity } from "../../../../api/kinds/quantity";
import { parseMysqlVersion } from "../../../../api/mysql/versions";
import { parseOptionsJson, STARTUP_OPTIONS_ANNOTATION } from "../options/startupOptions";
import type { ControllerSettings } from "../settings";
import type { KubeObject, StatefulSet } from "../../../../lib/kube/objects";
import type { KubeClient } from "../../../../lib/kube/port";
import { listClusterClaims, listInstanceStatefulSets } from "../objects";

/** Returns the cluster as it was when its StatefulSets were applied, or undefined if there are none. */
export async function readPreviousCluster(
  { kube, settings }: { readonly kube: KubeClient; readonly settings: Pick<ControllerSettings, "images"> },
  cluster: MySQLCluster,
): Promise<MySQLCluster | undefined> {
  const statefulSets = await listInstanceStatefulSets(kube, cluster.metadata);
  if (statefulSets.length === 0) return undefined;
  const claims = await listClusterClaims(kube, cluster.metadata);
  return reconstructPreviousCluster(cluster, { statefulSets, claims }, settings.images.engine);
}

export interface ExistingClusterObjects {
  readonly statefulSets: readonly StatefulSet[];
  readonly claims: readonly KubeObject[];
}

/** The MySQL version is inferred only from images in `repository`, whose tags are versions. */
export function reconstructPreviousCluster(
  next: MySQLCluster,
  { statefulSets, claims }: ExistingClusterObjects,
  repository: string,
): MySQLCluster | undefined {
  const byName = [...statefulSets].sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const overridden = new Set(
    (next.spec.overrides ?? []).flatMap(({ ordinals, storage }) =>
      storage === undefined
        ? []
        : ordinals.map((ordinal) => resourceNames.instance(next.metadata.name, ordinal)),
    ),
  );
  // An instance with a storage override is not representative of its group.
  const findGroupSet = (group: string) =>
    byName.find(
      ({ metadata }) =>
        (metadata.labels?.[LABEL.pool] ?? INSTANCES_GROUP) === group && !overridden.has(metadata.name),
    );
  const set = findGroupSet(INSTANCES_GROUP);
  if (!set) return undefined;
  const pools = (next.spec.readReplicas ?? []).flatMap((pool) => {
    const poolSet = findGroupSet(pool.name);
    const size = pool.storage?.size ?? applyClusterDefaults(next.spec).storage.size;
    return poolSet ? [{ ...pool, storage: { ...pool.storage, ...inferStorage(poolSet, claims, size) } }] : [];
  });
  // An explicit image need not match `spec.version`.
  const version = next.spec.image === undefined ? inferVersion(set, repository) : undefined;
  const spec: MySQLClusterSpec = {
    ...next.spec,
    ...(version !== undefined && { version }),
    storage: {
      ...next.spec.storage,
      ...inferStorage(set, claims, applyClusterDefaults(next.spec).storage.size),
    },
    ...(next.spec.readReplicas && { readReplicas: pools }),
    ...inferConfig(next.spec, set),
  };
  return { ...next, spec };
}

/**
 * Returns the previously requested storage class and size. The size comes from the claim's annotation
 * (storage/shrink.ts), or else from the template. A template larger than the current request is ignored,
 * because autoGrow may have enlarged it. Returns nothing if the StatefulSet has no usable template.
 */
function inferStorage(
  { metadata, spec }: StatefulSet,
  claims: readonly KubeObject[],
  requestedSize: string | number,
): { readonly size?: string | number; readonly storageClass?: string | undefined } {
  const template = spec?.volumeClaimTemplates?.[0]?.spec;
  const size = template?.resources?.requests?.["storage"];
  if (template === undefined || size === undefined) return {};
  const claim = claims.find((one) => one.metadata.name === resourceNames.dataVolume(metadata.name));
  const recordedSize = claim?.metadata.annotations?.[ANNOTATION.specSize];
  const isLarger = parseQuantity(size) > parseQuantity(requestedSize);
  return { size: recordedSize ?? (isLarger ? requestedSize : size), storageClass: template.storageClassName };
}

function inferVersion({ spec }: StatefulSet, repository: string): string | undefined {
  const image = spec?.template.spec?.containers.find(({ name }) => name === "mysql")?.image ?? "";
  const tag = image.startsWith(`${repository}:`) ? image.slice(repository.length + 1) : "";
  return parseMysqlVersion(tag) && tag;
}

/** Reconstructs only lower_case_table_names, which cannot be changed after creation. */
function inferConfig(
  { config = {} }: MySQLClusterSpec,
  { spec }: StatefulSet,
): Pick<MySQLClusterSpec, "config"> {
  const started = parseOptionsJson(spec?.template.metadata?.annotations?.[STARTUP_OPTIONS_ANNOTATION]);
  if (started === undefined) return {};
  const isFixed = ([key]: readonly [string, unknown]) => toBareOptionName(key) === "lower_case_table_names";
  const others = Object.entries(config).filter((entry) => !isFixed(entry));
  return { config: Object.fromEntries([...others, ...Object.entries(started).filter(isFixed)]) };
}
