/** Searches files for plain text that should have been encrypted. */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";

export async function findFilesContainingText(folder: string, text: string): Promise<string[]> {
  const found: string[] = [];
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    if (!entry.isFile()) continue;
    // mysqld may delete a file during the search.
    const content = await readFile(file).catch(() => Buffer.alloc(0));
    if (content.includes(text)) found.push(file.slice(folder.length + 1));
  }
  return found;
}
