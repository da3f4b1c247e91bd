import { lookUpCompletionNames, parsePartialGlobalFlags } from "../completion/lookup";
import {
  COMPLETE_COMMAND_NAME,
  KUBECTL_COMPLETION_EXECUTABLE,
  COMPLETION_SCRIPTS,
  COMPLETION_SHELLS,
  type CompletionShell,
} from "../completion/scripts";
import { computeCompletions } from "../completion/candidates";
import { defineCommand } from "../framework/command";

export const completionCommand = defineCommand({
  name: "completion",
  help: "Generate a shell completion script",
  words: [{ name: "SHELL", choices: COMPLETION_SHELLS }],
  switches: {},
  description: [
    `The script enables Tab completion for kubectl-porpoise. To complete "kubectl porpoise", kubectl's own completion runs ${KUBECTL_COMPLETION_EXECUTABLE}, which must be on your PATH.`,
  ],
  examples: `
# Enable completion in the current bash session
source <(kubectl porpoise completion bash)
# Enable completion in the current fish session
kubectl porpoise completion fish | source`,
  async run({ words: [shell], output, world }) {
    if (output.format === undefined) world.out.write(COMPLETION_SCRIPTS[shell as CompletionShell]);
    else output.show({ shell, script: COMPLETION_SCRIPTS[shell as CompletionShell] }, () => []);
  },
});

/** The Cobra directives that tell kubectl whether to complete file names. */
const [FILES, NO_FILES] = [":0", ":4"];

export const completionCandidatesCommand = defineCommand({
  name: COMPLETE_COMMAND_NAME,
  help: "Print completion candidates for a partial command line",
  switches: {},
  rest: "ARGS...",
  hidden: true,
  async run(call) {
    const line = call.rest;
    const { words, ask } = computeCompletions(line, call.world.verbs);
    const common = parsePartialGlobalFlags(line);
    const connect = () => call.world.connect(common, () => undefined);
    // Pressing Tab must never print an error.
    const names =
      ask === undefined ? [] : await lookUpCompletionNames({ ...call, common, connect }, ask).catch(() => []);
    const last = line.at(-1) ?? "";
    const all = [...words, ...names.map((name) => [name] as const)].filter(([word]) => word.startsWith(last));
    call.output.printLines([
      ...all.map(([word, help]) => (help === undefined ? word : `${word}\t${help}`)),
      ask === "FILE" ? FILES : NO_FILES,
    ]);
  },
});
