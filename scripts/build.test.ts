import { join } from "node:path";
import { build } from "esbuild";
import { expect, test } from "vitest";
import { listModuleSourceFiles } from "./lib/sourceFiles";
import { CHECKOUT_ROOT } from "./lib/directories";

test("the source list that triggers a rebuild covers every file that the module imports", async () => {
  const { metafile } = await build({
    absWorkingDir: CHECKOUT_ROOT,
    entryPoints: ["pepr.ts"],
    outfile: "module.js",
    bundle: true,
    packages: "external",
    platform: "node",
    write: false,
    metafile: true,
  });
  const known = new Set(listModuleSourceFiles());
  const inputs = Object.keys(metafile.inputs);
  expect(inputs.length).toBeGreaterThan(100);
  expect(inputs.filter((file) => !known.has(join(CHECKOUT_ROOT, file)))).toEqual([]);
});
