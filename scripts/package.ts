/** Builds the contents of the npm package: the manifest, the chart, and one bundle for both commands. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build as bundle } from "esbuild";
import { pageDefinition } from "../cli/console/bundle";
import { loginsAlone } from "../cli/plugin/loginsAlone";
import { PARTS_FILE, slimmed } from "../cli/porpoise/packaged";
import { build, builtParts } from "./build";
import { CHECKOUT } from "./lib/directories";
import { fail } from "./fail";
import { licences } from "./licences";

const FOLDER = join(CHECKOUT, "dist", "cli");

/** The console page, which is embedded in the cli/main.ts bundle as a string. */
const PAGE = "cli/console/page/main.tsx";

/** The entry points of the bundles in the manifest. */
const IN_PODS = ["pepr.ts", "agent/main.ts", "agent/supervisor/main.ts", "backup/main.ts"];

async function prepare(): Promise<void> {
  // The package must not depend on the environment in which it is built.
  for (const name of Object.keys(process.env)) if (name.startsWith("PORPOISE_")) delete process.env[name];
  process.env["PORPOISE_IMAGE"] = "";
  build();
  rmSync(FOLDER, { recursive: true, force: true });
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(join(FOLDER, PARTS_FILE), JSON.stringify(slimmed(builtParts())));
  await bundle({
    absWorkingDir: CHECKOUT,
    entryPoints: ["cli/main.ts"],
    bundle: true,
    define: await pageDefinition(),
    platform: "node",
    target: "node20",
    format: "cjs",
    minify: true,
    keepNames: true,
    outfile: join(FOLDER, "program.js"),
    legalComments: "none",
    logLevel: "warning",
    plugins: [loginsAlone],
  });
  writeFileSync(join(FOLDER, "licences.txt"), await licences(CHECKOUT, ["cli/main.ts", PAGE, ...IN_PODS]));
}

prepare().catch(fail);
