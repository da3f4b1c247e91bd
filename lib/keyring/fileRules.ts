/** Installs the library that an encrypted cluster's mysqld preloads (fileRules.c). */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import compiled from "./fileRules.json";

const LIBRARIES: Readonly<Record<string, string>> = compiled.libraries;

/** Returns the environment that loads it. The server must encrypt its binary log, or have none. */
export function installFileRules(directory: string): Readonly<Record<string, string>> {
  const library = LIBRARIES[process.arch];
  if (library === undefined) return {};
  const file = join(directory, "fileRules.so");
  rmSync(file, { force: true }); // An earlier mysqld may still have it mapped.
  writeFileSync(file, Buffer.from(library, "base64"), { mode: 0o755 });
  return { LD_PRELOAD: file };
}
