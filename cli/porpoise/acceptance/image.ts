/** Checks a MySQL image's version, programs and plugins (docs/images.md, Image requirements). */
import {
  compareSeries,
  getMysqlSeriesName,
  isOlderMysqlVersion,
  SUPPORTED_MYSQL_SERIES,
} from "../../../api/mysql/versions";
import { buildClientPod } from "../quickstart/clients";
import { listPullSecrets } from "./platform";
import { CheckFailure } from "./report";
import { runPod, type AcceptanceRun } from "./testRun";

const MIN_MYSQL_VERSION = "8.0.30";

interface ImageFile {
  /** A program on the PATH, or a library in the plugin directory. */
  readonly name: string;
  readonly purpose: string;
  /** The cluster and this test work without the file. */
  readonly isOptional?: true;
  readonly firstSeries?: string;
}

export const IMAGE_FILES: readonly ImageFile[] = [
  { name: "mysqld", purpose: "the MySQL server" },
  { name: "mysql_clone.so", purpose: "the clone plugin" },
  { name: "semisync_source.so", purpose: "semi-synchronous replication" },
  { name: "semisync_replica.so", purpose: "semi-synchronous replication" },
  ...["mysql", "cat", "date", "sed", "sleep", "timeout"].map((name) => ({
    name,
    purpose: "this test's clients",
  })),
  { name: "mysqldump", purpose: "dumps", isOptional: true },
  { name: "grep", purpose: "checking options before a restart", isOptional: true },
  { name: "group_replication.so", purpose: "topology: group", isOptional: true },
  { name: "component_keyring_file.so", purpose: "encryption at rest", isOptional: true },
  { name: "component_validate_password.so", purpose: "password policies", isOptional: true },
  { name: "component_classic_hashing.so", purpose: "MD5() and SHA1()", isOptional: true, firstSeries: "9.6" },
];

/** Prints the version, and the name of each file that exists. It needs no programs except sh and mysqld. */
export const IMAGE_SCRIPT = `mysqld --version 2>&1
plugins=$(mysqld --no-defaults --verbose --help 2> /dev/null | while read -r name value; do
  if [ "$name" = plugin-dir ]; then echo "$value"; fi
done)
for file in ${IMAGE_FILES.map(({ name }) => name).join(" ")}; do
  if [ -r "$plugins/$file" ] || command -v "$file" > /dev/null; then echo "$file"; fi
done`;

export async function checkImage(run: AcceptanceRun): Promise<string> {
  const { namespace, state, image = state.defaultImage ?? "" } = run;
  const settings = { namespace, image, imagePullSecrets: listPullSecrets(run) };
  const output = await runPod(run, buildClientPod(settings, "image-check", IMAGE_SCRIPT, { logsIn: false }));
  const { series, message } = evaluateImage(image, output);
  state.series = series;
  return message;
}

/** Pure. @throws CheckFailure if Porpoise cannot run on the image */
export function evaluateImage(image: string, output: readonly string[]): { series: string; message: string } {
  const [, version] = /\bVer (\d+\.\d+\.\d+)/.exec(output.join("\n")) ?? [];
  if (version === undefined)
    throw new CheckFailure(
      `mysqld does not run in image ${image}: ${output[0]}`,
      "Use a MySQL server image.",
    );
  const series = getMysqlSeriesName(version);
  if (!SUPPORTED_MYSQL_SERIES.includes(series) || isOlderMysqlVersion(version, MIN_MYSQL_VERSION))
    throw new CheckFailure(
      `Image ${image} contains version ${version}, which is not supported`,
      `Use MySQL ${MIN_MYSQL_VERSION} or later, from one of the series ${SUPPORTED_MYSQL_SERIES.join(", ")}.`,
    );
  const missing = IMAGE_FILES.filter(
    ({ name, firstSeries = series }) => !output.includes(name) && compareSeries(series, firstSeries) >= 0,
  );
  const names = missing.map(({ name, purpose }) => `${name} (${purpose})`).join(", ");
  if (missing.some(({ isOptional }) => !isOptional))
    throw new CheckFailure(
      `Image ${image} lacks ${names}`,
      "Add the files to the image, or use another one (docs/images.md, Image requirements).",
    );
  const found = `Image ${image} contains MySQL ${version} and the required programs and plugins`;
  return { series, message: names === "" ? found : `${found}\nIt lacks these optional files: ${names}` };
}
