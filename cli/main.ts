/**
 * Entry point of the npm package. Runs the kubectl plugin or `porpoise`, depending on the executable's name.
 */
import { basename } from "node:path";

const name = basename(process.argv[1] ?? "");
void (name.startsWith("kubectl") ? import("./plugin/main") : import("./porpoise/main"));
