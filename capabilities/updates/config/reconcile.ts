/**
 * Manages the ConfigMap `<cluster>-config`, which holds my.cnf, and its counterpart for options from Secrets. mysqld reads the file at startup. Dynamic
 * options are also sent to the agents, which apply them online.
 */
import type { V1PodSpec } from "@kubernetes/client-node";
import { createHash } from "node:crypto";
import { readForcedDemotion } from "../../../api/kinds/deposed";
import { ANNOTATION, LABEL, buildClusterLabels } from "../../../api/kinds/labels";
import { formatCopyLine, readCopyId } from "../../../api/plan/copiedAccounts";
import { isDynamicOption, type MyCnfOptions } from "../../../api/plan/effectiveOptions";
import { INSTANCES_GROUP, listDeclaredMembers, type PodTemplateGroup } from "../../../api/kinds/members";
import { resourceNames } from "../../../api/kinds/names";
import { readMinimumWriterEpoch } from "../../../api/kinds/siteRole";
import { formatDemotionLine, formatWriterEpochLine } from "../../../api/wire/site";
import { resolveClusterForGroup, type DefaultedCluster } from "../../core/cluster/cluster";
import { getOptionSetName } from "../../../api/plan/groups";
import { getUsableMemory, type ContainerResources } from "../../../api/plan/resize";
import { computeMemberOptions } from "../../../api/plan/state";
import { isTemplateHeld } from "../../core/cluster/pods/heldTemplate";
import { getRequestedPodResources } from "../../core/cluster/pods/podResize";
import type { ReconcileContext } from "../../core/reconciler/context";
import {
  buildClusterOwnerReference,
  type KubeObject,
  type Secret,
  type StatefulSet,
} from "../../../lib/kube/objects";
import {
  CACHED_FILE_OPTIONS_KEY,
  DIGEST_KEY,
  MY_CNF_KEY,
  getPoolMyCnfKey,
} from "../../core/cluster/options/configFiles";
import { renderMyCnf } from "../../core/cluster/options/myCnf";
import { type ObservedClusterState, appendNameConflicts } from "../../core/reconciler/observed";
import { hideSecretOptions, isSecretOption } from "../../core/cluster/options/secretOptions";
import { parseOptionsJson, STARTUP_OPTIONS_ANNOTATION } from "../../core/cluster/options/startupOptions";
import { listInstanceStatefulSets, POD_TYPE } from "../../core/cluster/objects";

export interface ConfigMap extends KubeObject {
  readonly data: Readonly<Record<string, string>>;
}

/**
 * `options` applies to the instances. `poolOptions` is keyed by pool name, or by ordinal for an instance with
 * overridden resources.
 */
export interface ClusterMysqlOptions {
  readonly options: MyCnfOptions;
  readonly poolOptions: Readonly<Record<string, MyCnfOptions>>;
}

/** Every group of members gets the same options, sized for that group's memory. Pure. */
export function computeClusterMysqlOptions(
  cluster: DefaultedCluster,
  heldByOptionSet: ReadonlyMap<string, readonly ContainerResources[]> = new Map(),
): ClusterMysqlOptions {
  const sized = (optionSet: string, group: PodTemplateGroup, ordinal?: number) =>
    computeMemberOptions(
      cluster.spec,
      getUsableMemory(
        resolveClusterForGroup(cluster, group, ordinal).spec.resources,
        ...(heldByOptionSet.get(optionSet) ?? []),
      ),
    );
  const pools = (cluster.spec.readReplicas ?? []).map(({ name }) => [name, sized(name, name)] as const);
  const others = (cluster.spec.overrides ?? []).flatMap(({ ordinals, resources }) =>
    resources === undefined
      ? []
      : ordinals.map((one) => [String(one), sized(String(one), INSTANCES_GROUP, one)] as const),
  );
  return { options: sized("", INSTANCES_GROUP), poolOptions: Object.fromEntries([...pools, ...others]) };
}

type ClusterContext = Pick<ReconcileContext, "cluster" | "name" | "namespace">;

/** Renders the my.cnf files and the cache of the option files, each with only the options that `isIncluded`. */
function renderFiles(
  cluster: DefaultedCluster,
  { options, poolOptions }: ClusterMysqlOptions,
  isIncluded: { readonly inMyCnf: OptionFilter; readonly inCache: OptionFilter },
): Record<string, string> {
  const deposition = readForcedDemotion(cluster);
  const role = `${deposition ? formatDemotionLine(deposition) : ""}${formatWriterEpochLine(readMinimumWriterEpoch(cluster))}`;
  const comments = role + formatCopyLine(readCopyId(cluster.metadata));
  const file = (of: MyCnfOptions): string => renderMyCnf(filterOptions(of, isIncluded.inMyCnf)) + comments;
  const pools = Object.entries(poolOptions).map(([pool, own]) => [getPoolMyCnfKey(pool), file(own)] as const);
  const { fileOptions } = cluster.spec;
  return {
    [MY_CNF_KEY]: file(options),
    ...Object.fromEntries(pools),
    ...(fileOptions && {
      [CACHED_FILE_OPTIONS_KEY]: JSON.stringify(filterOptions(fileOptions, isIncluded.inCache)),
    }),
  };
}

