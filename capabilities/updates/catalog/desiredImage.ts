/** Determines the image of a cluster that sets neither `spec.image` nor a catalog. Pure. */
import { getCurrentAdoptedImage } from "../../../api/mysql/catalog";
import {
  parseMysqlVersion,
  extractPatchVersion,
  getMysqlSeriesName,
  getShippedPatchVersion,
} from "../../../api/mysql/versions";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import type { DesiredImage } from "../../core/lookups/imageCatalog";

/**
 * Implements `maintenance.upgrade: patch`: selects this release's patch version if an older patch is running.
 * A patch version that is pinned in the spec is kept. Tests override `shipped`, because a release knows only
 * one patch per series.
 */
export function resolvePatchUpgradeImage(
  cluster: DefaultedCluster,
  repository: string,
  shipped: (series: string) => string | undefined = getShippedPatchVersion,
): DesiredImage | undefined {
  const { spec, status } = cluster;
  const adopted = getCurrentAdoptedImage(cluster);
  const kept = adopted === undefined ? undefined : { image: adopted };
  const isAutomatic =
    spec.maintenance?.upgrade === "patch" && parseMysqlVersion(spec.version)?.patch === undefined;
  const series = getMysqlSeriesName(spec.version);
  const next = shipped(series);
  if (!isAutomatic || next === undefined) return kept;
  return isNewerPatch(next, extractPatchVersion(status?.version)) ? { image: `${repository}:${next}` } : kept;
}

/** Returns false for different series, and while the running version is unknown. */
function isNewerPatch(next: string, running: string | undefined): boolean {
  const [candidate, current] = [parseMysqlVersion(next), parseMysqlVersion(running ?? "")];
  return (
    current !== undefined &&
    current.series === candidate?.series &&
    (candidate.patch ?? 0) > (current.patch ?? 0)
  );
}
