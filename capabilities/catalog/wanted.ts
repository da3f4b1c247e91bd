/** Determines the image of a cluster that does not set `spec.image`. Pure. */
import { faultOfImage, imageIn, takenImage, type Catalog } from "../../api/mysql/catalog";
import { parseVersion, patchOf, seriesOf, shippedPatch } from "../../api/mysql/versions";
import type { Cluster } from "../cluster/cluster";
import { catalogNamespaces } from "./findCatalog";

export type Wanted =
  | { readonly image: string }
  /** The problem and its remedy, as complete sentences. */
  | { readonly fault: string };

/** `catalog` is the ConfigMap's data, or undefined if the ConfigMap does not exist. */
export function fromCatalog(cluster: Cluster, catalog: Catalog | undefined): Wanted {
  const { imageCatalog = "", version } = cluster.spec;
  const at = `spec.imageCatalog: ${imageCatalog}`;
  if (!catalog)
    return {
      fault: `${at} does not exist. Create a ConfigMap with that name in namespace ${catalogNamespaces(cluster).join(" or ")}.`,
    };
  const image = imageIn(catalog, version)?.trim();
  if (image === undefined || image === "")
    return { fault: `${at} has no image for MySQL ${version}. Add the key "${seriesOf(version)}".` };
  const fault = faultOfImage(image);
  return fault === undefined
    ? { image }
    : { fault: `${at}: ${image} ${fault}. Specify an image with a fixed tag or a digest.` };
}

/**
 * Implements `maintenance.upgrade: patch`: selects this release's patch version if an older patch is running.
 * A patch version that is pinned in the spec is kept. Tests override `shipped`, because a release knows only
 * one patch per series.
 */
export function fromRelease(
  cluster: Cluster,
  repository: string,
  shipped: (series: string) => string | undefined = shippedPatch,
): Wanted | undefined {
  const { spec, status } = cluster;
  const taken = takenImage(cluster);
  const kept = taken === undefined ? undefined : { image: taken };
  const isFollowed = spec.maintenance?.upgrade === "patch" && parseVersion(spec.version)?.patch === undefined;
  const series = seriesOf(spec.version);
  const next = shipped(series);
  if (!isFollowed || next === undefined) return kept;
  return isNewer(next, patchOf(status?.version)) ? { image: `${repository}:${next}` } : kept;
}

/** Returns false for different series, and while the running version is unknown. */
function isNewer(next: string, runs: string | undefined): boolean {
  const [is, was] = [parseVersion(next), parseVersion(runs ?? "")];
  return was !== undefined && was.series === is?.series && (is.patch ?? 0) > (was.patch ?? 0);
}
