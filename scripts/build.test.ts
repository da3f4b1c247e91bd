import { join } from "node:path";
import { build } from "esbuild";
import { expect, test } from "vitest";
import { moduleSources, ROOT } from "./build";

test("the source list that triggers a rebuild covers every file that the module imports", async () => {
  const { metafile } = await build({
    ...{ absWorkingDir: ROOT, entryPoints: ["pepr.ts"], outfile: "module.js" },
    ...{ bundle: true, packages: "external", platform: "node", write: false, metafile: true },
  });
  const known = new Set(moduleSources());
  const inputs = Object.keys(metafile.inputs);
  expect(inputs.length).toBeGreaterThan(100);
  expect(inputs.filter((file) => !known.has(join(ROOT, file)))).toEqual([]);
});
