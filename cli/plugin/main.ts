/**
 * Entry point of `kubectl porpoise`. kubectl runs it as kubectl-porpoise, or as kubectl_complete-porpoise for
 * shell completion.
 */
import { basename } from "node:path";
import { ASK, FOR_KUBECTL } from "./completion/scripts";
import { PLUGIN } from "./frame/program";
import { run } from "./frame/run";
import { worldOf } from "./frame/world";
import { VERBS } from "./verbs";

// Users cannot act on deprecation warnings from third-party libraries.
process.noDeprecation = true;

const [, program = "", ...words] = process.argv;
const line = basename(program).startsWith(FOR_KUBECTL) ? [ASK, "--", ...words] : words;

void run(line, worldOf(PLUGIN, VERBS)).then((code) => {
  process.exitCode = code;
});
