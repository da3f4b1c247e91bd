/**
 * `npm run build`: the module, checked, and what installs it: dist/porpoise.yaml (everything that an
 * installation applies) and dist/porpoise-chart (the same for Helm). `pepr build` exits with 0 even when the
 * sources do not compile (docs/design/pepr.md, Builds). It writes no manifests then: they are looked for, and
 * its output is shown.
 */
import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { dump, load, loadAll } from "js-yaml";
import { filesBelow } from "../images/files";
import { PACKAGES_FILE, type PackedPrograms } from "../images/packages";
import config from "../package.json";
import { writeChart } from "./chart";
import type { InstallOptions } from "./install/manifest";
import { readOptions } from "./install/options";
import { manifestsOf, revisionOf, type Manifest, type Parts } from "./manifests";
import { fail } from "./fail";

export const ROOT = join(__dirname, "..");
const DIST = join(ROOT, "dist");
const OUTPUTS = { bundle: "pepr-porpoise.js", generated: "pepr-module-porpoise.yaml" } as const;
/** What `pepr build` wrote: everything else is made from it, for the options at hand. */
const GENERATED_FILE = join(DIST, "pepr-build.yaml");
const BUNDLE_FILE = join(DIST, OUTPUTS.bundle);
/** What the image was built with, where it was built here. */
const AGENT_BUNDLE = join(DIST, "agent", "agent.js");
export const INSTALL_FILE = join(DIST, "porpoise.yaml");
const CHART_DIRECTORY = join(DIST, "porpoise-chart");
/** Half a minute on an idle machine. */
const BUILD_TIMEOUT_MS = 900_000;
/** What the module is made of. */
const SOURCES = [
  "pepr.ts",
  "kinds.ts",
  "runtime-patches.ts",
  "package.json",
  "api",
  "webhooks",
  "kube",
  "agentClient",
  "capabilities",
  "crds",
];

/** What the programs of pods are made of besides. */
const PROGRAM_SOURCES = ["agent", "backup", "keyring", "metrics", "proxy", "images", "examples/import.sed"];

/** Pepr's own command; `npx pepr` is ours (pepr.ts). */
export const peprCli = join("node_modules", "pepr", "dist", "cli.js");

/** What the environment asks for (install/options.ts). */
export const options = (): InstallOptions => readOptions(process.env);

/** Builds and writes everything to dist/. @throws with the compiler's or Pepr's words. */
export function build(): Manifest[] {
  // A directory of its own, since several builds may run at once; inside the checkout, where Pepr finds its
  // packages.
  const directory = join(DIST, `.build-${process.pid}`);
  mkdirSync(directory, { recursive: true });
  try {
    collect(directory, run("pepr build", [peprCli, "build", "-o", directory]));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  const manifests = builtManifests(options());
  const text = manifests.map((manifest) => dump(manifest, { lineWidth: -1, noRefs: true })).join("---\n");
  for (const file of [INSTALL_FILE, join(DIST, OUTPUTS.generated)]) replace(file, text);
  writeChart(CHART_DIRECTORY, builtManifests, config);
  return manifests;
}

/** What was built last, for these options; built now when it never was. */
export function builtManifests(wanted: InstallOptions): Manifest[] {
  if (!existsSync(GENERATED_FILE) || !existsSync(BUNDLE_FILE)) return build();
  return manifestsOf(builtParts(), wanted);
}

/** All that no option decides, as it was built last. */
export const builtParts = (): Parts => ({
  generated: loadAll(readFileSync(GENERATED_FILE, "utf8")).filter(Boolean) as Manifest[],
  crds: readCrds(),
  rbac: config.pepr,
  revision: revisionOf(readFileSync(BUNDLE_FILE, "utf8")),
  packages: packedPrograms(),
  ...(existsSync(AGENT_BUNDLE) && { agent: revisionOf(readFileSync(AGENT_BUNDLE, "utf8")) }),
});

/** All programs as they are now; made anew when a source of theirs has changed. */
function packedPrograms(): readonly PackedPrograms[] {
  const sources = PROGRAM_SOURCES.flatMap((path) => filesBelow(join(ROOT, path)));
  if (!isNewer(PACKAGES_FILE, [...moduleSources(), ...sources]))
    run("packing the programs", ["--import", "tsx", "images/packages.ts"]);
  return JSON.parse(readFileSync(PACKAGES_FILE, "utf8")) as readonly PackedPrograms[];
}

/** True when no source is newer than the build. */
export function isBuilt(): boolean {
  return [GENERATED_FILE, INSTALL_FILE].every(existsSync) && isNewer(BUNDLE_FILE, moduleSources());
}

const isNewer = (file: string, sources: readonly string[]): boolean =>
  existsSync(file) && sources.every((one) => statSync(one).mtimeMs < statSync(file).mtimeMs);

/** Paths of all that the module is made of. */
export function moduleSources(): readonly string[] {
  const files = SOURCES.flatMap((path) => filesBelow(join(ROOT, path)));
  return files.filter((file) => !file.endsWith(".test.ts"));
}

/** Checks what Pepr wrote, and puts it into dist/. */
function collect(directory: string, output: string): void {
  const [bundle, generated] = [join(directory, OUTPUTS.bundle), join(directory, OUTPUTS.generated)];
  const absent = [bundle, generated].filter((file) => !existsSync(file));
  if (absent.length > 0) throw new Error(`pepr build made no ${absent.join(", ")}:\n${output.slice(-8_000)}`);
  renameSync(generated, GENERATED_FILE);
  renameSync(bundle, BUNDLE_FILE);
}

/** Renames the finished file into place: others may read it meanwhile. */
function replace(file: string, text: string): void {
  const fresh = `${file}.${process.pid}`;
  writeFileSync(fresh, text);
  renameSync(fresh, file);
}

/** Our kinds, by file name. */
export function readCrds(): Manifest[] {
  const directory = join(ROOT, "crds");
  const files = readdirSync(directory).filter((file) => file.endsWith(".yaml"));
  return files.sort().map((file) => load(readFileSync(join(directory, file), "utf8")) as Manifest);
}

/** Runs a Node.js program of the checkout; its output is shown only when it fails. */
function run(what: string, args: readonly string[]): string {
  const limits = {
    cwd: ROOT,
    encoding: "utf8",
    timeout: BUILD_TIMEOUT_MS,
    maxBuffer: 64 * 1024 ** 2,
  } as const;
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, limits);
  const output = `${stdout ?? ""}${stderr ?? ""}`;
  if (error || status !== 0) throw new Error(`${what} failed:\n${output.slice(-8_000)}`, { cause: error });
  return output;
}

if (require.main === module) {
  try {
    const manifests = build();
    const { image, namespaces } = options();
    const runsOn = image === "" ? "no image of ours" : `image ${image}`;
    const where = namespaces.length > 0 ? `, for namespaces ${namespaces.join(", ")}` : "";
    console.log(`dist/porpoise.yaml: ${manifests.length} objects, ${runsOn}${where}; dist/porpoise-chart`);
  } catch (error) {
    fail(error);
  }
}
