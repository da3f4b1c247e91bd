import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runHostCommand } from "../lib/run";

/**
 * Compiles holder.c for each architecture and stores the results in holder.json for the supervisor, so that
 * building Porpoise needs no compiler or cross-compiler. Run this script after changing holder.c (`apt-get
 * install gcc gcc-aarch64-linux-gnu`).
 */

const ROOT = join(__dirname, "../..");
const SOURCE_FILE = "agent/supervisor/holder.c";
const OUTPUT_FILE = "agent/supervisor/holder.json";

/** The compiler and its architecture-specific flags, keyed by `process.arch`. */
const TARGETS = {
  x64: { compiler: "gcc", own: ["-fcf-protection=none"] },
  arm64: { compiler: "aarch64-linux-gnu-gcc", own: [] },
} as const;

/** The contents of agent/supervisor/holder.json. */
export interface CompiledHolderLibrary {
  /** SHA-256 of holder.c. */
  readonly source: string;
  /** The gcc version. Another version may produce different bytes. */
  readonly gcc: string;
  /** The compiled libraries, in base64. */
  readonly libraries: Readonly<Record<keyof typeof TARGETS, string>>;
}

/**
 * Compiles `holder.so` into `directory`. It links to no library, because it must load into any mysqld.
 * @throws with gcc's error output.
 */
export async function compileHolderLibrary(
  root: string,
  directory: string,
  architecture: keyof typeof TARGETS = "x64",
): Promise<Buffer> {
  const { compiler, own } = TARGETS[architecture];
  const file = join(directory, "holder.so");
  mkdirSync(directory, { recursive: true });
  const bare = ["-nostdlib", "-ffreestanding", "-fno-stack-protector", "-fno-asynchronous-unwind-tables"];
  const strict = ["-O2", "-Wall", "-Wextra", "-Werror", "-s"];
  const small = ["-Wl,-z,noexecstack,-z,noseparate-code,-z,norelro,--build-id=none", "-fno-ident"];
  const output = ["-shared", "-fPIC", "-o", file];
  await runHostCommand(compiler, [...strict, ...bare, ...own, ...small, ...output, join(root, SOURCE_FILE)]);
  return readFileSync(file);
}

export const readGccVersion = async (): Promise<string> =>
  (await runHostCommand("gcc", ["-dumpfullversion"])).trim();

export const hashHolderSource = (): string =>
  createHash("sha256")
    .update(readFileSync(join(ROOT, SOURCE_FILE)))
    .digest("hex");

async function main(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "holder-"));
  const compileToBase64 = async (architecture: keyof typeof TARGETS): Promise<string> =>
    (await compileHolderLibrary(ROOT, directory, architecture)).toString("base64");
  const compiled: CompiledHolderLibrary = {
    source: hashHolderSource(),
    gcc: await readGccVersion(),
    libraries: { x64: await compileToBase64("x64"), arm64: await compileToBase64("arm64") },
  };
  rmSync(directory, { recursive: true });
  writeFileSync(join(ROOT, OUTPUT_FILE), `${JSON.stringify(compiled, undefined, 2)}\n`);
}

if (require.main === module) void main();
