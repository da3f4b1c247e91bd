import { loadPackagedRelease } from "./packaged";
import { runInstallerCli } from "./run";

// Users cannot act on deprecation warnings from third-party libraries.
process.noDeprecation = true;

void runInstallerCli(process.argv.slice(2), loadPackagedRelease(__dirname)).then((code) => {
  process.exitCode = code;
});
