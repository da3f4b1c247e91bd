/** Installs the npm package from a file and from a git URL, and checks its contents and commands. */
import { readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { listFilesRecursively } from "../../scripts/lib/listFiles";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { installNpmPackage, packCheckout, type InstalledPackage } from "../kit/npmPackage";

const LIMIT_MS = 3_600_000;
/** The package has about 3 MB. The limit catches files that were included by mistake. */
const MAX_PACKAGE_BYTES = 3_500_000;

/** The package must have no dependencies and provide only its own commands, not Pepr's. */
async function expectCompletePackage({ folder, runCommand }: InstalledPackage): Promise<void> {
  const modules = join(folder, "node_modules");
  expect(readdirSync(modules).filter((name) => !name.startsWith("."))).toEqual(["porpoise"]);
  expect(readdirSync(join(modules, ".bin")).sort()).toEqual([
    "kubectl-porpoise",
    "kubectl_complete-porpoise",
    "porpoise",
  ]);
  const files = listFilesRecursively(join(modules, "porpoise"));
  expect(files.filter((file) => /\.tsx?$|\/test/.test(file.slice(modules.length)))).toEqual([]);
  expect(readFileSync(join(modules, "porpoise/dist/cli/licences.txt"), "utf8")).toContain("js-yaml");
  expect(await runCommand("npx porpoise version --client")).toMatch(/^\d+\.\d+\.\d+\n$/);
  expect(await runCommand("npx kubectl-porpoise help")).toContain("switchover");
  // The shipped manifest is exactly what the install command applies.
  await runCommand("npx porpoise install --dry-run | cmp - node_modules/porpoise/dist/porpoise.yaml");
  expect(await runCommand("npx porpoise install --dry-run --namespaces=retail")).toContain(
    "namespace: retail",
  );
}

describe("npm install in an empty folder", () => {
  test("installs a working package from the npm pack tarball", { timeout: LIMIT_MS }, async () => {
    const file = await packCheckout();
    expect(statSync(file).size).toBeLessThan(MAX_PACKAGE_BYTES);
    const installed = await installNpmPackage(file);
    await expectCompletePackage(installed);
    for (const folder of [dirname(file), installed.folder]) rmSync(folder, { recursive: true });
  });

  test("builds and installs a working package from a git URL", { timeout: LIMIT_MS }, async () => {
    const installed = await installNpmPackage(`git+file://${CHECKOUT_ROOT}`);
    await expectCompletePackage(installed);
    rmSync(installed.folder, { recursive: true });
  });
});
