/** Which image a cluster is to have that names none itself. Pure. */
import { faultOfImage, imageIn, takenImage, type Catalog } from "../../api/mysql/catalog";
import { parseVersion, patchOf, seriesOf, shippedPatch } from "../../api/mysql/versions";
import type { Cluster } from "../cluster/cluster";
import { catalogNamespaces } from "./findCatalog";

export type Wanted =
  | { readonly image: string }
  /** What a person has to put right, in a sentence. */
  | { readonly fault: string };

/** @param catalog the ConfigMap's data; undefined = there is none */
export function fromCatalog(cluster: Cluster, catalog: Catalog | undefined): Wanted {
  const { imageCatalog = "", version } = cluster.spec;
  const at = `spec.imageCatalog: ${imageCatalog}`;
  if (!catalog)
    return {
      fault: `${at} does not exist. Make a ConfigMap of that name in namespace ${catalogNamespaces(cluster).join(" or ")}.`,
    };
  const image = imageIn(catalog, version)?.trim();
  if (image === undefined || image === "")
    return { fault: `${at} has no image of MySQL ${version}. Add the key "${seriesOf(version)}".` };
  const fault = faultOfImage(image);
  return fault === undefined
    ? { image }
    : { fault: `${at}: ${image} ${fault}. Name one by its tag or digest.` };
}

/**
 * `maintenance.upgrade: patch`: the patch that this release ships, once an older one runs. One that is named
 * in the spec stays. `shipped` is an argument for tests: a release knows one patch.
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

/** Of one series; what runs may not be known yet. */
function isNewer(next: string, runs: string | undefined): boolean {
  const [is, was] = [parseVersion(next), parseVersion(runs ?? "")];
  return was !== undefined && was.series === is?.series && (is.patch ?? 0) > (was.patch ?? 0);
}
