/**
 * `make release`: writes the release files and their SHA256SUMS to dist/release. IMAGES=no skips the images,
 * which need the network and take many minutes.
 *
 * The output is reproducible with the same Node.js and npm. The images are the exception, because they
 * contain Debian's current packages. The software bill of materials (SBOM) lists their versions.
 */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Architecture } from "../images/architecture";
import { shippedPackages, UNUSED_PACKAGES } from "../images/base";
import { ENTRIES } from "../images/bundle";
import { REPRODUCIBLE } from "../images/pack";
import { writePlatforms } from "../images/platforms";
import { version } from "../package.json";
import { releasedEngine, releasedPorpoise } from "../sandbox/images";
import { IMAGES } from "../images/names";
import { requirePackages } from "../sandbox/apt";
import { run } from "../sandbox/run";
import { CHECKOUT } from "./lib/directories";
import { fail } from "./fail";
import { bundledPackages } from "./licences";
import { fileNames, releaseFaults, writeSums } from "./release/check";
import {
  contentsOf,
  debianPackages,
  npmPackages,
  type Ingredient,
  type ReleasePart,
} from "./release/contents";

const FOLDER = join(CHECKOUT, "dist", "release");
/** Holds intermediate files. */
const SCRATCH = join(CHECKOUT, "dist", ".release");
const FILES = fileNames(version);
const ARCHITECTURES: readonly Architecture[] = ["amd64", "arm64"];

async function main(): Promise<void> {
  for (const folder of [FOLDER, SCRATCH]) rmSync(folder, { recursive: true, force: true });
  for (const folder of [FOLDER, SCRATCH]) mkdirSync(folder, { recursive: true });
  await writeInstallation();
  const programs = await ingredientsOf("pepr.ts", ...Object.keys(ENTRIES));
  const parts = [
    ...[FILES.manifest, FILES.chart].map((file) => ({ file, ingredients: programs })),
    {
      file: FILES.package,
      ingredients: await ingredientsOf("pepr.ts", ...Object.keys(ENTRIES), "cli/main.ts"),
    },
  ];
  const images = process.env["IMAGES"] === "no" ? [] : await writeImages(programs);
  const committed = await run("git", ["log", "-1", "--format=%cI"], { cwd: CHECKOUT });
  const contents = contentsOf(version, new Date(committed.trim()), [...parts, ...images]);
  writeFileSync(join(FOLDER, FILES.contents), contents);
  await writeSums(FOLDER);
  rmSync(SCRATCH, { recursive: true, force: true });
  const faults = await releaseFaults(FOLDER, version);
  if (faults.length > 0) throw new Error(`the release failed verification:\n${faults.join("\n")}`);
  for (const name of readdirSync(FOLDER)) {
    const kilobytes = Math.ceil(statSync(join(FOLDER, name)).size / 1_000).toLocaleString("en");
    console.log(`${kilobytes.padStart(10)} kB  dist/release/${name}`);
  }
}

/** `npm pack` runs the build, which also produces the manifest and the chart. */
async function writeInstallation(): Promise<void> {
  await run("npm", ["pack", "--pack-destination", FOLDER], { cwd: CHECKOUT, timeoutMs: 1_800_000 });
  copyFileSync(join(CHECKOUT, "dist/porpoise.yaml"), join(FOLDER, FILES.manifest));
  const archive = join(SCRATCH, "chart.tar");
  const owner = ["--owner=0", "--group=0", "--mode=u=rwX,go=rX", "--transform=s,^[.],porpoise,"];
  await run("tar", [
    ...REPRODUCIBLE,
    ...owner,
    "-C",
    join(CHECKOUT, "dist/porpoise-chart"),
    "-cf",
    archive,
    ".",
  ]);
  writeFileSync(join(FOLDER, FILES.chart), gzipSync(readFileSync(archive), { level: 9 }));
}

const ingredientsOf = async (...entries: string[]): Promise<readonly Ingredient[]> =>
  (await bundledPackages(CHECKOUT, entries)).map(({ name, version: of }) => ({
    from: "npm",
    name,
    version: of,
  }));

async function writeImages(programs: readonly Ingredient[]): Promise<readonly ReleasePart[]> {
  await requirePackages();
  const isUsed = (path: string): boolean =>
    !path.split("node_modules/").some((name) => UNUSED_PACKAGES.includes(name.split("/")[0] ?? ""));
  const lock = readFileSync(join(CHECKOUT, "package-lock.json"), "utf8");
  const modules = npmPackages(shippedPackages(lock).filter(isUsed));
  const [ours, engines] = [[], []] as [Awaited<ReturnType<typeof releasedPorpoise>>[], Engine[]];
  for (const architecture of ARCHITECTURES) {
    ours.push(await releasedPorpoise(join(SCRATCH, architecture), architecture));
    engines.push(await releasedEngine(architecture));
  }
  const versions = [...new Set(engines.map((engine) => engine.version))];
  if (versions.length !== 1)
    throw new Error(`the MySQL version differs between architectures: ${versions.join()}`);
  const files = { porpoise: `porpoise-image-${version}.tar`, mysql: `mysql-image-${versions[0]}.tar` };
  const layouts = (images: readonly { readonly layout: string }[]) => images.map(({ layout }) => layout);
  await writePlatforms(join(FOLDER, files.porpoise), IMAGES.porpoise(version), layouts(ours));
  await writePlatforms(join(FOLDER, files.mysql), IMAGES.mysql, layouts(engines));
  const debian = (images: readonly { readonly packages: string }[]) =>
    images.flatMap(({ packages }) => debianPackages(packages));
  const ofOurs = new Map([...programs, ...modules].map((one) => [`${one.name}@${one.version}`, one]));
  return [
    { file: files.porpoise, ingredients: [...ofOurs.values(), ...debian(ours)] },
    { file: files.mysql, ingredients: debian(engines) },
  ];
}

type Engine = Awaited<ReturnType<typeof releasedEngine>>;

main().catch(fail);
