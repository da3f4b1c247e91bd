/** Configures a Job that clones another cluster. Pure. */
import { instanceHost, names } from "../../../api/kinds/names";
import { seriesBetween } from "../../../api/mysql/series";
import { seriesOf } from "../../../api/mysql/versions";
import { MYSQL_PORT } from "../../../api/wire/agent";
import type { CloneConfig } from "../../../api/wire/clone";
import { POD_PATHS } from "../../../api/wire/paths";
import type { Cluster } from "../../cluster/cluster";
import { readOnly, secretVolume, type PodVolumes } from "../../cluster/pods/volumes";
import { ACCESS_FOLDER, type FoundSite } from "../../run/otherSite";

export interface Cloning {
  readonly config: CloneConfig;
  readonly secrets: readonly PodVolumes[];
  /**
   * The source's image, if it runs the previous series. MySQL clones only within a series, and upgrades the
   * data at startup.
   */
  readonly image?: string;
}

const BY_DUMP =
  "Bootstrap from a dump of that cluster instead (docs/disaster-recovery.md#bluegreen-deployments).";

export function cloningOf(
  cluster: Cluster,
  site: FoundSite,
): Cloning | { readonly waitsFor: string } | { readonly failure: string } {
  const { name, clusterId, primary, cluster: other } = site;
  if (primary === undefined)
    return {
      failure: `Cannot clone ${name} because its address is unknown. Specify its endpoints, or bootstrap from a backup.`,
    };
  if (other && other.status?.primary === undefined) return { waitsFor: `${name} to have a primary` };
  const ours = seriesOf(cluster.spec.version);
  const { version = ours, image } = other?.status ?? {};
  if (seriesBetween(seriesOf(version), ours).length > 0)
    return {
      failure: `Cannot clone ${name}: it runs MySQL ${version}, and an upgrade cannot skip a release series. ${BY_DUMP}`,
    };
  if (other?.spec.encryption && !cluster.spec.encryption)
    return {
      failure: `Cannot clone encrypted cluster ${name} into a cluster without spec.encryption. ${BY_DUMP}`,
    };
  const folders = { account: ACCESS_FOLDER, tls: ACCESS_FOLDER, data: POD_PATHS.data };
  return {
    config: { ...donorOf(site, primary), clusterId, ...folders },
    secrets: [readOnly(secretVolume("other", names.link(cluster.metadata.name)), ACCESS_FOLDER)],
    ...(seriesOf(version) !== ours && image !== undefined && { image }),
  };
}

/** Chooses a ready replica, or the primary if there is none or only the primary's address is known. */
function donorOf(
  { name, cluster }: FoundSite,
  primary: NonNullable<FoundSite["primary"]>,
): Pick<CloneConfig, "source" | "primary"> {
  if (cluster === undefined) return { source: { ...primary, instance: name, serves: "primary" } };
  const { metadata, status } = cluster;
  const replica = status?.members?.find(({ role, ready }) => role === "replica" && ready === true);
  const instance = replica?.name ?? status?.primary ?? "";
  const host = instanceHost(metadata.name, instance, metadata.namespace);
  const port = primary.isEveryone ? primary.port : MYSQL_PORT;
  return { source: { instance, host, port, serves: replica ? "replica" : "primary" }, primary };
}

/** Returns the cluster with the image that the clone Job must run. */
export const withImage = (cluster: Cluster, image: string | undefined): Cluster =>
  image === undefined ? cluster : { ...cluster, spec: { ...cluster.spec, image } };
