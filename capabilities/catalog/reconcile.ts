/** Resolves a cluster's MySQL image and records the choice in an annotation. */
import { ANNOTATION } from "../../api/kinds/labels";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import { noteOf, sourceOf, takenImage, type Taken } from "../../api/mysql/catalog";
import { refOf } from "../../kube/objects";
import { rfc3339 } from "../../kube/time";
import { closedWindow } from "../cluster/closedWindow";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { findCatalog } from "./findCatalog";
import { turnOf, type Peer } from "./turn";
import { fromCatalog, fromRelease, type Wanted } from "./wanted";

/**
 * A newly recorded image takes effect in the next reconciliation. The current one still sees the previous
 * image and creates no pods with the new one (run/keptEngine.ts).
 */
export async function reconcileCatalog(context: Context): Promise<Partial<Observed>> {
  const { cluster, settings } = context;
  const { image, imageCatalog } = cluster.spec;
  if (image !== undefined) return {};
  const taken = takenImage(cluster);
  const { location, images } = await findCatalog(context);
  const resourceVersion = await recordCatalog(context, location);
  const wanted =
    imageCatalog === undefined
      ? fromRelease(cluster, settings.engineRepository ?? settings.images.engine)
      : fromCatalog(cluster, images);
  // Pods cannot be created until an image has been recorded.
  const blocked = imageCatalog !== undefined && taken === undefined && { prerequisitesUnknown: true };
  if (wanted === undefined || ("image" in wanted && wanted.image === taken)) return {};
  if ("fault" in wanted) return { catalog: { fault: wanted.fault }, ...blocked };
  const held = taken === undefined && imageCatalog !== undefined ? undefined : await heldUp(context, wanted);
  if (held) return { catalog: { next: { image: wanted.image, ...held } } };
  await take(context, wanted.image, resourceVersion);
  return blocked ? blocked : {};
}

/** Records which catalog the cluster uses, and returns the object's resource version afterwards. */
async function recordCatalog({ kube, cluster }: Context, location?: string): Promise<string | undefined> {
  const { resourceVersion, annotations } = cluster.metadata;
  if (location === undefined || location === annotations?.[ANNOTATION.imageCatalog]) return resourceVersion;
  const metadata = { resourceVersion, annotations: { [ANNOTATION.imageCatalog]: location } };
  return (await kube.patch(refOf(cluster), { metadata })).metadata.resourceVersion;
}

type Held = { readonly waitsFor: string; readonly isWindow?: true };

/** Only automatic updates are delayed here. A user's own change to the spec takes effect immediately. */
async function heldUp(
  context: Context,
  wanted: Extract<Wanted, { image: string }>,
): Promise<Held | undefined> {
  const { cluster, now, kube, namespace, name } = context;
  const closed = cluster.spec.maintenance?.upgrade === "patch" ? closedWindow(cluster, now) : undefined;
  if (closed !== undefined) return { waitsFor: closed, isWindow: true };
  const all = await kube.list<MySQLCluster>({ apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND });
  const peers = all.flatMap((one) => peerOf(one, sourceOf(cluster.spec), namespace));
  const waitsFor = turnOf(`${namespace}/${name}`, wanted.image, { peers, now: now.getTime() });
  return waitsFor === undefined ? undefined : { waitsFor };
}

/**
 * Returns the cluster as a peer if it uses the same image source. Patch upgrades are ordered across all
 * namespaces, and catalog updates within one namespace.
 */
function peerOf({ metadata, spec, status }: MySQLCluster, source: string, namespace: string): Peer[] {
  const taken = noteOf({ metadata });
  const isNear = spec.imageCatalog === undefined || metadata.namespace === namespace;
  if (taken?.source !== source || spec.image !== undefined || !isNear) return [];
  const { phase, image, rollout } = status ?? {};
  const isWhole = rollout === undefined || rollout.updated === rollout.total;
  return [
    {
      key: `${metadata.namespace}/${metadata.name}`,
      taken,
      isWell: phase === "Ready" && image === taken.image && isWhole,
      isAway: spec.stopped === true || spec.paused === true || metadata.deletionTimestamp !== undefined,
    },
  ];
}

async function take({ kube, cluster, now }: Context, image: string, resourceVersion?: string): Promise<void> {
  const note: Taken = { source: sourceOf(cluster.spec), image, at: rfc3339(now) };
  const annotations = { [ANNOTATION.takenImage]: JSON.stringify(note) };
  await kube.patch(refOf(cluster), { metadata: { resourceVersion, annotations } });
}
