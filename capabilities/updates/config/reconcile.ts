/**
 * Manages the ConfigMap `<cluster>-config`, which holds my.cnf. mysqld reads the file at startup. Dynamic
 * options are also sent to the agents, which apply them online.
 */
import { createHash } from "node:crypto";
import { readForcedDemotion } from "../../../api/kinds/deposed";
import { ANNOTATION, buildClusterLabels } from "../../../api/kinds/labels";
import type { MyCnfOptions } from "../../../api/plan/effectiveOptions";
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
import { buildClusterOwnerReference, type KubeObject } from "../../../lib/kube/objects";
import { CACHED_FILE_OPTIONS_KEY, MY_CNF_KEY, getPoolMyCnfKey } from "../../core/cluster/options/configFiles";
import { renderMyCnf } from "../../core/cluster/options/myCnf";
import { type ObservedClusterState, appendNameConflicts } from "../../core/reconciler/observed";
import { listInstanceStatefulSets } from "../../core/cluster/objects";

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

export function buildMyCnfConfigMap(
  context: Pick<ReconcileContext, "cluster" | "name" | "namespace">,
  { options, poolOptions }: ClusterMysqlOptions,
): ConfigMap {
  const { cluster, name, namespace } = context;
  const deposition = readForcedDemotion(cluster);
  const role = `${deposition ? formatDemotionLine(deposition) : ""}${formatWriterEpochLine(readMinimumWriterEpoch(cluster))}`;
  const file = (of: MyCnfOptions): string => `${renderMyCnf(of)}${role}`;
  const pools = Object.entries(poolOptions).map(([pool, own]) => [getPoolMyCnfKey(pool), file(own)] as const);
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name: resourceNames.configMap(name),
      namespace,
      labels: buildClusterLabels(name, "config"),
      annotations: { [ANNOTATION.revision]: hashMysqlOptions(options) },
      ownerReferences: [buildClusterOwnerReference(cluster)],
    },
    data: {
      [MY_CNF_KEY]: file(options),
      ...Object.fromEntries(pools),
      ...(cluster.spec.fileOptions && {
        [CACHED_FILE_OPTIONS_KEY]: JSON.stringify(cluster.spec.fileOptions),
      }),
    },
  };
}

export function hashMysqlOptions(options: MyCnfOptions): string {
  return createHash("sha256").update(JSON.stringify(options)).digest("hex").slice(0, 10);
}

/**
 * A pod from a held template has its previous memory, so its my.cnf must not be sized for more. The options that
 * depend on memory are all dynamic, and the agents of larger pods raise them online.
 */
async function readHeldResources({
  kube,
  cluster,
  name,
  namespace,
}: ReconcileContext): Promise<Map<string, ContainerResources[]>> {
  const sets = await listInstanceStatefulSets(kube, { name, namespace });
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

/** Applies the ConfigMap, and returns the options that mysqld will use at its next start. */
export async function reconcileMysqlConfig(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const all = computeClusterMysqlOptions(context.cluster);
  const files = computeClusterMysqlOptions(context.cluster, await readHeldResources(context));
  const configMap = buildMyCnfConfigMap(context, files);
  const conflicts = await context.applier.applyAll([configMap], { dependents: () => "every pod" });
  return { ...all, ...appendNameConflicts(context, conflicts) };
}
