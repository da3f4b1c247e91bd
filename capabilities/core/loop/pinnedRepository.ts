/**
 * Unless the installation configures a MySQL image repository, a cluster keeps the one that it was created
 * with, even if a later release changes the default. Upgrading Porpoise thus neither restarts MySQL nor needs
 * a registry that nodes may be unable to reach. The choice is stored in an annotation, which admission also
 * reads. An image from a catalog takes precedence.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getCurrentAdoptedImage } from "../../../api/mysql/catalog";
import { readPinnedMysqlRepository } from "../../../api/mysql/images";
import { toObjectRef } from "../../../lib/kube/objects";
import { toDefaultedCluster, type DefaultedCluster } from "../cluster/cluster";
import type { ReconcileDependencies } from "./dependencies";
import { listInstanceStatefulSets } from "../cluster/objects";

/** Returns the dependencies with this cluster's MySQL image in their settings. */
export async function withPinnedMysqlImage(
  dependencies: ReconcileDependencies,
  cluster: DefaultedCluster,
): Promise<ReconcileDependencies> {
  const { settings } = dependencies;
  const taken = getCurrentAdoptedImage(cluster);
  if (!settings.pinsMysqlRepository && taken === undefined) return dependencies;
  const repository = settings.pinsMysqlRepository
    ? (readPinnedMysqlRepository(cluster) ??
      (await inferRepository(dependencies, cluster)) ??
      settings.images.engine)
    : settings.images.engine;
  const images = { ...settings.images, engine: taken ?? repository };
  return { ...dependencies, settings: { ...settings, mysqlRepository: repository, images } };
}

/** Takes the result of `withPinnedMysqlImage`, and returns the stored cluster. */
export async function pinMysqlImageRepository(
  { kube, settings }: ReconcileDependencies,
  cluster: DefaultedCluster,
): Promise<DefaultedCluster> {
  if (!settings.pinsMysqlRepository || readPinnedMysqlRepository(cluster) !== undefined) return cluster;
  const { mysqlRepository = settings.images.engine } = settings;
  const annotations = { [ANNOTATION.mysqlRepository]: mysqlRepository };
  return toDefaultedCluster(
    await kube.patch<MySQLCluster>(toObjectRef(cluster), { metadata: { annotations } }),
  );
}

/**
 * For a cluster from an earlier release. Returns undefined if there are no StatefulSets or `spec.image` is
 * set.
 */
async function inferRepository(
  { kube }: ReconcileDependencies,
  { metadata, spec }: DefaultedCluster,
): Promise<string | undefined> {
  if (spec.image !== undefined) return undefined;
  const sets = await listInstanceStatefulSets(kube, metadata);
  const images = sets.flatMap((set) => set.spec?.template.spec?.containers ?? []);
  const image = images.find((one) => one.name === "mysql")?.image ?? "";
  return /^(.+):\d+\.\d+$/.exec(image)?.[1];
}
