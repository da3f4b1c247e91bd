/**
 * Programs for tests, as Debian packages them: unpacked into the cache and run from there, each with the
 * libraries of its own packages. The machine gets no service.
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

/** What to execute, and its first arguments. */
export type Command = readonly [command: string, ...leading: string[]];

export class Unpacked {
  private readonly root: string;

  /** `name`: of the folder in the cache. `further`: where the programs look for libraries, too. */
  constructor(
    name: string,
    private readonly packages: readonly string[],
    private readonly further: readonly string[] = [],
  ) {
    this.root = join(cacheDir(), name);
  }

  /** Unpacks them where that is not done; a minute, and the network. */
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

  /** A file of the packages, or of one that they need. */
  file(path: string): string {
    return join(this.root, path);
  }

  /** A program of theirs. */
  program(path: string): Command {
    const libraries = [LIBRARIES, ...this.further].map((folder) => this.file(folder)).join(":");
    return [this.file(`${LIBRARIES}/${LOADER}`), "--library-path", libraries, this.file(path)];
  }

  /** Of the loader, and what a program loads when it starts, by the loader's own word: files of theirs. */
  librariesOf(path: string): readonly string[] {
    const [loader, ...words] = this.program(path);
    const [program = ""] = words.slice(-1);
    const text = execFileSync(loader, [...words.slice(0, -1), "--list", program], { encoding: "utf8" });
    const found = [...text.matchAll(/=> (\/\S+)/g)].map(([, file = ""]) => relative(this.root, file));
    return [...new Set([`${LIBRARIES}/${LOADER}`, ...found])];
  }
}
