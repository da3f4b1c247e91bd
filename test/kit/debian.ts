/**
 * Debian packages for tests. They are unpacked into the cache, and their programs run from there with the
 * packaged libraries, so no service is installed on the host.
 */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { UNUSED_DEBIAN_PATHS, extractDebianRoot } from "../../scripts/images/debian";
import { installMissingAptPackages } from "../../scripts/lib/apt";
import { getBuildCacheDir } from "../../scripts/lib/directories";
import { withFileLock } from "../../scripts/lib/fileLock";

export const DEBIAN_LIBRARY_DIRECTORY = "usr/lib/x86_64-linux-gnu";
const LOADER = "ld-linux-x86-64.so.2";

/** An executable and its leading arguments. */
export type CommandPrefix = readonly [command: string, ...leading: string[]];

export class DebianPackageSet {
  private readonly root: string;

  /** `name` is the directory in the cache. */
  constructor(
    name: string,
    private readonly packages: readonly string[],
    private readonly extraLibraryDirectories: readonly string[] = [],
  ) {
    this.root = join(getBuildCacheDir(), name);
  }

  /** Downloads and unpacks the packages unless they are cached. This takes about a minute. */
  async install(): Promise<void> {
    const isCached = (): boolean => existsSync(join(this.root, "usr/share/porpoise/packages.txt"));
    if (isCached()) return;
    await installMissingAptPackages();
    await withFileLock(`${this.root}.lock`, async () => {
      const { packages } = this;
      if (!isCached())
        await extractDebianRoot(this.root, { suite: "sid", packages, prune: UNUSED_DEBIAN_PATHS, users: [] });
    });
  }

  /** Returns the absolute path of a file in the packages or their dependencies. */
  resolvePath(path: string): string {
    return join(this.root, path);
  }

  /** Returns the command that runs a packaged program with the packaged libraries. */
  buildCommand(path: string): CommandPrefix {
    const libraries = [DEBIAN_LIBRARY_DIRECTORY, ...this.extraLibraryDirectories]
      .map((folder) => this.resolvePath(folder))
      .join(":");
    return [
      this.resolvePath(`${DEBIAN_LIBRARY_DIRECTORY}/${LOADER}`),
      "--library-path",
      libraries,
      this.resolvePath(path),
    ];
  }

  /** Lists the dynamic loader and the shared libraries of a program, relative to the unpacked root. */
  listSharedLibraries(path: string): readonly string[] {
    const [loader, ...args] = this.buildCommand(path);
    const [program = ""] = args.slice(-1);
    const text = execFileSync(loader, [...args.slice(0, -1), "--list", program], { encoding: "utf8" });
    const found = [...text.matchAll(/=> (\/\S+)/g)].map(([, file = ""]) => relative(this.root, file));
    return [...new Set([`${DEBIAN_LIBRARY_DIRECTORY}/${LOADER}`, ...found])];
  }
}
