import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/** Lists every file at or below a path, sorted by name. The list is empty if the path does not exist. */
export function listFilesRecursively(path: string): string[] {
  if (!existsSync(path)) return [];
  if (statSync(path).isFile()) return [path];
  return readdirSync(path)
    .sort()
    .flatMap((name) => listFilesRecursively(join(path, name)));
}
