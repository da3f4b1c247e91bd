/** The output of `pepr build` 1.1.4, with the certificates, token and module shortened. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import type { KubernetesManifest } from "../../cli/install/buildManifests";

export function readSamplePeprBuild(): KubernetesManifest[] {
  const file = join(__dirname, "..", "..", "scripts", "testdata", "pepr-build.yaml");
  return loadAll(readFileSync(file, "utf8")) as KubernetesManifest[];
}
