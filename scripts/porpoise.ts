/**
 * The `porpoise` command in a checkout, which installs the local build. The npm package uses
 * cli/porpoise/main.ts instead.
 */
import { runPorpoise } from "../cli/porpoise/run";
import { version } from "../package.json";
import { builtManifests } from "./build";

/** @returns the exit code */
export const porpoise = (...line: readonly string[]): Promise<number> =>
  runPorpoise(line, { version, manifestsFor: builtManifests });

// npm's link starts this file through bin/porpoise.cjs.
if (require.main === module || require.main?.filename.endsWith("porpoise.cjs")) {
  void porpoise(...process.argv.slice(2)).then((code) => {
    process.exitCode = code;
  });
}
