/**
 * The container image of each cluster component. The controller, admission, the installer and the chart all
 * read this table, so a new component needs only a new row. Pure.
 */
import { ANNOTATION } from "../kinds/labels";
import type { PorpoiseResource } from "../kinds/object";
import { getMysqlSeriesName } from "./versions";

type Environment = Readonly<Record<string, string | undefined>>;

/** The image fields of a cluster's spec, with defaults applied. */
interface ImageFields {
  readonly image?: string;
  readonly version: string | number;
}

interface ComponentImage {
  /** The environment variable that sets the image for the whole installation. */
  readonly envVariable: string;
  readonly chartValue: string;
  readonly defaultImage: string;
  /** Resolves the image for a cluster whose spec can influence it. `set` is the installation's image. */
  readonly resolveForCluster?: (fields: ImageFields, set: string) => string;
}

/** A registry port does not count as a tag. */
const hasTagOrDigest = (image: string): boolean => /[:@]/.test(image.split("/").at(-1) ?? "");

export const COMPONENT_IMAGES = {
  /**
   * An optional image with Porpoise's bundles and Node.js, on which the controller also runs. Without it, the
   * bundles are delivered in ConfigMaps and run on the `node` image (api/wire/packages.ts).
   */
  porpoise: { envVariable: "PORPOISE_IMAGE", chartValue: "image", defaultImage: "" },
  /** Runs our programs if there is no Porpoise image: Node.js 22 or 24, linked with glibc (nodeVersion.ts). */
  node: {
    envVariable: "PORPOISE_NODE_IMAGE",
    chartValue: "nodeImage",
    defaultImage: "docker.io/library/node:24-slim",
  },
  /**
   * The MySQL image. A series and its shipped patch resolve to the same tag, so there is one tag to publish
   * and a more precise version restarts nothing. A release that ships another patch must give it a new tag
   * here, because nodes do not pull a tag that they already have.
   */
  engine: {
    envVariable: "PORPOISE_MYSQL_IMAGE",
    chartValue: "mysqlImage",
    defaultImage: "docker.io/library/mysql",
    // An image with a tag or digest comes from a catalog (catalog.ts).
    resolveForCluster: ({ image, version }, set) =>
      image ?? (hasTagOrDigest(set) ? set : `${set}:${getMysqlSeriesName(version)}`),
  },
  /** mysqld_exporter, the version that the tests run. */
  exporter: {
    envVariable: "PORPOISE_EXPORTER_IMAGE",
    chartValue: "exporterImage",
    defaultImage: "docker.io/prom/mysqld-exporter:v0.19.0",
  },
  /** For clusters with spec.proxy.type haproxy or router. */
  haproxy: {
    envVariable: "PORPOISE_HAPROXY_IMAGE",
    chartValue: "haproxyImage",
    defaultImage: "docker.io/library/haproxy:3.2",
  },
  /** For clusters with spec.proxy.type router. A Router refuses servers of a later series than its own. */
  router: {
    envVariable: "PORPOISE_ROUTER_IMAGE",
    chartValue: "routerImage",
    defaultImage: "container-registry.oracle.com/mysql/community-router:9.7",
  },
  /** For clusters with spec.proxy.type proxysql: 3.0 or later, whose accounts can have two passwords. */
  proxysql: {
    envVariable: "PORPOISE_PROXYSQL_IMAGE",
    chartValue: "proxysqlImage",
    defaultImage: "docker.io/proxysql/proxysql:3.0.11",
  },
} as const satisfies Readonly<Record<string, ComponentImage>>;

export type ImageComponent = keyof typeof COMPONENT_IMAGES;
export type InstallationImages = Readonly<Record<ImageComponent, string>>;
/** The images that the user has overridden, keyed by chart value. */
export type ImageChartValues = {
  readonly [Part in ImageComponent as (typeof COMPONENT_IMAGES)[Part]["chartValue"]]?: string;
};

const ROWS: readonly (readonly [part: string, row: ComponentImage])[] = Object.entries(COMPONENT_IMAGES);

export function readInstallationImages(environment: Environment): InstallationImages {
  return Object.fromEntries(
    ROWS.map(([part, { envVariable, defaultImage }]) => [part, environment[envVariable] ?? defaultImage]),
  ) as InstallationImages;
}

/**
 * Returns the MySQL image repository that a cluster keeps using if none is configured
 * (capabilities/core/loop/pinnedRepository.ts).
 */
export const readPinnedMysqlRepository = ({
  metadata,
}: {
  readonly metadata: Pick<PorpoiseResource["metadata"], "annotations">;
}) => metadata.annotations?.[ANNOTATION.mysqlRepository];

export function readImageOverrides(environment: Environment): ImageChartValues {
  const entries = ROWS.map(
    ([, { envVariable, chartValue }]) => [chartValue, environment[envVariable]] as const,
  );
  return Object.fromEntries(entries.filter(([, image]) => image !== undefined));
}

/** The inverse of `readImageOverrides`. */
export function buildImageEnvironment(options: ImageChartValues): Environment {
  const all: Environment = options;
  return Object.fromEntries(ROWS.map(([, { envVariable, chartValue }]) => [envVariable, all[chartValue]]));
}

export function resolveComponentImage<Part extends ImageComponent>(
  part: Part,
  fields: ImageFields,
  images: Readonly<Record<Part, string>>,
): string {
  const { resolveForCluster }: ComponentImage = COMPONENT_IMAGES[part];
  return resolveForCluster ? resolveForCluster(fields, images[part]) : images[part];
}
