/** Packs the chart for a release. Unlike `helm package`, it needs no Helm and its output is reproducible. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { REPRODUCIBLE_TAR_FLAGS } from "../images/oci";

export function writeChartArchive(chartDirectory: string, file: string): void {
  const layout = ["--owner=0", "--group=0", "--mode=u=rwX,go=rX", "--transform=s,^[.],porpoise,"];
  const args = [...REPRODUCIBLE_TAR_FLAGS, ...layout, "-C", chartDirectory, "-cf", "-", "."];
  writeFileSync(file, gzipSync(execFileSync("tar", args, { maxBuffer: Infinity }), { level: 9 }));
}
