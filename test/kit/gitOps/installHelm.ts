/** Provides both major versions of Helm. Helm 4 uses server-side apply and kstatus, and Helm 3 uses neither. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { buildGoTestTool } from "../../../sandbox/binaries";
import { hasMicromamba, installCondaPackages } from "../../../sandbox/conda";
import { getBuildCacheDir } from "../../../scripts/lib/directories";
import { UserFacingError } from "../../../scripts/lib/run";
import { withFileLock } from "../../../scripts/lib/fileLock";

/** Helm 3 has the same version in sandbox/go/helm. */
const VERSIONS = { 3: "3.19.0", 4: "4.2.0" } as const;

/** Returns the path of conda-forge's binary. Without micromamba, it compiles Helm 3, which takes minutes. */
export async function installHelm(major: keyof typeof VERSIONS): Promise<string> {
  const prefix = join(getBuildCacheDir(), "bin", `helm-${VERSIONS[major]}`);
  if (!existsSync(prefix) && !hasMicromamba()) {
    if (major === 3) return buildGoTestTool("helm");
    throw new UserFacingError("Helm 4 is downloaded from conda-forge, which needs micromamba on the PATH.");
  }
  await withFileLock(join(getBuildCacheDir(), "conda.lock"), async () => {
    if (!existsSync(prefix)) await installCondaPackages(prefix, [`kubernetes-helm=${VERSIONS[major]}`]);
  });
  return join(prefix, "bin", "helm");
}
