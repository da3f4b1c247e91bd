import { join } from "node:path";
import { build } from "esbuild";
import { expect, test } from "vitest";
import { moduleSources } from "./lib/sourceFiles";
import { CHECKOUT } from "./lib/directories";

test("the source list that triggers a rebuild covers every file that the module imports", async () => {
  const { metafile } = await build({
    absWorkingDir: CHECKOUT,
    entryPoints: ["pepr.ts"],
    outfile: "module.js",
    bundle: true,
    packages: "external",
    platform: "node",
    write: false,
    metafile: true,
  });
  const known = new Set(moduleSources());
  const inputs = Object.keys(metafile.inputs);
  expect(inputs.length).toBeGreaterThan(100);
  expect(inputs.filter((file) => !known.has(join(CHECKOUT, file)))).toEqual([]);
});
