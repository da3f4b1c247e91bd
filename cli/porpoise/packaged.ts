/**
 * Loads the release from the npm package. The package has dist/porpoise.yaml, which can be applied directly,
 * and a parts file for generating manifests with other options. Large content is stored only in the manifest.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { piecesOf } from "../../api/wire/packages";
import { version } from "../../package.json";
import type { Manifest } from "../../scripts/install/manifest";
import { manifestsOf, type Parts } from "../../scripts/manifests";
import type { Product } from "./product";

export const PARTS_FILE = "parts.json";

const isKind = ({ kind, metadata }: Manifest): boolean =>
  kind === "CustomResourceDefinition" && metadata.name.endsWith(".porpoise.dev");

/** Removes the content that the packaged manifest already has. */
export const slimmed = (parts: Parts): Parts => ({
  ...parts,
  // Pepr's Secret is a second copy of the module.
  generated: parts.generated.filter(({ kind }) => kind !== "Secret"),
  crds: [],
  packages: parts.packages?.map((one) => ({ ...one, contents: [] })),
});

/** Puts that content back, from the packaged manifest. */
export function completed(parts: Parts, manifests: readonly Manifest[]): Parts {
  const pieces = new Map(
    manifests
      .filter(({ kind }) => kind === "ConfigMap")
      .map((one) => [one.metadata.name, one["binaryData"] as Readonly<Record<string, string>>]),
  );
  const packages = parts.packages?.map((one) => ({
    ...one,
    contents: piecesOf(one).map(({ configMap, file }) => pieces.get(configMap)?.[file] ?? ""),
  }));
  return { ...parts, crds: manifests.filter(isKind), packages };
}

/** @param folder the directory of the executable */
export function packagedProduct(folder: string): Product {
  const read = (...path: readonly string[]): string => readFileSync(join(folder, ...path), "utf8");
  let parts: Parts | undefined;
  const all = (): Parts =>
    (parts ??= completed(
      JSON.parse(read(PARTS_FILE)) as Parts,
      loadAll(read("..", "porpoise.yaml")) as Manifest[],
    ));
  return { version, manifestsFor: (options) => manifestsOf(all(), options) };
}
