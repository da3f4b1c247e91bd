/**
 * Finds the ConfigMap that `spec.imageCatalog` names. Whoever can write it chooses the image, so a ConfigMap
 * that appears in the cluster's namespace never replaces the installation's catalog by itself.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import { CONTROLLER_PODS } from "../../../api/kinds/names";
import {
  findCatalogImage,
  readAdoptedImage,
  validateCatalogImage,
  type ImageCatalog,
} from "../../../api/mysql/catalog";
import { getMysqlSeriesName } from "../../../api/mysql/versions";
import type { KubeObject } from "../../../lib/kube/objects";
import type { DefaultedCluster } from "../cluster/cluster";
import type { ReconcileContext } from "../reconciler/context";

/** The namespaces to search, in order. Pure. */
function listCatalogNamespaces(cluster: DefaultedCluster): readonly string[] {
  const { namespace, annotations } = cluster.metadata;
  const { imageCatalog: name, imageCatalogScope: scope } = cluster.spec;
  if (scope === "namespace") return [namespace];
  const inUse = annotations?.[ANNOTATION.imageCatalog];
  if (scope === "installation" || inUse === `${CONTROLLER_PODS.namespace}/${name}`)
    return [CONTROLLER_PODS.namespace];
  // Releases up to 0.3.0 preferred the cluster's namespace and did not record their choice.
  const isFromEarlierRelease =
    inUse === undefined && readAdoptedImage(cluster)?.source.startsWith(`catalog ${name} `);
  return isFromEarlierRelease || inUse === `${namespace}/${name}`
    ? [namespace, CONTROLLER_PODS.namespace]
    : [CONTROLLER_PODS.namespace, namespace];
}

/** `location` is "namespace/name". Both fields are absent if there is no such catalog. */
export async function findImageCatalog({
  kube,
  cluster,
}: Pick<ReconcileContext, "kube" | "cluster">): Promise<{ location?: string; images?: ImageCatalog }> {
  const { imageCatalog: name } = cluster.spec;
  if (name === undefined) return {};
  for (const namespace of listCatalogNamespaces(cluster)) {
    const ref = { apiVersion: "v1", kind: "ConfigMap", namespace, name };
    const found = await kube.get<KubeObject & { readonly data?: ImageCatalog }>(ref);
    if (found) return { location: `${namespace}/${name}`, images: found.data ?? {} };
  }
  return {};
}

export type DesiredImage =
  | { readonly image: string }
  /** The problem and its remedy, as complete sentences. */
  | { readonly fault: string };

/** `catalog` is the ConfigMap's data, or undefined if the ConfigMap does not exist. */
export function resolveCatalogImage(
  cluster: DefaultedCluster,
  catalog: ImageCatalog | undefined,
): DesiredImage {
  const { imageCatalog = "", version } = cluster.spec;
  const prefix = `spec.imageCatalog: ${imageCatalog}`;
  if (!catalog)
    return {
      fault: `${prefix} does not exist. Create a ConfigMap with that name in namespace ${listCatalogNamespaces(cluster).join(" or ")}.`,
    };
  const image = findCatalogImage(catalog, version)?.trim();
  if (image === undefined || image === "")
    return {
      fault: `${prefix} has no image for MySQL ${version}. Add the key "${getMysqlSeriesName(version)}".`,
    };
  const fault = validateCatalogImage(image);
  return fault === undefined
    ? { image }
    : { fault: `${prefix}: ${image} ${fault}. Specify an image with a fixed tag or a digest.` };
}
