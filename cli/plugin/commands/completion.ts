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
  args: [{ name: "SHELL", choices: COMPLETION_SHELLS }],
  flags: {},
  description: [
    `The script enables Tab completion for kubectl-porpoise. To complete "kubectl porpoise", kubectl's own completion runs ${KUBECTL_COMPLETION_EXECUTABLE}, which must be on your PATH.`,
  ],
  examples: `
# Enable completion in the current bash session
source <(kubectl porpoise completion bash)
# Enable completion in the current fish session
kubectl porpoise completion fish | source`,
  async run({ args: [shell], output, host }) {
    if (output.format === undefined) host.out.write(COMPLETION_SCRIPTS[shell as CompletionShell]);
    else output.show({ shell, script: COMPLETION_SCRIPTS[shell as CompletionShell] }, () => []);
  },
});

/** The Cobra directives that tell kubectl whether to complete file names. */
const [FILES, NO_FILES] = [":0", ":4"];

export const completionCandidatesCommand = defineCommand({
  name: COMPLETE_COMMAND_NAME,
  help: "Print completion candidates for a partial command line",
  flags: {},
  trailingArgsName: "ARGS...",
  hidden: true,
  async run(call) {
    const line = call.trailingArgs;
    const { suggestions, lookup } = computeCompletions(line, call.host.commands);
    const globalFlags = parsePartialGlobalFlags(line);
    const connect = () => call.host.connect(globalFlags, () => undefined);
    // Pressing Tab must never print an error.
    const names =
      lookup === undefined
        ? []
        : await lookUpCompletionNames({ ...call, globalFlags, connect }, lookup).catch(() => []);
    const last = line.at(-1) ?? "";
    const all = [...suggestions, ...names.map((name) => [name] as const)].filter(([word]) =>
      word.startsWith(last),
    );
    call.output.printLines([
      ...all.map(([word, help]) => (help === undefined ? word : `${word}\t${help}`)),
      lookup === "FILE" ? FILES : NO_FILES,
    ]);
  },
});
