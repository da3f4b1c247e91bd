/**
 * Loads the release from the npm package. The package has dist/porpoise.yaml, which can be applied directly,
 * and a parts file for generating manifests with other options. Large content is stored only in the manifest.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { listBundleChunks } from "../../api/wire/packages";
import { version } from "../../package.json";
import type { KubernetesManifest } from "../install/manifest";
import { buildManifestsFromOutputs, type InstallBuildOutputs } from "../install/buildManifests";
import type { InstallableRelease } from "./product";

export const MANIFEST_PARTS_FILE = "parts.json";

const isPorpoiseCrd = ({ kind, metadata }: KubernetesManifest): boolean =>
  kind === "CustomResourceDefinition" && metadata.name.endsWith(".porpoise.dev");

/** Removes the content that the packaged manifest already has. */
export const stripLargeManifestParts = (parts: InstallBuildOutputs): InstallBuildOutputs => ({
  ...parts,
  // Pepr's Secret is a second copy of the module.
  generated: parts.generated.filter(({ kind }) => kind !== "Secret"),
  crds: [],
  packages: parts.packages?.map((one) => ({ ...one, contents: [] })),
});

/** Puts that content back, from the packaged manifest. */
export function restoreLargeManifestParts(
  parts: InstallBuildOutputs,
  manifests: readonly KubernetesManifest[],
): InstallBuildOutputs {
  const pieces = new Map(
    manifests
      .filter(({ kind }) => kind === "ConfigMap")
      .map((one) => [one.metadata.name, one["binaryData"] as Readonly<Record<string, string>>]),
  );
  const packages = parts.packages?.map((one) => ({
    ...one,
    contents: listBundleChunks(one).map(({ configMap, file }) => pieces.get(configMap)?.[file] ?? ""),
  }));
  return { ...parts, crds: manifests.filter(isPorpoiseCrd), packages };
}

/** @param folder the directory of the executable */
export function loadPackagedRelease(folder: string): InstallableRelease {
  const read = (...path: readonly string[]): string => readFileSync(join(folder, ...path), "utf8");
  let parts: InstallBuildOutputs | undefined;
  const all = (): InstallBuildOutputs =>
    (parts ??= restoreLargeManifestParts(
      JSON.parse(read(MANIFEST_PARTS_FILE)) as InstallBuildOutputs,
      loadAll(read("..", "porpoise.yaml")) as KubernetesManifest[],
    ));
  return { version, buildManifests: (options) => buildManifestsFromOutputs(all(), options) };
}
