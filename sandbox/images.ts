/**
 * Builds and caches images. Nodes get rarely changing images from the golden store, and Porpoise's image by
 * import.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { getMysqlSeriesName, getShippedPatchVersion } from "../api/mysql/versions";
import type { CpuArchitecture } from "../scripts/images/architecture";
import { hashBaseImageInputs, buildBaseImage } from "../scripts/images/base";
import { buildPorpoiseImage } from "../scripts/images/porpoise";
import { buildMysqlImage } from "../scripts/images/mysql";
import { buildOfficialMysqlStandIn, unpackImageLayer } from "../scripts/images/officialMysql";
import { buildOfficialNodejsStandIn } from "../scripts/images/officialNode";
import { readImageLabels, writeOciArchive } from "../scripts/images/oci";
import { buildPauseImage } from "../scripts/images/pause";
import { removeDirInBackground } from "./binaries";
import { getBuildCacheDir, CHECKOUT_ROOT } from "../scripts/lib/directories";
import { getContainerdSocketPath, SANDBOX_NODES, getSandboxPaths } from "./config";
import { withFileLock } from "./lock";
import { startProgressHeartbeat, logProgress, runLoggedStep } from "../scripts/lib/log";
import { buildGoldenImageStore } from "./imageStore";
import { UserFacingError, runHostCommand } from "../scripts/lib/run";

interface ImageRecipe {
  readonly name: string;
  readonly key: string;
  readonly build: (dir: string) => Promise<string>;
}

const hashFiles = (...files: string[]): string => {
  const hash = createHash("sha256");
  for (const file of files) hash.update(readFileSync(join(CHECKOUT_ROOT, file)));
  return hash.digest("hex").slice(0, 12);
};

const listRecipes = (): ImageRecipe[] => [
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
const listArm64Recipes = (): ImageRecipe[] => [
  {
    name: "mysql-arm64",
    key: hashFiles("scripts/images/mysql.ts", "scripts/images/debian.ts"),
    build: (dir) => buildMysqlImage(dir, "arm64"),
  },
  { name: "base-arm64", key: hashBaseImageInputs(), build: (dir) => buildBaseImage(dir, "arm64") },
];

const getRecipeName = (what: "mysql" | "base", architecture: CpuArchitecture): string =>
  architecture === "amd64" ? what : `${what}-${architecture}`;

/** The package list that `extractDebianRoot` writes next to the layout. */
const PACKAGE_LIST_FILE = "root.packages";

const getRecipeDir = (recipe: ImageRecipe): string =>
  join(getBuildCacheDir(), "images", `${recipe.name}-${recipe.key}`);

/** Nodes start with only public images or their stand-ins, and none of Porpoise's. */
const listPreloadedRecipes = (): ImageRecipe[] =>
  listRecipes().filter(({ name }) => ["pause", "official", "node"].includes(name));

function goldenDir(): string {
  const all = listPreloadedRecipes().map((recipe) => `${recipe.name}-${recipe.key}`);
  return join(
    getBuildCacheDir(),
    "golden",
    createHash("sha256").update(all.join()).digest("hex").slice(0, 12),
  );
}

/**
 * Builds the images and the golden store unless they are cached, and returns the store's directory. The first
 * call takes a minute or two.
 */
export async function buildSandboxImages(): Promise<string> {
  const golden = goldenDir();
  if (existsSync(golden)) return golden;
  return withFileLock(join(getBuildCacheDir(), "images.lock"), async () => {
    await Promise.all(listPreloadedRecipes().map(ensureImage));
    const layouts = listPreloadedRecipes().map((recipe) => join(getRecipeDir(recipe), "oci"));
    if (!existsSync(golden))
      await runLoggedStep("golden image store", () => buildGoldenImageStore(golden, layouts));
    pruneImageCache();
    return golden;
  });
}

/** Ensures that an image is built only once when another image depends on it. */
const pendingBuilds = new Map<string, Promise<void>>();

/** Builds an image unless it is cached, and returns its directory. */
async function ensureImage(recipe: ImageRecipe): Promise<string> {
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

/**
 * Outdated images and stores take a gigabyte each and rebuild in a minute. A few are kept for other
 * checkouts.
 */
const MAX_OUTDATED_ENTRIES = { images: 4, golden: 2 } as const;

function pruneImageCache(): void {
  const current = new Set([goldenDir(), ...[...listRecipes(), ...listArm64Recipes()].map(getRecipeDir)]);
  for (const kind of ["images", "golden"] as const) {
    const dir = join(getBuildCacheDir(), kind);
    const former = readdirSync(dir)
      .map((name) => join(dir, name))
      .filter((path) => !current.has(path) && !path.endsWith(".tmp"))
      .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
    former.slice(MAX_OUTDATED_ENTRIES[kind]).forEach(removeDirInBackground);
  }
}

/** Builds the Porpoise image from this checkout and imports it into every node. */
export async function loadPorpoiseImage(): Promise<void> {
  const file = join(getSandboxPaths().state, "image.tar");
  await runLoggedStep("image porpoise", () => savePorpoiseImage(file));
  await loadImageArchive(file);
  rmSync(file);
}

/**
 * Builds the Porpoise image and writes it with all its layers to an archive, for a registry or another
 * cluster.
 */
export async function savePorpoiseImage(
  file: string,
  architecture: CpuArchitecture = "amd64",
): Promise<void> {
  const dir = join(getSandboxPaths().state, "image-full");
  const base = await ensureImageUnderLock(getRecipeName("base", architecture));
  const { layout, missing } = await buildPorpoiseImage(dir, { base, architecture });
  for (const source of missing)
    logProgress(`  left ${source} out of the image because the file does not exist`);
  await writeOciArchive(layout, file);
  rmSync(dir, { recursive: true, force: true });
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
async function ensureImageUnderLock(name: string): Promise<string> {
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

/**
 * Imports an OCI archive into every node's containerd. @throws UserFacingError if the file does not exist.
 */
export async function loadImageArchive(file: string): Promise<void> {
  if (!existsSync(file)) throw new UserFacingError(`The image archive ${file} does not exist.`);
  await runLoggedStep(`loaded into ${SANDBOX_NODES.length} nodes`, () =>
    Promise.all(
      SANDBOX_NODES.map((node) =>
        runHostCommand(
          "ctr",
          ["-a", getContainerdSocketPath(node.name), "-n", "k8s.io", "images", "import", file],
          {
            timeoutMs: 300_000,
          },
        ),
      ),
    ),
  );
}

/** Adds another name to an image that the nodes already have. */
export async function tagImageOnNodes(image: string, name: string): Promise<void> {
  await Promise.all(
    SANDBOX_NODES.map((node) =>
      runHostCommand(
        "ctr",
        ["-a", getContainerdSocketPath(node.name), "-n", "k8s.io", "images", "tag", "--force", image, name],
        {
          timeoutMs: 60_000,
        },
      ),
    ),
  );
}
