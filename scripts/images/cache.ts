/** Builds images from their recipes, and caches those that rarely change. */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { getMysqlSeriesName, getShippedPatchVersion } from "../../api/mysql/versions";
import type { CpuArchitecture } from "./architecture";
import { hashBaseImageInputs, buildBaseImage } from "./base";
import { buildPorpoiseImage } from "./porpoise";
import { buildMysqlImage } from "./mysql";
import { buildOfficialMysqlStandIn, unpackImageLayer } from "./officialMysql";
import { buildOfficialNodejsStandIn } from "./officialNode";
import { readImageLabels, writeOciArchive } from "./oci";
import { buildPauseImage } from "./pause";
import { getBuildCacheDir, CHECKOUT_ROOT } from "../lib/directories";
import { startProgressHeartbeat, logProgress, runLoggedStep } from "../lib/log";
import { withFileLock } from "../lib/fileLock";

export interface ImageRecipe {
  readonly name: string;
  readonly key: string;
  readonly build: (dir: string) => Promise<string>;
}

const hashFiles = (...files: string[]): string => {
  const hash = createHash("sha256");
  for (const file of files) hash.update(readFileSync(join(CHECKOUT_ROOT, file)));
  return hash.digest("hex").slice(0, 12);
};

export const listRecipes = (): ImageRecipe[] => [
  {
    name: "pause",
    key: hashFiles("scripts/images/pause.c", "scripts/images/pause.ts"),
    build: buildPauseImage,
  },
  {
    name: "mysql",
    key: hashFiles("scripts/images/mysql.ts", "scripts/images/debian.ts"),
    build: buildMysqlImage,
  },
  {
    name: "official",
    key: hashFiles("scripts/images/officialMysql.ts", "scripts/images/mysql.ts", "scripts/images/debian.ts"),
    build: async (dir) =>
      buildOfficialMysqlStandIn(dir, join(await ensureImage(getRecipe("mysql")), "layer.tar")),
  },
  { name: "base", key: hashBaseImageInputs(), build: buildBaseImage },
  {
    name: "node",
    key: hashFiles("scripts/images/officialNode.ts", "scripts/images/debian.ts"),
    build: buildOfficialNodejsStandIn,
  },
];

/** These images are for other clusters. The sandbox's nodes do not run them. */
export const listArm64Recipes = (): ImageRecipe[] => [
  {
    name: "mysql-arm64",
    key: hashFiles("scripts/images/mysql.ts", "scripts/images/debian.ts"),
    build: (dir) => buildMysqlImage(dir, "arm64"),
  },
  { name: "base-arm64", key: hashBaseImageInputs(), build: (dir) => buildBaseImage(dir, "arm64") },
];

export const getRecipeName = (what: "mysql" | "base", architecture: CpuArchitecture): string =>
  architecture === "amd64" ? what : `${what}-${architecture}`;

/** The package list that `extractDebianRoot` writes next to the layout. */
const PACKAGE_LIST_FILE = "root.packages";

export const getRecipeDir = (recipe: ImageRecipe): string =>
  join(getBuildCacheDir(), "images", `${recipe.name}-${recipe.key}`);

/** Ensures that an image is built only once when another image depends on it. */
const pendingBuilds = new Map<string, Promise<void>>();

/** Builds an image unless it is cached, and returns its directory. */
export async function ensureImage(recipe: ImageRecipe): Promise<string> {
  const dir = getRecipeDir(recipe);
  if (existsSync(dir)) return dir;
  const making = pendingBuilds.get(dir) ?? buildImage(recipe, dir).finally(() => pendingBuilds.delete(dir));
  pendingBuilds.set(dir, making);
  await making;
  return dir;
}

async function buildImage(recipe: ImageRecipe, dir: string): Promise<void> {
  const staging = `${dir}.tmp`;
  rmSync(staging, { recursive: true, force: true });
  mkdirSync(staging, { recursive: true });
  const stop = startProgressHeartbeat(`image ${recipe.name}`);
  try {
    await runLoggedStep(`image ${recipe.name}`, () => recipe.build(staging));
  } finally {
    stop();
  }
  renameSync(staging, dir);
}

/** A release image's OCI layout, and the file names of the Debian packages in it. */
interface ReleasedImage {
  readonly layout: string;
  readonly packages: string;
}

export async function buildPorpoiseReleaseImage(
  dir: string,
  architecture: CpuArchitecture,
): Promise<ReleasedImage> {
  const base = await ensureImageUnderLock(getRecipeName("base", architecture));
  const { layout } = await buildPorpoiseImage(dir, { base, architecture });
  return { layout, packages: readFileSync(join(base, PACKAGE_LIST_FILE), "utf8") };
}

export async function buildMysqlReleaseImage(
  architecture: CpuArchitecture,
): Promise<ReleasedImage & { readonly version: string }> {
  const dir = await ensureImageUnderLock(getRecipeName("mysql", architecture));
  const layout = join(dir, "oci");
  const version = readImageLabels(layout)["porpoise.dev/mysql-version"] ?? "";
  return { layout, version, packages: readFileSync(join(dir, PACKAGE_LIST_FILE), "utf8") };
}

/**
 * Writes the MySQL image to an archive. Debian keeps only one patch release, so this prints a warning if it
 * is not the tested one.
 */
export async function saveMysqlImage(file: string, architecture: CpuArchitecture = "amd64"): Promise<void> {
  const layout = join(await ensureImageUnderLock(getRecipeName("mysql", architecture)), "oci");
  const builtVersion = readImageLabels(layout)["porpoise.dev/mysql-version"] ?? "";
  const tested = getShippedPatchVersion(getMysqlSeriesName(builtVersion));
  if (builtVersion !== tested)
    logProgress(
      `Debian has MySQL ${builtVersion} now; this release was tested with ${tested ?? "another series"}.`,
    );
  await writeOciArchive(layout, file);
}

function getRecipe(name: string): ImageRecipe {
  const recipe = [...listRecipes(), ...listArm64Recipes()].find((one) => one.name === name);
  if (!recipe) throw new Error(`there is no recipe for the image ${name}`);
  return recipe;
}

/** Returns an image's cache directory. Its OCI layout is in the subdirectory `oci`. */
export const getImageCacheDir = (name: string): string => getRecipeDir(getRecipe(name));

/** Builds only this image, unless it is cached. Saving an image needs neither nodes nor the golden store. */
export async function ensureImageUnderLock(name: string): Promise<string> {
  if (!existsSync(getImageCacheDir(name)))
    await withFileLock(join(getBuildCacheDir(), "images.lock"), () => ensureImage(getRecipe(name)));
  return getImageCacheDir(name);
}

/** Unpacks and caches the root file system of a single-layer image, for tests that run without containers. */
export async function unpackImageRoot(name: "mysql" | "mysql-arm64" | "official"): Promise<string> {
  const dir = await ensureImageUnderLock(name);
  const root = join(dir, "root");
  if (existsSync(root)) return root;
  const partial = `${root}.${process.pid}`;
  await unpackImageLayer(join(dir, "layer.tar"), partial);
  renameSync(partial, root);
  return root;
}
