/**
 * `make release`: writes the release files and their SHA256SUMS to dist/release. IMAGES=no skips the images,
 * which need the network and take many minutes.
 *
 * The output is reproducible with the same Node.js and npm. The images are the exception, because they
 * contain Debian's current packages. The software bill of materials (SBOM) lists their versions.
 */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { CpuArchitecture } from "./images/architecture";
import { listShippedNpmPackages, UNUSED_NPM_PACKAGES } from "./images/base";
import { POD_BUNDLE_ENTRY_POINTS } from "./images/bundle";
import { writeMultiPlatformImage } from "./images/platforms";
import { version } from "../package.json";
import { LOCAL_IMAGE_NAMES } from "./images/names";
import { installMissingAptPackages } from "./lib/apt";
import { runHostCommand } from "./lib/run";
import { CHECKOUT_ROOT } from "./lib/directories";
import { reportScriptFailure } from "./lib/fail";
import { listBundledNpmPackages } from "./licences";
import { writeChartArchive } from "./release/chartArchive";
import { getReleaseFileNames, findReleaseProblems, writeReleaseChecksums } from "./release/check";
import {
  renderSpdxDocument,
  parseDebianPackageList,
  parseNpmPackageList,
  type ThirdPartyPackage,
  type ReleaseFileContents,
} from "./release/sbom";
import { buildMysqlReleaseImage, buildPorpoiseReleaseImage } from "./images/cache";

const FOLDER = join(CHECKOUT_ROOT, "dist", "release");
/** Holds intermediate files. */
const SCRATCH = join(CHECKOUT_ROOT, "dist", ".release");
const FILES = getReleaseFileNames(version);
const ARCHITECTURES: readonly CpuArchitecture[] = ["amd64", "arm64"];

async function main(): Promise<void> {
  for (const folder of [FOLDER, SCRATCH]) rmSync(folder, { recursive: true, force: true });
  for (const folder of [FOLDER, SCRATCH]) mkdirSync(folder, { recursive: true });
  await writeInstallation();
  const programs = await listBundledDependencies("pepr.ts", ...Object.keys(POD_BUNDLE_ENTRY_POINTS));
  const parts = [
    ...[FILES.manifest, FILES.chart].map((file) => ({ file, packages: programs })),
    {
      file: FILES.package,
      packages: await listBundledDependencies(
        "pepr.ts",
        ...Object.keys(POD_BUNDLE_ENTRY_POINTS),
        "cli/main.ts",
      ),
    },
  ];
  const images = process.env["IMAGES"] === "no" ? [] : await writeImages(programs);
  const committed = await runHostCommand("git", ["log", "-1", "--format=%cI"], { cwd: CHECKOUT_ROOT });
  const contents = renderSpdxDocument(version, new Date(committed.trim()), [...parts, ...images]);
  writeFileSync(join(FOLDER, FILES.contents), contents);
  await writeReleaseChecksums(FOLDER);
  rmSync(SCRATCH, { recursive: true, force: true });
  const faults = await findReleaseProblems(FOLDER, version);
  if (faults.length > 0) throw new Error(`the release failed verification:\n${faults.join("\n")}`);
  for (const name of readdirSync(FOLDER)) {
    const kilobytes = Math.ceil(statSync(join(FOLDER, name)).size / 1_000).toLocaleString("en");
    console.log(`${kilobytes.padStart(10)} kB  dist/release/${name}`);
  }
}

/** `npm pack` runs the build, which also produces the manifest and the chart. */
async function writeInstallation(): Promise<void> {
  await runHostCommand("npm", ["pack", "--pack-destination", FOLDER], {
    cwd: CHECKOUT_ROOT,
    timeoutMs: 1_800_000,
  });
  copyFileSync(join(CHECKOUT_ROOT, "dist/porpoise.yaml"), join(FOLDER, FILES.manifest));
  writeChartArchive(join(CHECKOUT_ROOT, "dist/porpoise-chart"), join(FOLDER, FILES.chart));
}

const listBundledDependencies = async (...entries: string[]): Promise<readonly ThirdPartyPackage[]> =>
  (await listBundledNpmPackages(CHECKOUT_ROOT, entries)).map(({ name, version: of }) => ({
    ecosystem: "npm",
    name,
    version: of,
  }));

async function writeImages(programs: readonly ThirdPartyPackage[]): Promise<readonly ReleaseFileContents[]> {
  await installMissingAptPackages();
  const isUsed = (path: string): boolean =>
    !path.split("node_modules/").some((name) => UNUSED_NPM_PACKAGES.includes(name.split("/")[0] ?? ""));
  const lock = readFileSync(join(CHECKOUT_ROOT, "package-lock.json"), "utf8");
  const modules = parseNpmPackageList(listShippedNpmPackages(lock).filter(isUsed));
  const [porpoiseImages, mysqlImages] = [[], []] as [
    Awaited<ReturnType<typeof buildPorpoiseReleaseImage>>[],
    MysqlImage[],
  ];
  for (const architecture of ARCHITECTURES) {
    porpoiseImages.push(await buildPorpoiseReleaseImage(join(SCRATCH, architecture), architecture));
    mysqlImages.push(await buildMysqlReleaseImage(architecture));
  }
  const versions = [...new Set(mysqlImages.map((engine) => engine.version))];
  if (versions.length !== 1)
    throw new Error(`the MySQL version differs between architectures: ${versions.join()}`);
  const files = { porpoise: `porpoise-image-${version}.tar`, mysql: `mysql-image-${versions[0]}.tar` };
  const layouts = (images: readonly { readonly layout: string }[]) => images.map(({ layout }) => layout);
  await writeMultiPlatformImage(
    join(FOLDER, files.porpoise),
    LOCAL_IMAGE_NAMES.porpoise(version),
    layouts(porpoiseImages),
  );
  await writeMultiPlatformImage(join(FOLDER, files.mysql), LOCAL_IMAGE_NAMES.mysql, layouts(mysqlImages));
  const debian = (images: readonly { readonly packages: string }[]) =>
    images.flatMap(({ packages }) => parseDebianPackageList(packages));
  const npmDependencies = new Map(
    [...programs, ...modules].map((one) => [`${one.name}@${one.version}`, one]),
  );
  return [
    { file: files.porpoise, packages: [...npmDependencies.values(), ...debian(porpoiseImages)] },
    { file: files.mysql, packages: debian(mysqlImages) },
  ];
}

type MysqlImage = Awaited<ReturnType<typeof buildMysqlReleaseImage>>;

main().catch(reportScriptFailure);
