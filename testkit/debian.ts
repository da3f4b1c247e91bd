/**
 * Debian packages for tests. They are unpacked into the cache, and their programs run from there with the
 * packaged libraries, so no service is installed on the host.
 */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { DOCUMENTATION, extractDebian } from "../images/debian";
import { requirePackages } from "../sandbox/apt";
import { cacheDir } from "../scripts/lib/directories";
import { exclusively } from "../sandbox/lock";

export const LIBRARIES = "usr/lib/x86_64-linux-gnu";
const LOADER = "ld-linux-x86-64.so.2";

/** An executable and its leading arguments. */
export type Command = readonly [command: string, ...leading: string[]];

export class Unpacked {
  private readonly root: string;

  /** `name` is the directory in the cache. `further` lists additional library directories. */
  constructor(
    name: string,
    private readonly packages: readonly string[],
    private readonly further: readonly string[] = [],
  ) {
    this.root = join(cacheDir(), name);
  }

  /** Downloads and unpacks the packages unless they are cached. This takes about a minute. */
  async install(): Promise<void> {
    const isThere = (): boolean => existsSync(join(this.root, "usr/share/porpoise/packages.txt"));
    if (isThere()) return;
    await requirePackages();
    await exclusively(`${this.root}.lock`, async () => {
      const { packages } = this;
      if (!isThere())
        await extractDebian(this.root, { suite: "sid", packages, prune: DOCUMENTATION, users: [] });
    });
  }

  /** Returns the absolute path of a file in the packages or their dependencies. */
  file(path: string): string {
    return join(this.root, path);
  }

  /** Returns the command that runs a packaged program with the packaged libraries. */
  program(path: string): Command {
    const libraries = [LIBRARIES, ...this.further].map((folder) => this.file(folder)).join(":");
    return [this.file(`${LIBRARIES}/${LOADER}`), "--library-path", libraries, this.file(path)];
  }

  /** Lists the dynamic loader and the shared libraries of a program, relative to the unpacked root. */
  librariesOf(path: string): readonly string[] {
    const [loader, ...words] = this.program(path);
    const [program = ""] = words.slice(-1);
    const text = execFileSync(loader, [...words.slice(0, -1), "--list", program], { encoding: "utf8" });
    const found = [...text.matchAll(/=> (\/\S+)/g)].map(([, file = ""]) => relative(this.root, file));
    return [...new Set([`${LIBRARIES}/${LOADER}`, ...found])];
  }
}
