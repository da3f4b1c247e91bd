import { namesOf, switchesIn } from "../completion/ask";
import { ASK, FOR_KUBECTL, SCRIPTS, SHELLS, type Shell } from "../completion/scripts";
import { completionOf } from "../completion/words";
import { verb } from "../frame/verb";

export const completion = verb({
  name: "completion",
  help: "Generate a shell completion script",
  words: [{ name: "SHELL", choices: SHELLS }],
  switches: {},
  description: [
    `The script enables Tab completion for kubectl-porpoise. To complete "kubectl porpoise", kubectl's own completion runs ${FOR_KUBECTL}, which must be on your PATH.`,
  ],
  examples: `
# Enable completion in the current bash session
source <(kubectl porpoise completion bash)
# Enable completion in the current fish session
kubectl porpoise completion fish | source`,
  async run({ words: [shell], output, world }) {
    if (output.format === undefined) world.out.write(SCRIPTS[shell as Shell]);
    else output.show({ shell, script: SCRIPTS[shell as Shell] }, () => []);
  },
});

/** The Cobra directive that tells kubectl not to complete file names. */
const NO_FILES = ":4";

export const complete = verb({
  name: ASK,
  help: "Print completion candidates for a partial command line",
  switches: {},
  rest: "ARGS...",
  hidden: true,
  async run(call) {
    const line = call.rest;
    const { words, ask } = completionOf(line, call.world.verbs);
    const common = switchesIn(line);
    const connect = () => call.world.connect(common, () => undefined);
    // Pressing Tab must never print an error.
    const names = ask === undefined ? [] : await namesOf({ ...call, common, connect }, ask).catch(() => []);
    const last = line.at(-1) ?? "";
    const all = [...words, ...names.map((name) => [name] as const)].filter(([word]) => word.startsWith(last));
    call.output.lines([
      ...all.map(([word, help]) => (help === undefined ? word : `${word}\t${help}`)),
      NO_FILES,
    ]);
  },
});
