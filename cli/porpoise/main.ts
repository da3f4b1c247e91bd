/** Entry point of the packaged `porpoise` command. */
import { packagedProduct } from "./packaged";
import { runPorpoise } from "./run";

// Users cannot act on deprecation warnings from third-party libraries.
process.noDeprecation = true;

void runPorpoise(process.argv.slice(2), packagedProduct(__dirname)).then((code) => {
  process.exitCode = code;
});
