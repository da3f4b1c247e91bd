/** Loads a stand-in for the mysqld_exporter image into the sandbox. */
import { readImages } from "../../api/mysql/images";
import { loadStandIn } from "../standIn";
import { MONITORING } from "./packages";

export const loadExporter = (): Promise<void> =>
  loadStandIn({
    name: readImages({}).exporter,
    packages: MONITORING,
    user: { name: "nobody", id: 65534 },
    programs: [["usr/bin/prometheus-mysqld-exporter", "bin/mysqld_exporter"]],
  });
