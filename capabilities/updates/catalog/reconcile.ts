/** Resolves a cluster's MySQL image and records the choice in an annotation. */
import { ANNOTATION } from "../../../api/kinds/labels";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import {
  readAdoptedImage,
  getImageSource,
  getCurrentAdoptedImage,
  type AdoptedImage,
} from "../../../api/mysql/catalog";
import { toObjectRef } from "../../../lib/kube/objects";
import { formatRfc3339 } from "../../../lib/kube/time";
import { describeMaintenanceWindowWait } from "../../core/cluster/lifecycle/maintenanceWindow";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { findImageCatalog, resolveCatalogImage, type DesiredImage } from "../../core/lookups/imageCatalog";
import { findImageUpdateBlocker, type ImageUpdatePeer } from "./updateOrder";
import { resolvePatchUpgradeImage } from "./desiredImage";

/**
 * A newly recorded image takes effect in the next reconciliation. The current one still sees the previous
 * image and creates no pods with the new one (loop/pinnedRepository.ts).
 */
export async function reconcileImageCatalog(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, settings } = context;
  const { image, imageCatalog } = cluster.spec;
  if (image !== undefined) return {};
  const adopted = getCurrentAdoptedImage(cluster);
  const { location, images } = await findImageCatalog(context);
  const resourceVersion = await recordCatalog(context, location);
  const desired =
    imageCatalog === undefined
      ? resolvePatchUpgradeImage(cluster, settings.mysqlRepository ?? settings.images.engine)
      : resolveCatalogImage(cluster, images);
  // Pods cannot be created until an image has been recorded.
  const blocked = imageCatalog !== undefined && adopted === undefined && { prerequisitesUnknown: true };
  if (desired === undefined || ("image" in desired && desired.image === adopted)) return {};
  if ("fault" in desired) return { catalog: { fault: desired.fault }, ...blocked };
  const blocker =
    adopted === undefined && imageCatalog !== undefined
      ? undefined
      : await findUpdateBlocker(context, desired);
  if (blocker) return { catalog: { pendingUpdate: { image: desired.image, ...blocker } } };
  await recordImage(context, desired.image, resourceVersion);
  return blocked ? blocked : {};
}

/** Records which catalog the cluster uses, and returns the object's resource version afterwards. */
async function recordCatalog(
  { kube, cluster }: ReconcileContext,
  location?: string,
): Promise<string | undefined> {
  const { resourceVersion, annotations } = cluster.metadata;
  if (location === undefined || location === annotations?.[ANNOTATION.imageCatalog]) return resourceVersion;
  const metadata = { resourceVersion, annotations: { [ANNOTATION.imageCatalog]: location } };
  return (await kube.patch(toObjectRef(cluster), { metadata })).metadata.resourceVersion;
}

type UpdateBlocker = { readonly waitsFor: string; readonly awaitsWindow?: true };

/** Only automatic updates are delayed here. A user's own change to the spec takes effect immediately. */
async function findUpdateBlocker(
  context: ReconcileContext,
  desired: Extract<DesiredImage, { image: string }>,
): Promise<UpdateBlocker | undefined> {
  const { cluster, now, kube, namespace, name } = context;
  const nextWindow =
    cluster.spec.maintenance?.upgrade === "patch" ? describeMaintenanceWindowWait(cluster, now) : undefined;
  if (nextWindow !== undefined) return { waitsFor: nextWindow, awaitsWindow: true };
  const all = await kube.list<MySQLCluster>({ apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND });
  const peers = all.flatMap((one) => toUpdatePeer(one, getImageSource(cluster.spec), namespace));
  const waitsFor = findImageUpdateBlocker(`${namespace}/${name}`, desired.image, {
    peers,
    now: now.getTime(),
  });
  return waitsFor === undefined ? undefined : { waitsFor };
}

/**
 * Returns the cluster as a peer if it uses the same image source. Patch upgrades are ordered across all
 * namespaces, and catalog updates within one namespace.
 */
function toUpdatePeer(
  { metadata, spec, status }: MySQLCluster,
  source: string,
  namespace: string,
): ImageUpdatePeer[] {
  const adopted = readAdoptedImage({ metadata });
  const sharesCatalog = spec.imageCatalog === undefined || metadata.namespace === namespace;
  if (adopted?.source !== source || spec.image !== undefined || !sharesCatalog) return [];
  const { phase, image, rollout } = status ?? {};
  const isRolledOut = rollout === undefined || rollout.updated === rollout.total;
  return [
    {
      key: `${metadata.namespace}/${metadata.name}`,
      adoptedImage: adopted,
      isHealthy: phase === "Ready" && image === adopted.image && isRolledOut,
      isSkipped: spec.stopped === true || spec.paused === true || metadata.deletionTimestamp !== undefined,
    },
  ];
}

async function recordImage(
  { kube, cluster, now }: ReconcileContext,
  image: string,
  resourceVersion?: string,
): Promise<void> {
  const record: AdoptedImage = { source: getImageSource(cluster.spec), image, at: formatRfc3339(now) };
  const annotations = { [ANNOTATION.adoptedImage]: JSON.stringify(record) };
  await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion, annotations } });
}
