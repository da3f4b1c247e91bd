import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { CHECKOUT } from "../scripts/lib/directories";
import { IMAGES } from "./names";
import { run } from "../sandbox/run";
import { moduleSources } from "../scripts/lib/sourceFiles";
import type { Architecture } from "./architecture";
import { RUNTIME } from "./base";
import { bundle } from "./bundle";
import { packLayer, writeImage, type Layer } from "./pack";

/**
 * The Porpoise image contains the controller and webhooks (the Pepr module, in /app) and the files that a
 * MySQL pod's init container copies (in /porpoise). Three layers change rarely and are cached. The fourth
 * holds a few megabytes of bundles.
 */

/** The files that are copied from `dist/agent`. */
const PROGRAMS = [
  ...["agent.js", "supervisor.js", "install.js", "backup.js", "metrics.js", "guide.js"],
  "import.sed",
];

const MODULE = join(CHECKOUT, "dist/pepr-porpoise.js");

export interface Built {
  readonly layout: string;
  /** Entry points that do not exist, and whose bundles are therefore missing from the image. */
  readonly missing: readonly string[];
}

/** Builds the Porpoise image on top of the base image in the directory `base`. */
export async function buildPorpoise(
  dir: string,
  { base, architecture }: { readonly base: string; readonly architecture: Architecture },
): Promise<Built> {
  const missing = [...(await bundle())];
  if (!(await buildModule())) missing.push("pepr.ts");
  const top = join(dir, "top");
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(join(top, "porpoise"), { recursive: true });
  mkdirSync(join(top, "app"), { recursive: true });
  // Pepr's own manifests (`npx pepr deploy`) start its controller.js, which unpacks the module into /app.
  chmodSync(join(top, "app"), 0o1777);
  for (const file of PROGRAMS) {
    const from = join(CHECKOUT, "dist/agent", file);
    if (existsSync(from)) copyFileSync(from, join(top, "porpoise", file));
  }
  copyFileSync(join(CHECKOUT, "package.json"), join(top, "app/package.json"));
  if (existsSync(MODULE)) copyFileSync(MODULE, join(top, "app/pepr-porpoise.js"));
  const layer = await packLayer(top, join(dir, "top.tar"));
  const config = { ...RUNTIME, name: IMAGES.porpoise(version()), architecture };
  const layers = { ship: [...baseLayers(base), layer] };
  return { layout: await writeImage(join(dir, "oci"), config, layers), missing };
}

/**
 * Reads a base image's layers and corrects their paths, because the directory was renamed after the build.
 */
function baseLayers(dir: string): Layer[] {
  const layers = JSON.parse(readFileSync(join(dir, "layers.json"), "utf8")) as Layer[];
  return layers.map((layer) => ({ ...layer, file: join(dir, basename(layer.file)) }));
}

/** Reads the version from package.json. It is also the image tag. */
export const version = (): string =>
  (JSON.parse(readFileSync(join(CHECKOUT, "package.json"), "utf8")) as { version: string }).version;

/**
 * Runs `npm run build` if a module source is newer than the last build. Returns false if pepr.ts does not
 * exist.
 */
export async function buildModule(): Promise<boolean> {
  if (!existsSync(join(CHECKOUT, "pepr.ts"))) return false;
  if (existsSync(MODULE) && statSync(MODULE).mtimeMs > newestSource()) return true;
  rmSync(MODULE, { force: true });
  // The script checks its outputs and writes dist/porpoise.yaml, which refers to this exact bundle.
  const output = await run("npx", ["tsx", "scripts/build.ts"], { cwd: CHECKOUT, timeoutMs: 400_000 });
  if (!existsSync(MODULE)) throw new Error(`npm run build did not produce dist/pepr-porpoise.js:\n${output}`);
  return true;
}

function newestSource(): number {
  return Math.max(...moduleSources().map((file) => statSync(file).mtimeMs));
}
