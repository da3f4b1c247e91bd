/**
 * Reconstructs the previous spec from the StatefulSets and volumes, so that a change stored while the webhook
 * was down can still be validated as an update. Other fields keep their current values and so trigger no
 * rule. They either cannot be reconstructed or are protected otherwise (only the Raft leader removes voters).
 */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { VOTERS } from "../../api/kinds/members";
import { names } from "../../api/kinds/names";
import { bareOption } from "../../api/mysql/options";
import { withDefaults, type MySQLCluster, type MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { parseQuantity } from "../../api/kinds/quantity";
import { parseVersion } from "../../api/mysql/versions";
import { parseOptions, STARTED_WITH } from "./optionChanges";
import type { Settings } from "./settings";
import type { KubeObject, StatefulSet } from "../../kube/objects";
import type { Kube } from "../../kube/port";

/** Returns the cluster as it was when its StatefulSets were applied, or undefined if there are none. */
export async function readPrevious(
  { kube, settings }: { readonly kube: Kube; readonly settings: Pick<Settings, "images"> },
  cluster: MySQLCluster,
): Promise<MySQLCluster | undefined> {
  const { name, namespace } = cluster.metadata;
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const kind = { apiVersion: "apps/v1", kind: "StatefulSet", namespace };
  const volumes = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace };
  const [sets, claims] = await Promise.all([
    kube.list<StatefulSet>({ ...kind, labels }),
    kube.list<KubeObject>({ ...volumes, labels: { [LABEL.cluster]: name } }),
  ]);
  return previousOf(cluster, { sets, claims }, settings.images.engine);
}

export interface MadeOfIt {
  readonly sets: readonly StatefulSet[];
  readonly claims: readonly KubeObject[];
}

/** The MySQL version is inferred only from images in `repository`, whose tags are versions. */
export function previousOf(
  next: MySQLCluster,
  { sets, claims }: MadeOfIt,
  repository: string,
): MySQLCluster | undefined {
  const byName = [...sets].sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const others = new Set(
    (next.spec.overrides ?? []).flatMap(({ ordinals, storage }) =>
      storage === undefined ? [] : ordinals.map((ordinal) => names.instance(next.metadata.name, ordinal)),
    ),
  );
  // An instance with a storage override is not representative of its group.
  const of = (group: string) =>
    byName.find(
      ({ metadata }) => (metadata.labels?.[LABEL.pool] ?? VOTERS) === group && !others.has(metadata.name),
    );
  const set = of(VOTERS);
  if (!set) return undefined;
  const pools = (next.spec.readReplicas ?? []).flatMap((pool) => {
    const own = of(pool.name);
    const size = pool.storage?.size ?? withDefaults(next.spec).storage.size;
    return own ? [{ ...pool, storage: { ...pool.storage, ...volumeOf(own, claims, size) } }] : [];
  });
  // An explicit image need not match `spec.version`.
  const version = next.spec.image === undefined ? versionOf(set, repository) : undefined;
  const spec: MySQLClusterSpec = {
    ...next.spec,
    ...(version !== undefined && { version }),
    storage: { ...next.spec.storage, ...volumeOf(set, claims, withDefaults(next.spec).storage.size) },
    ...(next.spec.readReplicas && { readReplicas: pools }),
    ...configOf(next.spec, set),
  };
  return { ...next, spec };
}

/**
 * Returns the previously requested storage class and size. The size comes from the claim's annotation
 * (storage/shrink.ts), or else from the template. A template larger than the current request is ignored,
 * because autoGrow may have enlarged it. Returns nothing if the StatefulSet has no usable template.
 */
function volumeOf(
  { metadata, spec }: StatefulSet,
  claims: readonly KubeObject[],
  wanted: string | number,
): { readonly size?: string | number; readonly storageClass?: string | undefined } {
  const template = spec?.volumeClaimTemplates?.[0]?.spec;
  const size = template?.resources?.requests?.["storage"];
  if (template === undefined || size === undefined) return {};
  const claim = claims.find((one) => one.metadata.name === names.dataVolume(metadata.name));
  const noted = claim?.metadata.annotations?.[ANNOTATION.specSize];
  const isLarger = parseQuantity(size) > parseQuantity(wanted);
  return { size: noted ?? (isLarger ? wanted : size), storageClass: template.storageClassName };
}

function versionOf({ spec }: StatefulSet, repository: string): string | undefined {
  const image = spec?.template.spec?.containers.find(({ name }) => name === "mysql")?.image ?? "";
  const tag = image.startsWith(`${repository}:`) ? image.slice(repository.length + 1) : "";
  return parseVersion(tag) && tag;
}

/** Reconstructs only lower_case_table_names, which cannot be changed after creation. */
function configOf(
  { config = {} }: MySQLClusterSpec,
  { spec }: StatefulSet,
): Pick<MySQLClusterSpec, "config"> {
  const started = parseOptions(spec?.template.metadata?.annotations?.[STARTED_WITH]);
  if (started === undefined) return {};
  const isFixed = ([key]: readonly [string, unknown]) => bareOption(key) === "lower_case_table_names";
  const others = Object.entries(config).filter((entry) => !isFixed(entry));
  return { config: Object.fromEntries([...others, ...Object.entries(started).filter(isFixed)]) };
}
