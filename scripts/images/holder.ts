import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { runHostCommand } from "../lib/run";

/**
 * Compiles the libraries that mysqld preloads for each architecture, and stores each in a JSON file next to its
 * source, so that building Porpoise needs no compiler or cross-compiler. Run this script after changing a source
 * (`apt-get install gcc gcc-aarch64-linux-gnu`).
 */

const ROOT = join(__dirname, "../..");

/** The paths of the sources and of the results, without an extension. */
export const HOLDER_LIBRARY = "agent/supervisor/holder";
export const FILE_RULES_LIBRARY = "lib/keyring/fileRules";

/** The compiler and its architecture-specific flags, keyed by `process.arch`. */
const TARGETS = {
  x64: { compiler: "gcc", own: ["-fcf-protection=none"] },
  arm64: { compiler: "aarch64-linux-gnu-gcc", own: [] },
} as const;

/** The contents of a library's JSON file. */
interface CompiledLibrary {
  /** SHA-256 of the source. */
  readonly source: string;
  /** The gcc version. Another version may produce different bytes. */
  readonly gcc: string;
  /** The compiled libraries, in base64. */
  readonly libraries: Readonly<Record<keyof typeof TARGETS, string>>;
}

/**
 * Compiles a library into `directory`. It links to no library, because it must load into any mysqld.
 * @throws with gcc's error output.
 */
export async function compileLibrary(
  library: string,
  root: string,
  directory: string,
  architecture: keyof typeof TARGETS = "x64",
): Promise<Buffer> {
  const { compiler, own } = TARGETS[architecture];
  const file = join(directory, `${basename(library)}.so`);
  mkdirSync(directory, { recursive: true });
  const bare = ["-nostdlib", "-ffreestanding", "-fno-stack-protector", "-fno-asynchronous-unwind-tables"];
  const strict = ["-O2", "-Wall", "-Wextra", "-Werror", "-s"];
  const small = ["-Wl,-z,noexecstack,-z,noseparate-code,-z,norelro,--build-id=none", "-fno-ident"];
  const output = ["-shared", "-fPIC", "-o", file];
  await runHostCommand(compiler, [
    ...strict,
    ...bare,
    ...own,
    ...small,
    ...output,
    join(root, `${library}.c`),
  ]);
  return readFileSync(file);
}

export const readGccVersion = async (): Promise<string> =>
  (await runHostCommand("gcc", ["-dumpfullversion"])).trim();

export const hashLibrarySource = (library: string): string =>
  createHash("sha256")
    .update(readFileSync(join(ROOT, `${library}.c`)))
    .digest("hex");

async function storeLibrary(library: string): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "holder-"));
  const compileToBase64 = async (architecture: keyof typeof TARGETS): Promise<string> =>
    (await compileLibrary(library, ROOT, directory, architecture)).toString("base64");
  const compiled: CompiledLibrary = {
    source: hashLibrarySource(library),
    gcc: await readGccVersion(),
    libraries: { x64: await compileToBase64("x64"), arm64: await compileToBase64("arm64") },
  };
  rmSync(directory, { recursive: true });
  writeFileSync(join(ROOT, `${library}.json`), `${JSON.stringify(compiled, undefined, 2)}\n`);
}

if (require.main === module) void Promise.all([HOLDER_LIBRARY, FILE_RULES_LIBRARY].map(storeLibrary));
