/** Installs prebuilt programs from conda-forge with micromamba. */
import { existsSync, renameSync, rmSync } from "node:fs";
import { delimiter, join } from "node:path";
import { getBuildCacheDir } from "../scripts/lib/directories";
import { runHostCommand } from "../scripts/lib/run";

export const hasMicromamba = (): boolean =>
  (process.env["PATH"] ?? "").split(delimiter).some((directory) => existsSync(join(directory, "micromamba")));

/**
 * Installs `packages` (`name=version`), without their dependencies, into `prefix`. The directory appears only
 * when the installation is complete.
 */
export async function installCondaPackages(prefix: string, packages: readonly string[]): Promise<void> {
  const staging = `${prefix}.tmp`;
  rmSync(staging, { recursive: true, force: true });
  const channel = ["--override-channels", "--channel", "conda-forge"];
  const location = ["--root-prefix", join(getBuildCacheDir(), "conda"), "--prefix", staging];
  await runHostCommand("micromamba", ["create", "--yes", "--no-deps", ...location, ...channel, ...packages], {
    timeoutMs: 900_000,
  });
  renameSync(staging, prefix);
}
