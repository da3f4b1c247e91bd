/** Loads a stand-in for the mysqld_exporter image into the sandbox. */
import { readInstallationImages } from "../../../api/mysql/images";
import { loadStandInImage } from "../standInImage";
import { MONITORING_PACKAGES } from "./packages";

export const loadMysqldExporterImage = (): Promise<void> =>
  loadStandInImage({
    name: readInstallationImages({}).exporter,
    packages: MONITORING_PACKAGES,
    user: { name: "nobody", id: 65534 },
    programs: [["usr/bin/prometheus-mysqld-exporter", "bin/mysqld_exporter"]],
  });
