/** Packs and installs the npm package, as a user without a checkout would have it. */
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { runHostCommand } from "../../scripts/lib/run";

/** A build takes a minute on an idle machine. For a Git URL, npm first installs all dependencies. */
const BUILD_TIMEOUT_MS = 1_800_000;
/** Avoids registry requests for packages that are already cached. */
const NPM_INSTALL_FLAGS = ["--prefer-offline", "--no-audit", "--no-fund"];

/** Runs `npm pack` on this checkout and returns the path of the tarball. */
export async function packCheckout(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "porpoise-package-"));
  const printed = await runHostCommand("npm", ["pack", "--json", "--pack-destination", folder], {
    cwd: CHECKOUT_ROOT,
    timeoutMs: BUILD_TIMEOUT_MS,
  });
  const [, filename = ""] = /"filename":\s*"([^"]+)"/.exec(printed) ?? [];
  return join(folder, filename);
}

export interface InstalledPackage {
  readonly folder: string;
  /** Runs a shell command, such as `npx porpoise version`, in the folder and returns its output. */
  readonly runCommand: (
    line: string,
    env?: Readonly<Record<string, string>>,
    timeoutMs?: number,
  ) => Promise<string>;
}

/** Runs `npm install <spec>` in an empty folder. */
export async function installNpmPackage(spec: string): Promise<InstalledPackage> {
  const folder = mkdtempSync(join(tmpdir(), "porpoise-user-"));
  mkdirSync(folder, { recursive: true });
  // Without a package.json, npm might install into a parent folder.
  writeFileSync(join(folder, "package.json"), "{}");
  await runHostCommand("npm", ["install", ...NPM_INSTALL_FLAGS, spec], {
    cwd: folder,
    timeoutMs: BUILD_TIMEOUT_MS,
  });
  const runCommand: InstalledPackage["runCommand"] = (line, env = {}, timeoutMs = 120_000) =>
    runHostCommand("bash", ["--norc", "-euo", "pipefail", "-c", line], {
      cwd: folder,
      env: { HOME: folder, KUBECONFIG: join(folder, "none"), ...env },
      timeoutMs,
    });
  return { folder, runCommand };
}
