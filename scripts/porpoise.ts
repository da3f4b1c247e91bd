/**
 * The `porpoise` command in a checkout, which installs the local build. The npm package uses
 * cli/porpoise/main.ts instead.
 */
import { runInstallerCli } from "../cli/porpoise/run";
import { version } from "../package.json";
import { loadBuiltManifests } from "./build";

/** @returns the exit code */
export const runPorpoiseFromCheckout = (...args: readonly string[]): Promise<number> =>
  runInstallerCli(args, { version, buildManifests: loadBuiltManifests });

// npm's link starts this file through bin/porpoise.cjs.
if (require.main === module || require.main?.filename.endsWith("porpoise.cjs")) {
  void runPorpoiseFromCheckout(...process.argv.slice(2)).then((code) => {
    process.exitCode = code;
  });
}
