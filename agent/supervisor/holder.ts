/**
 * Installs the library that mysqld preloads (holder.c), so that its connections close as soon as it dies and the
 * agent can share its port.
 */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import compiled from "./holder.json";

const LIBRARIES: Readonly<Record<string, string>> = compiled.libraries;

/**
 * Returns the library's path, or undefined if there is none for this architecture. The file is replaced
 * atomically, because an earlier mysqld may have it open.
 */
export function installMemoryHolderLibrary(
  directory: string,
  architecture: string = process.arch,
): string | undefined {
  const library = LIBRARIES[architecture];
  if (library === undefined) return undefined;
  const file = join(directory, "holder.so");
  writeFileSync(`${file}.new`, Buffer.from(library, "base64"), { mode: 0o755 });
  renameSync(`${file}.new`, file);
  return file;
}
