/**
 * Builds and caches images. Nodes get rarely changing images from the golden store, and Porpoise's image by
 * import.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { seriesOf, shippedPatch } from "../api/mysql/versions";
import type { Architecture } from "../images/architecture";
import { baseKey, buildBase } from "../images/base";
import { buildPorpoise } from "../images/porpoise";
import { buildEngine } from "../images/engine";
import { buildOfficial, unpackLayer } from "../images/official";
import { buildOfficialNode } from "../images/officialNode";
import { labelsOf, writeTar } from "../images/pack";
import { buildPause } from "../images/pause";
import { forget } from "./build";
import { cacheDir, CHECKOUT } from "../scripts/lib/directories";
import { containerdSocket, NODES, paths } from "./config";
import { exclusively } from "./lock";
import { heartbeat, say, step } from "./log";
import { buildGolden } from "./store";
import { Refusal, run } from "./run";

interface Recipe {
  readonly name: string;
  readonly key: string;
  readonly build: (dir: string) => Promise<string>;
}

const hashOf = (...files: string[]): string => {
  const hash = createHash("sha256");
  for (const file of files) hash.update(readFileSync(join(CHECKOUT, file)));
  return hash.digest("hex").slice(0, 12);
};

const recipes = (): Recipe[] => [
  { name: "pause", key: hashOf("images/pause.c", "images/pause.ts"), build: buildPause },
  { name: "mysql", key: hashOf("images/engine.ts", "images/debian.ts"), build: buildEngine },
  {
    name: "official",
    key: hashOf("images/official.ts", "images/engine.ts", "images/debian.ts"),
    build: async (dir) => buildOfficial(dir, join(await make(recipeOf("mysql")), "layer.tar")),
  },
  { name: "base", key: baseKey(), build: buildBase },
  { name: "node", key: hashOf("images/officialNode.ts", "images/debian.ts"), build: buildOfficialNode },
];

/** These images are for other clusters. The sandbox's nodes do not run them. */
const foreignRecipes = (): Recipe[] => [
  {
    name: "mysql-arm64",
    key: hashOf("images/engine.ts", "images/debian.ts"),
    build: (dir) => buildEngine(dir, "arm64"),
  },
  { name: "base-arm64", key: baseKey(), build: (dir) => buildBase(dir, "arm64") },
];

const recipeNamed = (what: "mysql" | "base", architecture: Architecture): string =>
  architecture === "amd64" ? what : `${what}-${architecture}`;

/** The package list that `extractDebianRoot` writes next to the layout. */
const PACKAGES = "root.packages";

const dirOf = (recipe: Recipe): string => join(cacheDir(), "images", `${recipe.name}-${recipe.key}`);

/** Nodes start with only public images or their stand-ins, and none of Porpoise's. */
const onNodes = (): Recipe[] => recipes().filter(({ name }) => ["pause", "official", "node"].includes(name));

function goldenDir(): string {
  const all = onNodes().map((recipe) => `${recipe.name}-${recipe.key}`);
  return join(cacheDir(), "golden", createHash("sha256").update(all.join()).digest("hex").slice(0, 12));
}

/**
 * Builds the images and the golden store unless they are cached, and returns the store's directory. The first
 * call takes a minute or two.
 */
export async function buildImages(): Promise<string> {
  const golden = goldenDir();
  if (existsSync(golden)) return golden;
  return exclusively(join(cacheDir(), "images.lock"), async () => {
    await Promise.all(onNodes().map(make));
    const layouts = onNodes().map((recipe) => join(dirOf(recipe), "oci"));
    if (!existsSync(golden)) await step("golden image store", () => buildGolden(golden, layouts));
    forgetOld();
    return golden;
  });
}

/** Ensures that an image is built only once when another image depends on it. */
const inTheMaking = new Map<string, Promise<void>>();

/** Builds an image unless it is cached, and returns its directory. */
async function make(recipe: Recipe): Promise<string> {
  const dir = dirOf(recipe);
  if (existsSync(dir)) return dir;
  const making = inTheMaking.get(dir) ?? buildImage(recipe, dir).finally(() => inTheMaking.delete(dir));
  inTheMaking.set(dir, making);
  await making;
  return dir;
}

async function buildImage(recipe: Recipe, dir: string): Promise<void> {
  const staging = `${dir}.tmp`;
  rmSync(staging, { recursive: true, force: true });
  mkdirSync(staging, { recursive: true });
  const stop = heartbeat(`image ${recipe.name}`);
  try {
    await step(`image ${recipe.name}`, () => recipe.build(staging));
  } finally {
    stop();
  }
  renameSync(staging, dir);
}

/**
 * Outdated images and stores take a gigabyte each and rebuild in a minute. A few are kept for other
 * checkouts.
 */
const KEPT_FORMER = { images: 4, golden: 2 } as const;

