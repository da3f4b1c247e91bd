import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";

/** Extracts a commit into `folder` and links the current node_modules into it. */
export function extractCommit(commit: string, folder: string): void {
  const archive = execFileSync("git", ["archive", commit], { cwd: CHECKOUT_ROOT, maxBuffer: 1 << 30 });
  mkdirSync(folder, { recursive: true });
  execFileSync("tar", ["x", "-C", folder], { input: archive });
  symlinkSync(join(CHECKOUT_ROOT, "node_modules"), join(folder, "node_modules"));
}

/** Extracts a release into out/ unless it is already there, and returns its directory. */
export function extractRelease(commit: string): string {
  const folder = join(CHECKOUT_ROOT, "out/released", commit);
  if (!existsSync(folder)) extractCommit(commit, folder);
  return folder;
}
