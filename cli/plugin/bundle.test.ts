/** Checks the size and contents of the plugin's bundle. */
import { build } from "esbuild";
import { expect, test } from "vitest";
import { pageDefinition } from "../console/bundle";
import { loginsAlone } from "./loginsAlone";

const MOST_BYTES = 2_000_000;

test("the plugin bundle is one file under 2 MB and excludes the controller, the agent and Pepr", async () => {
  const { outputFiles, metafile } = await build({
    entryPoints: ["cli/plugin/main.ts"],
    bundle: true,
    minify: true,
    write: false,
    metafile: true,
    platform: "node",
    target: "node20",
    logLevel: "error",
    plugins: [loginsAlone],
    define: await pageDefinition(),
  });
  expect(outputFiles.map(({ contents }) => contents.length < MOST_BYTES)).toEqual([true]);
  const foreign =
    /(^|\/)(capabilities|agent|agentClient|webhooks|backup|testkit)\/|node_modules\/(pepr|kubernetes-fluent-client|mysql2|express|esbuild|tr46)\//;
  expect(Object.keys(metafile.inputs).filter((path) => foreign.test(path))).toEqual([]);
});
