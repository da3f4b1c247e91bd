import { namesOf, switchesIn } from "../completion/ask";
import { ASK, FOR_KUBECTL, SCRIPTS, SHELLS, type Shell } from "../completion/scripts";
import { completionOf } from "../completion/words";
import { verb } from "../frame/verb";

export const completion = verb({
  name: "completion",
  help: "Print what a shell reads to complete words with the tabulator key",
  words: [{ name: "SHELL", choices: SHELLS }],
  switches: {},
  more: `
source <(kubectl porpoise completion bash)     completes kubectl-porpoise
For kubectl porpoise, kubectl's own completion asks ${FOR_KUBECTL}, which has to be on the PATH.`,
  async run({ words: [shell], output, world }) {
    if (output.format === undefined) world.out.write(SCRIPTS[shell as Shell]);
    else output.show({ shell, script: SCRIPTS[shell as Shell] }, () => []);
  },
});

/** The Cobra directive that tells kubectl not to complete file names. */
const NO_FILES = ":4";

export const complete = verb({
  name: ASK,
  help: "Say what could follow",
  switches: {},
  rest: "the words so far",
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