type OptionFilter = (name: string, value: unknown) => boolean;

const filterOptions = <Value>(
  options: Readonly<Record<string, Value>>,
  isIncluded: OptionFilter,
): Record<string, Value> =>
  Object.fromEntries(Object.entries(options).filter(([name, value]) => isIncluded(name, value)));

const buildMetadata = (
  { cluster, name, namespace }: ClusterContext,
  objectName: string,
  annotations?: Record<string, string>,
) => ({
  name: objectName,
  namespace,
  labels: buildClusterLabels(name, "config"),
  ...(annotations && { annotations }),
  ownerReferences: [buildClusterOwnerReference(cluster)],
});

/**
 * Omits the options from Secrets. `startedWith` holds the pods' annotations. A pod that shows such a value there still
 * mounts the ConfigMap, and its mysqld must find a static option in it until the pod has been replaced.
 */
export function buildMyCnfConfigMap(
  context: ClusterContext,
  files: ClusterMysqlOptions,
  startedWith: readonly MyCnfOptions[] = [],
): ConfigMap {
  const { cluster } = context;
  const isPublic: OptionFilter = (name) => !isSecretOption(name, cluster.secretOptions);
  const inMyCnf: OptionFilter = (name, value) =>
    isPublic(name, value) ||
    (!isDynamicOption(name) && startedWith.some((options) => options[name] === value));
  const revision = hashMysqlOptions(hideSecretOptions(files.options, cluster.secretOptions));
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: buildMetadata(context, resourceNames.configMap(context.name), {
      [ANNOTATION.revision]: revision,
    }),
    data: renderFiles(cluster, files, { inMyCnf, inCache: isPublic }),
  };
}

function buildMyCnfSecret(context: ClusterContext, files: ClusterMysqlOptions): Secret {
  const { secretOptions } = context.cluster;
  const inCache: OptionFilter = (name) => isSecretOption(name, secretOptions);
  const texts = {
    ...renderFiles(context.cluster, files, { inMyCnf: () => true, inCache }),
    ...(secretOptions && { [DIGEST_KEY]: secretOptions.digestKey }),
  };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: buildMetadata(context, resourceNames.configSecret(context.name)),
    data: Object.fromEntries(
      Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString("base64")]),
    ),
  };
}

export function hashMysqlOptions(options: MyCnfOptions): string {
  return createHash("sha256").update(JSON.stringify(options)).digest("hex").slice(0, 10);
}

/**
 * A pod from a held template has its previous memory, so its my.cnf must not be sized for more. The options that
 * depend on memory are all dynamic, and the agents of larger pods raise them online.
 */
function listHeldResources(
  cluster: DefaultedCluster,
  sets: readonly StatefulSet[],
): Map<string, ContainerResources[]> {
  const heldByOptionSet = new Map<string, ContainerResources[]>();
  for (const { metadata, spec } of sets.filter(isTemplateHeld)) {
    const member = listDeclaredMembers(cluster).find((one) => one.name === metadata.name);
    if (!member || !spec) continue;
    const held = getRequestedPodResources(spec.template) ?? {};
    const optionSet = getOptionSetName(cluster.spec, member);
    heldByOptionSet.set(optionSet, [...(heldByOptionSet.get(optionSet) ?? []), held]);
  }
  return heldByOptionSet;
}

/** Applies the files, and returns the options that mysqld will use at its next start, without values from Secrets. */
export async function reconcileMysqlConfig(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { kube, cluster, name, namespace } = context;
  const sets = await listInstanceStatefulSets(kube, { name, namespace });
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const pods = await kube.list<KubeObject & { readonly spec?: V1PodSpec }>({
    ...POD_TYPE,
    namespace,
    labels,
  });
  const files = computeClusterMysqlOptions(cluster, listHeldResources(cluster, sets));
  const startedWith = pods.map(
    ({ metadata }) => parseOptionsJson(metadata.annotations?.[STARTUP_OPTIONS_ANNOTATION]) ?? {},
  );
  // A pod keeps its volume after the last Secret has been removed from the spec.
  const isSecretMounted = [...pods, ...sets.map(({ spec }) => spec?.template)].some((pod) =>
    pod?.spec?.volumes?.some(({ secret }) => secret?.secretName === resourceNames.configSecret(name)),
  );
  const objects = [
    ...(cluster.secretOptions || isSecretMounted ? [buildMyCnfSecret(context, files)] : []),
    buildMyCnfConfigMap(context, files, startedWith),
  ];
  const conflicts = await context.applier.applyAll(objects, { dependents: () => "every pod" });
  const { options, poolOptions } = computeClusterMysqlOptions(cluster);
  const hide = (own: MyCnfOptions): MyCnfOptions => hideSecretOptions(own, cluster.secretOptions);
  return {
    options: hide(options),
    poolOptions: Object.fromEntries(Object.entries(poolOptions).map(([pool, own]) => [pool, hide(own)])),
    ...appendNameConflicts(context, conflicts),
  };
}
