import { readInstallationImages } from "../../api/mysql/images";

/** The names of the locally built images. */
export const LOCAL_IMAGE_NAMES = {
  pause: "localhost/porpoise/pause:1",
  mysql: "localhost/porpoise/mysql:9.7",
  /** A stand-in for the official image, so that no registry is needed (scripts/images/officialMysql.ts). */
  official: "docker.io/library/mysql:9.7",
  base: "localhost/porpoise/base:1",
  node: readInstallationImages({}).node,
  porpoise: (version: string) => `localhost/porpoise/porpoise:${version}`,
} as const;
