/**
 * Adds `spec.inheritedMetadata` to every object of a cluster by wrapping the clients, so that reconcilers
 * need not handle it. Pods get it through their template (api/plan/groups.ts).
 */
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../lib/kube/objects";
import { overrideMethods, overrideKubeMethods } from "../../../lib/kube/wrap";
import type { ReconcileDependencies } from "./dependencies";

type InheritedMetadata = NonNullable<MySQLClusterSpec["inheritedMetadata"]>;

/** The object's own values take precedence. Events are not part of the cluster and inherit nothing. */
export function addInheritedMetadata<T extends KubeObject>(
  object: T,
  { labels, annotations }: InheritedMetadata,
): T {
  if (object.kind === "Event") return object;
  const { metadata } = object;
  return {
    ...object,
    metadata: {
      ...metadata,
      ...(labels && { labels: { ...labels, ...metadata.labels } }),
      ...(annotations && { annotations: { ...annotations, ...metadata.annotations } }),
    },
  };
}

export function wrapClientsWithInheritedMetadata(
  dependencies: ReconcileDependencies,
  inherited: InheritedMetadata | undefined,
): ReconcileDependencies {
  if (inherited === undefined) return dependencies;
  const { kube, applier } = dependencies;
  return {
    ...dependencies,
    kube: overrideKubeMethods(kube, {
      create: (object) => kube.create(addInheritedMetadata(object, inherited)),
      apply: (object) => kube.apply(addInheritedMetadata(object, inherited)),
    }),
    applier: overrideMethods(applier, {
      applyAll: (objects, options) =>
        applier.applyAll(
          objects.map((object) => addInheritedMetadata(object, inherited)),
          options,
        ),
    }),
  };
}
