/** Lists the npm packages in the bundles and collects their licences. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";

interface Package {
  readonly name: string;
  readonly version: string;
  readonly license?: unknown;
  /** Relative to the checkout. */
  readonly folder: string;
}

/** Lists the packages that esbuild includes when it bundles these entry points. */
export async function listBundledNpmPackages(
  root: string,
  entryPoints: string[],
): Promise<readonly Package[]> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints,
    outdir: "out",
    bundle: true,
    write: false,
    metafile: true,
    platform: "node",
    logLevel: "error",
    // As in the published package, leave out the code that builds the console page in a checkout.
    minifySyntax: true,
    define: { PORPOISE_CONSOLE_PAGE: '""' },
  });
  const folders = Object.keys(metafile.inputs).flatMap(
    (path) => /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(path)?.[1] ?? [],
  );
  return [...new Set(folders)].sort().map((folder) => {
    const read = JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8")) as Package;
    return { ...read, folder };
  });
}

/** Renders each distinct licence text once, under the names of the packages that use it. */
export async function renderThirdPartyLicences(root: string, entryPoints: string[]): Promise<string> {
  const texts = new Map<string, string[]>();
  for (const { name, version, license, folder } of await listBundledNpmPackages(root, entryPoints)) {
    const text = readLicenceFile(join(root, folder)) ?? `Licence: ${JSON.stringify(license)}`;
    texts.set(text, [...(texts.get(text) ?? []), `${name} ${version}`]);
  }
  const line = "-".repeat(80);
  const all = [...texts].map(([text, names]) => `${names.join(", ")}\n\n${text}\n`);
  return `Porpoise includes the following packages under their own licences.\n\n${all.join(`\n${line}\n\n`)}`;
}

function readLicenceFile(folder: string): string | undefined {
  const file = existsSync(folder)
    ? readdirSync(folder).find((name) => /^(licen[cs]e|copying)(\.(md|txt))?$/i.test(name))
    : undefined;
  return file === undefined ? undefined : readFileSync(join(folder, file), "utf8").trim();
}
