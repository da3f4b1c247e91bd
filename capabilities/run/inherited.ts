/**
 * Adds `spec.inheritedMetadata` to every object of a cluster by wrapping the clients, so that reconcilers
 * need not handle it. Pods get it through their template (api/plan/groups.ts).
 */
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../kube/objects";
import { withMethods, wrapKube } from "../../kube/wrap";
import type { Ports } from "./ports";

type Inherited = NonNullable<MySQLClusterSpec["inheritedMetadata"]>;

/** The object's own values take precedence. Events are not part of the cluster and inherit nothing. */
export function withInherited<T extends KubeObject>(object: T, { labels, annotations }: Inherited): T {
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

export function inheriting(ports: Ports, inherited: Inherited | undefined): Ports {
  if (inherited === undefined) return ports;
  const { kube, applier } = ports;
  return {
    ...ports,
    kube: wrapKube(kube, {
      create: (object) => kube.create(withInherited(object, inherited)),
      apply: (object) => kube.apply(withInherited(object, inherited)),
    }),
    applier: withMethods(applier, {
      all: (objects, options) =>
        applier.all(
          objects.map((object) => withInherited(object, inherited)),
          options,
        ),
    }),
  };
}