function forgetOld(): void {
  const current = new Set([goldenDir(), ...[...recipes(), ...foreignRecipes()].map(dirOf)]);
  for (const kind of ["images", "golden"] as const) {
    const dir = join(cacheDir(), kind);
    const former = readdirSync(dir)
      .map((name) => join(dir, name))
      .filter((path) => !current.has(path) && !path.endsWith(".tmp"))
      .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
    former.slice(KEPT_FORMER[kind]).forEach(forget);
  }
}

/** Builds the Porpoise image from this checkout and imports it into every node. */
export async function loadPorpoise(): Promise<void> {
  const file = join(paths().state, "image.tar");
  await step("image porpoise", () => savePorpoise(file));
  await loadTar(file);
  rmSync(file);
}

/**
 * Builds the Porpoise image and writes it with all its layers to an archive, for a registry or another
 * cluster.
 */
export async function savePorpoise(file: string, architecture: Architecture = "amd64"): Promise<void> {
  const dir = join(paths().state, "image-full");
  const base = await built(recipeNamed("base", architecture));
  const { layout, missing } = await buildPorpoise(dir, { base, architecture });
  for (const source of missing) say(`  left ${source} out of the image because the file does not exist`);
  await writeTar(layout, file);
  rmSync(dir, { recursive: true, force: true });
}

/** A release image's OCI layout, and the file names of the Debian packages in it. */
interface ReleasedImage {
  readonly layout: string;
  readonly packages: string;
}

export async function releasedPorpoise(dir: string, architecture: Architecture): Promise<ReleasedImage> {
  const base = await built(recipeNamed("base", architecture));
  const { layout } = await buildPorpoise(dir, { base, architecture });
  return { layout, packages: readFileSync(join(base, PACKAGES), "utf8") };
}

export async function releasedEngine(
  architecture: Architecture,
): Promise<ReleasedImage & { readonly version: string }> {
  const dir = await built(recipeNamed("mysql", architecture));
  const layout = join(dir, "oci");
  const version = labelsOf(layout)["porpoise.dev/mysql-version"] ?? "";
  return { layout, version, packages: readFileSync(join(dir, PACKAGES), "utf8") };
}

/**
 * Writes the MySQL image to an archive. Debian keeps only one patch release, so this prints a warning if it
 * is not the tested one.
 */
export async function saveEngine(file: string, architecture: Architecture = "amd64"): Promise<void> {
  const layout = join(await built(recipeNamed("mysql", architecture)), "oci");
  const made = labelsOf(layout)["porpoise.dev/mysql-version"] ?? "";
  const tested = shippedPatch(seriesOf(made));
  if (made !== tested)
    say(`Debian has MySQL ${made} now; this release was tested with ${tested ?? "another series"}.`);
  await writeTar(layout, file);
}

function recipeOf(name: string): Recipe {
  const recipe = [...recipes(), ...foreignRecipes()].find((one) => one.name === name);
  if (!recipe) throw new Error(`there is no recipe for the image ${name}`);
  return recipe;
}

/** Returns an image's cache directory. Its OCI layout is in the subdirectory `oci`. */
export const builtDir = (name: string): string => dirOf(recipeOf(name));

/** Builds only this image, unless it is cached. Saving an image needs neither nodes nor the golden store. */
async function built(name: string): Promise<string> {
  if (!existsSync(builtDir(name)))
    await exclusively(join(cacheDir(), "images.lock"), () => make(recipeOf(name)));
  return builtDir(name);
}

/** Unpacks and caches the root file system of a single-layer image, for tests that run without containers. */
export async function rootOf(name: "mysql" | "mysql-arm64" | "official"): Promise<string> {
  const dir = await built(name);
  const root = join(dir, "root");
  if (existsSync(root)) return root;
  const partial = `${root}.${process.pid}`;
  await unpackLayer(join(dir, "layer.tar"), partial);
  renameSync(partial, root);
  return root;
}

/**
 * Imports an OCI archive into every node's containerd. @throws UserFacingError if the file does not exist.
 */
export async function loadTar(file: string): Promise<void> {
  if (!existsSync(file)) throw new Refusal(`The image archive ${file} does not exist.`);
  await step(`loaded into ${NODES.length} nodes`, () =>
    Promise.all(
      NODES.map((node) =>
        run("ctr", ["-a", containerdSocket(node.name), "-n", "k8s.io", "images", "import", file], {
          timeoutMs: 300_000,
        }),
      ),
    ),
  );
}

/** Adds another name to an image that the nodes already have. */
export async function nameAgain(image: string, name: string): Promise<void> {
  await Promise.all(
    NODES.map((node) =>
      run(
        "ctr",
        ["-a", containerdSocket(node.name), "-n", "k8s.io", "images", "tag", "--force", image, name],
        {
          timeoutMs: 60_000,
        },
      ),
    ),
  );
}
