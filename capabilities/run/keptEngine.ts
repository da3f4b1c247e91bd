/**
 * Unless the installation configures a MySQL image repository, a cluster keeps the one that it was created
 * with, even if a later release changes the default. Upgrading Porpoise thus neither restarts MySQL nor needs
 * a registry that nodes may be unable to reach. The choice is stored in an annotation, which admission also
 * reads. An image from a catalog takes precedence.
 */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { takenImage } from "../../api/mysql/catalog";
import { keptEngine } from "../../api/mysql/images";
import { refOf, type StatefulSet } from "../../kube/objects";
import { defaulted, type Cluster } from "../cluster/cluster";
import type { Ports } from "./ports";

/** Returns the dependencies with this cluster's MySQL image in their settings. */
export async function keepingEngine(ports: Ports, cluster: Cluster): Promise<Ports> {
  const { settings } = ports;
  const taken = takenImage(cluster);
  if (!settings.keepsEngine && taken === undefined) return ports;
  const repository = settings.keepsEngine
    ? (keptEngine(cluster) ?? (await engineOfPods(ports, cluster)) ?? settings.images.engine)
    : settings.images.engine;
  const images = { ...settings.images, engine: taken ?? repository };
  return { ...ports, settings: { ...settings, engineRepository: repository, images } };
}

/** Takes the result of `withPinnedMysqlImage`, and returns the stored cluster. */
export async function noteEngine({ kube, settings }: Ports, cluster: Cluster): Promise<Cluster> {
  if (!settings.keepsEngine || keptEngine(cluster) !== undefined) return cluster;
  const { engineRepository = settings.images.engine } = settings;
  const annotations = { [ANNOTATION.engine]: engineRepository };
  return defaulted(await kube.patch<MySQLCluster>(refOf(cluster), { metadata: { annotations } }));
}

/**
 * For a cluster from an earlier release. Returns undefined if there are no StatefulSets or `spec.image` is
 * set.
 */
async function engineOfPods({ kube }: Ports, { metadata, spec }: Cluster): Promise<string | undefined> {
  if (spec.image !== undefined) return undefined;
  const { name, namespace } = metadata;
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const sets = await kube.list<StatefulSet>({
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    namespace,
    labels,
  });
  const images = sets.flatMap((set) => set.spec?.template.spec?.containers ?? []);
  const image = images.find((one) => one.name === "mysql")?.image ?? "";
  return /^(.+):\d+\.\d+$/.exec(image)?.[1];
}
