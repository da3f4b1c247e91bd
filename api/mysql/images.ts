/**
 * The images that the parts of a cluster run on, one row each. Controller, admission, installation and chart
 * read this table, so a new part is a new row. Pure.
 */
import { ANNOTATION } from "../kinds/labels";
import type { ApiObject } from "../kinds/object";
import { seriesOf } from "./versions";

type Environment = Readonly<Record<string, string | undefined>>;

/** What a cluster's spec says of images, with its defaults. */
interface ImageFields {
  readonly image?: string;
  readonly version: string | number;
}

interface ImageRow {
  /** Environment variable that sets it for the whole installation. */
  readonly variable: string;
  /** Value of the chart that does the same. */
  readonly value: string;
  /** Where nobody says anything. */
  readonly standard: string;
  /** What a cluster makes of it, where that has a say; `set`: for the whole installation. */
  readonly ofCluster?: (fields: ImageFields, set: string) => string;
}

/** Whether it names a tag or a digest; the port of a registry is none. */
const isWhole = (image: string): boolean => /[:@]/.test(image.split("/").at(-1) ?? "");

export const PART_IMAGES = {
  /**
   * Our programs, with their Node.js, for whoever has made such an image. The controller runs on it, too.
   * Without one `node` runs them, and they come in ConfigMaps (api/wire/packages.ts).
   */
  porpoise: { variable: "PORPOISE_IMAGE", value: "image", standard: "" },
  /** Runs our programs if there is no Porpoise image: Node.js 22 or 24, linked with glibc (nodeVersion.ts). */
  node: {
    variable: "PORPOISE_NODE_IMAGE",
    value: "nodeImage",
    standard: "docker.io/library/node:24-slim",
  },
  /**
   * mysqld. The shipped patch is the same image, so there is one tag to publish, and nothing restarts for a
   * version written more exactly. A release that ships another patch must give it a tag of its own here:
   * nodes pull nothing under a tag that they have.
   */
  engine: {
    variable: "PORPOISE_MYSQL_IMAGE",
    value: "mysqlImage",
    standard: "docker.io/library/mysql",
    // A whole one is from a catalog (catalog.ts).
    ofCluster: ({ image, version }, set) => image ?? (isWhole(set) ? set : `${set}:${seriesOf(version)}`),
  },
  /** mysqld_exporter, the version that the tests run. */
  exporter: {
    variable: "PORPOISE_EXPORTER_IMAGE",
    value: "exporterImage",
    standard: "docker.io/prom/mysqld-exporter:v0.19.0",
  },
  /** For clusters with spec.proxy.type haproxy or router. */
  haproxy: {
    variable: "PORPOISE_HAPROXY_IMAGE",
    value: "haproxyImage",
    standard: "docker.io/library/haproxy:3.2",
  },
  /** For clusters with spec.proxy.type router. A Router refuses servers of a later series than its own. */
  router: {
    variable: "PORPOISE_ROUTER_IMAGE",
    value: "routerImage",
    standard: "container-registry.oracle.com/mysql/community-router:9.7",
  },
  /** For clusters with spec.proxy.type proxysql: 3.0 or later, whose accounts can have two passwords. */
  proxysql: {
    variable: "PORPOISE_PROXYSQL_IMAGE",
    value: "proxysqlImage",
    standard: "docker.io/proxysql/proxysql:3.0.11",
  },
} as const satisfies Readonly<Record<string, ImageRow>>;

export type ImagePart = keyof typeof PART_IMAGES;
/** What is set for the whole installation. */
export type Images = Readonly<Record<ImagePart, string>>;
/** The same by the chart's values, as far as somebody has said it. */
export type ImageOptions = {
  readonly [Part in ImagePart as (typeof PART_IMAGES)[Part]["value"]]?: string;
};

const ROWS: readonly (readonly [part: string, row: ImageRow])[] = Object.entries(PART_IMAGES);

/** From the environment. */
export function readImages(environment: Environment): Images {
  return Object.fromEntries(
    ROWS.map(([part, { variable, standard }]) => [part, environment[variable] ?? standard]),
  ) as Images;
}

/**
 * Of MySQL's images, that from which a cluster runs where nobody has set one
 * (capabilities/run/keptEngine.ts).
 */
export const keptEngine = ({ metadata }: { readonly metadata: Pick<ApiObject["metadata"], "annotations"> }) =>
  metadata.annotations?.[ANNOTATION.engine];

/** What the environment says. */
export function imageOptions(environment: Environment): ImageOptions {
  const said = ROWS.map(([, { variable, value }]) => [value, environment[variable]] as const);
  return Object.fromEntries(said.filter(([, image]) => image !== undefined));
}

/** The environment that says the same. */
export function imageVariables(options: ImageOptions): Environment {
  const all: Environment = options;
  return Object.fromEntries(ROWS.map(([, { variable, value }]) => [variable, all[value]]));
}

/** The image that a part of this cluster runs on. */
export function imageOf<Part extends ImagePart>(
  part: Part,
  fields: ImageFields,
  images: Readonly<Record<Part, string>>,
): string {
  const { ofCluster }: ImageRow = PART_IMAGES[part];
  return ofCluster ? ofCluster(fields, images[part]) : images[part];
}
