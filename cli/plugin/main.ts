/**
 * Entry point of `kubectl porpoise`. kubectl runs it as kubectl-porpoise, or as kubectl_complete-porpoise for
 * shell completion.
 */
import { basename } from "node:path";
import { COMPLETE_COMMAND_NAME, KUBECTL_COMPLETION_EXECUTABLE } from "./completion/scripts";
import { KUBECTL_PLUGIN_PROGRAM } from "./framework/program";
import { runCommandLine } from "./framework/run";
import { createCliHost } from "./framework/host";
import { PLUGIN_COMMANDS } from "./commands";

// Users cannot act on deprecation warnings from third-party libraries.
process.noDeprecation = true;

const [, program = "", ...args] = process.argv;
const line = basename(program).startsWith(KUBECTL_COMPLETION_EXECUTABLE)
  ? [COMPLETE_COMMAND_NAME, "--", ...args]
  : args;

void runCommandLine(line, createCliHost(KUBECTL_PLUGIN_PROGRAM, PLUGIN_COMMANDS)).then((code) => {
  process.exitCode = code;
});
