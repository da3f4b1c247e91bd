/**
 * Manages the ConfigMap `<cluster>-config`, which holds my.cnf. mysqld reads the file at startup. Dynamic
 * options are also sent to the agents, which apply them online.
 */
import { createHash } from "node:crypto";
import { depositionOf } from "../../api/kinds/deposed";
import { ANNOTATION, clusterLabels } from "../../api/kinds/labels";
import { configOf } from "../../api/plan/effectiveOptions";
import { VOTERS, type GroupName } from "../../api/kinds/members";
import { memoryBytes } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { minimumWriterEpochOf } from "../../api/kinds/siteRole";
import { deposedLine, writerEpochLine } from "../../api/wire/site";
import { groupCluster, type Cluster } from "../cluster/cluster";
import { type Context } from "../run/context";
import { ownerOf, type KubeObject } from "../../kube/objects";
import { FILE_OPTIONS, MY_CNF, poolCnf } from "../cluster/configFiles";
import { effective, myCnf, type Options } from "../cluster/options";
import { type Observed, withForeign } from "../run/observed";

export interface ConfigMap extends KubeObject {
  readonly data: Readonly<Record<string, string>>;
}

/**
 * `options` applies to the instances. `poolOptions` is keyed by pool name, or by ordinal for an instance with
 * overridden resources.
 */
export interface AllOptions {
  readonly options: Options;
  readonly poolOptions: Readonly<Record<string, Options>>;
}

/** Every group of members gets the same options, sized for that group's memory. Pure. */
export function optionsOf(cluster: Cluster): AllOptions {
  const sized = (group: GroupName, ordinal?: number) =>
    effective(configOf(cluster.spec), memoryBytes(groupCluster(cluster, group, ordinal)));
  const pools = (cluster.spec.readReplicas ?? []).map(({ name }) => [name, sized(name)] as const);
  const others = (cluster.spec.overrides ?? []).flatMap(({ ordinals, resources }) =>
    resources === undefined ? [] : ordinals.map((one) => [String(one), sized(VOTERS, one)] as const),
  );
  return { options: sized(VOTERS), poolOptions: Object.fromEntries([...pools, ...others]) };
}

export function configMap(
  context: Pick<Context, "cluster" | "name" | "namespace">,
  { options, poolOptions }: AllOptions,
): ConfigMap {
  const { cluster, name, namespace } = context;
  const deposition = depositionOf(cluster);
  const role = `${deposition ? deposedLine(deposition) : ""}${writerEpochLine(minimumWriterEpochOf(cluster))}`;
  const file = (of: Options): string => `${myCnf(of)}${role}`;
  const pools = Object.entries(poolOptions).map(([pool, own]) => [poolCnf(pool), file(own)] as const);
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name: names.configMap(name),
      namespace,
      labels: clusterLabels(name, "config"),
      annotations: { [ANNOTATION.revision]: revision(options) },
      ownerReferences: [ownerOf(cluster)],
    },
    data: {
      [MY_CNF]: file(options),
      ...Object.fromEntries(pools),
      ...(cluster.spec.fileOptions && { [FILE_OPTIONS]: JSON.stringify(cluster.spec.fileOptions) }),
    },
  };
}

export function revision(options: Options): string {
  return createHash("sha256").update(JSON.stringify(options)).digest("hex").slice(0, 10);
}

/** Applies the ConfigMap, and returns the options that mysqld will use at its next start. */
export async function reconcileConfig(context: Context): Promise<Partial<Observed>> {
  const all = optionsOf(context.cluster);
  return {
    ...all,
    ...withForeign(
      context,
      await context.applier.all([configMap(context, all)], { dependents: () => "every pod" }),
    ),
  };
}
