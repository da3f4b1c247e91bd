/**
 * Gives the nodes their images: rarely changing ones from the golden store, and Porpoise's by import.
 */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import type { CpuArchitecture } from "../scripts/images/architecture";
import { buildPorpoiseImage } from "../scripts/images/porpoise";
import { writeOciArchive } from "../scripts/images/oci";
import { removeDirInBackground } from "./binaries";
import { getBuildCacheDir } from "../scripts/lib/directories";
import { getContainerdSocketPath, SANDBOX_NODES, getSandboxPaths } from "./config";
import { logProgress, runLoggedStep } from "../scripts/lib/log";
import { buildGoldenImageStore } from "./imageStore";
import { UserFacingError, runHostCommand } from "../scripts/lib/run";
import { getErrorMessage } from "../utils/errorMessage";
import { withFileLock } from "../scripts/lib/fileLock";
import {
  type ImageRecipe,
  listRecipes,
  listArm64Recipes,
  getRecipeName,
  getRecipeDir,
  ensureImage,
  ensureImageUnderLock,
} from "../scripts/images/cache";

/** Nodes start with only public images or their stand-ins, and none of Porpoise's. */
const listPreloadedDefinitions = (): ImageRecipe[] =>
  listRecipes().filter(({ name }) => ["pause", "official", "node"].includes(name));

function goldenDir(): string {
  const all = listPreloadedDefinitions().map((definition) => `${definition.name}-${definition.key}`);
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
    await Promise.all(listPreloadedDefinitions().map(ensureImage));
    const layouts = listPreloadedDefinitions().map((definition) => join(getRecipeDir(definition), "oci"));
    if (!existsSync(golden))
      await runLoggedStep("golden image store", () => buildGoldenImageStore(golden, layouts));
    pruneImageCache();
    return golden;
  });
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

/**
 * Imports an OCI archive into every node's containerd. @throws UserFacingError if the file does not exist.
 */
export async function loadImageArchive(file: string): Promise<void> {
  if (!existsSync(file)) throw new UserFacingError(`The image archive ${file} does not exist.`);
  await runLoggedStep(`loaded into ${SANDBOX_NODES.length} nodes`, () =>
    Promise.all(SANDBOX_NODES.map(({ name }) => importIntoNode(name, file))),
  );
}

/**
 * When an import replaces an image, containerd 1.6 may collect a layer that both images share while it unpacks
 * the new one. Nothing is left to collect after that, so a second import unpacks the layer again.
 */
async function importIntoNode(node: string, file: string): Promise<void> {
  const args = ["-a", getContainerdSocketPath(node), "-n", "k8s.io", "images", "import", file];
  const runImport = () => runHostCommand("ctr", args, { timeoutMs: 300_000 });
  await runImport().catch((error: unknown) => {
    logProgress(`  repeating the import into ${node}: ${getErrorMessage(error)}`);
    return runImport();
  });
}

/** Adds another name to an image that the nodes already have. */
export async function tagImageOnNodes(image: string, name: string): Promise<void> {
  await Promise.all(
    SANDBOX_NODES.map((node) =>
      runHostCommand(
        "ctr",
        ["-a", getContainerdSocketPath(node.name), "-n", "k8s.io", "images", "tag", "--force", image, name],
        { timeoutMs: 60_000 },
      ),
    ),
  );
}
