/**
 * A cluster can adopt its MySQL image from an image catalog, or from the patch versions that a Porpoise
 * release ships. An annotation on the MySQLCluster records the adopted image, so a catalog change has no
 * effect until the rollout reaches that cluster (capabilities/updates/catalog/). Pure.
 */
import { ANNOTATION } from "../kinds/labels";
import type { PorpoiseResource } from "../kinds/object";
import { getMysqlSeriesName } from "./versions";

/** The data of a catalog ConfigMap, which maps series or patch versions to full image references. */
export type ImageCatalog = Readonly<Record<string, string>>;

interface ImageSpec {
  readonly version: string | number;
  readonly image?: string;
  readonly imageCatalog?: string;
}

export interface AdoptedImage {
  /** For example "catalog mysql 9.7" or "release 9.7". A different source means that the spec has changed. */
  readonly source: string;
  readonly image: string;
  /** When the cluster adopted the image (RFC 3339). */
  readonly at: string;
}

/** Returns where the image comes from when `spec.image` is not set. */
export const getImageSource = ({ imageCatalog, version }: ImageSpec): string =>
  imageCatalog === undefined
    ? `release ${getMysqlSeriesName(version)}`
    : `catalog ${imageCatalog} ${version}`;

/** Returns the entry for the exact version, or else the entry for its series. */
export const findCatalogImage = (catalog: ImageCatalog, version: string | number): string | undefined =>
  catalog[String(version)] ?? catalog[getMysqlSeriesName(version)];

/**
 * Returns the problem as a predicate that follows the image's name. A catalog image must be pinned to a
 * version.
 */
export function validateCatalogImage(image: string): string | undefined {
  if (!/^[\w.-]+(:\d+)?(\/[\w.-]+)*(:[\w.-]+)?(@sha256:[0-9a-f]{64})?$/.test(image))
    return "is not a valid image reference";
  if (image.includes("@")) return undefined;
  const tag = /:([\w.-]+)$/.exec(image.split("/").at(-1) ?? "")?.[1];
  if (tag === undefined) return "has neither a tag nor a digest";
  return tag === "latest" ? "uses the mutable tag latest" : undefined;
}

type Annotated = { readonly metadata: Pick<PorpoiseResource["metadata"], "annotations"> };

/**
 * Returns the recorded image regardless of the current spec, or undefined if the annotation is missing or
 * malformed.
 */
export function readAdoptedImage({ metadata }: Annotated): AdoptedImage | undefined {
  try {
    const adopted = JSON.parse(
      metadata.annotations?.[ANNOTATION.adoptedImage] ?? "",
    ) as Partial<AdoptedImage> | null;
    const { source, image, at } = adopted ?? {};
    return typeof source === "string" && typeof image === "string" && typeof at === "string"
      ? { source, image, at }
      : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the recorded image if its source still matches the spec. */
export function getCurrentAdoptedImage(
  cluster: Annotated & { readonly spec: ImageSpec },
): string | undefined {
  const adopted = readAdoptedImage(cluster);
  return adopted?.source === getImageSource(cluster.spec) ? adopted.image : undefined;
}
