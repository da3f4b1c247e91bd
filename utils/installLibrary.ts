import { renameSync, writeFileSync } from "node:fs";

/**
 * Writes a library that scripts/images/holder.ts has compiled. Returns `file`, or undefined if there is no library
 * for this architecture. The file is replaced atomically, because an earlier mysqld may have it open.
 */
export function installLibrary(
  file: string,
  libraries: Readonly<Record<string, string>>,
): string | undefined {
  const library = libraries[process.arch];
  if (library === undefined) return undefined;
  writeFileSync(`${file}.new`, Buffer.from(library, "base64"), { mode: 0o755 });
  renameSync(`${file}.new`, file);
  return file;
}
