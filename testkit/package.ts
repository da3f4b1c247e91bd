/** The package as somebody has it who has no checkout. */
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CHECKOUT } from "../scripts/lib/directories";
import { run } from "../sandbox/run";

/** Of an idle machine a minute; for a git address npm installs all packages of a checkout first. */
const BUILD_MS = 1_800_000;
/** What this machine has is not asked for again. */
const QUIET = ["--prefer-offline", "--no-audit", "--no-fund"];

/** Packs this checkout. @returns the file */
export async function packCheckout(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "porpoise-package-"));
  const printed = await run("npm", ["pack", "--json", "--pack-destination", folder], {
    cwd: CHECKOUT,
    timeoutMs: BUILD_MS,
  });
  const [, filename = ""] = /"filename":\s*"([^"]+)"/.exec(printed) ?? [];
  return join(folder, filename);
}

export interface InstalledPackage {
  readonly folder: string;
  /** Types a command there, as `npx porpoise version`. @returns what it printed */
  readonly type: (
    line: string,
    env?: Readonly<Record<string, string>>,
    timeoutMs?: number,
  ) => Promise<string>;
}

/** `npm i SPEC` in an empty folder. */
export async function installPackage(spec: string): Promise<InstalledPackage> {
  const folder = mkdtempSync(join(tmpdir(), "porpoise-user-"));
  mkdirSync(folder, { recursive: true });
  // Without it npm takes a folder above for the one that is meant.
  writeFileSync(join(folder, "package.json"), "{}");
  await run("npm", ["install", ...QUIET, spec], { cwd: folder, timeoutMs: BUILD_MS });
  const type: InstalledPackage["type"] = (line, env = {}, timeoutMs = 120_000) =>
    run("bash", ["--norc", "-euo", "pipefail", "-c", line], {
      cwd: folder,
      env: { HOME: folder, KUBECONFIG: join(folder, "none"), ...env },
      timeoutMs,
    });
  return { folder, type };
}
