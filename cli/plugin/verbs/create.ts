import { names } from "../../../api/kinds/names";
import { ACT, carryOut } from "../acts/act";
import { clusterProgress } from "../acts/clusters";
import { YES } from "../acts/confirm";
import { deletion } from "../acts/names";
import { clusterOf, QUESTIONS, type Answers, type Question } from "../create/cluster";
import { readTime } from "../frame/commandLine";
import { EXIT } from "../frame/failure";
import { verb, type Call } from "../frame/verb";

const SWITCHES = {
  instances: { type: "string", value: "NUMBER", help: "each has all data; 3 survive the loss of one" },
  storage: { type: "string", value: "SIZE", help: "volume of each instance, as 200Gi" },
  "storage-class": { type: "string", value: "NAME", help: "of the volumes; the cluster's default if absent" },
  memory: { type: "string", value: "SIZE", help: "memory of each instance, as 16Gi" },
  cpu: { type: "string", value: "NUMBER", help: "processors that are set aside for each, as 4 or 500m" },
  database: { type: "string", value: "NAME", help: "the first database; app if absent" },
  timeout: {
    type: "string",
    value: "TIME",
    help: "how long to wait until it takes writes; no limit if absent",
  },
  ...YES,
  ...ACT,
} as const;

type CreateCall = Call<typeof SWITCHES>;

export const create = verb({
  name: "create",
  help: "Make a cluster: asks a few questions, or prints its YAML",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  more: `
kubectl porpoise create                                  asks for all it needs
kubectl porpoise create shop --yes                       with the defaults
kubectl porpoise create shop --memory=16Gi --storage=200Gi --dry-run > shop.yaml

Without a terminal, with --yes and with --dry-run nothing is asked: what no switch says is as by default.`,
  async run(call) {
    // Report a missing kubeconfig before the user has answered all the prompts.
    const where = await namespaceOf(call);
    const answers = await answersOf(call);
    if (!answers) return EXIT.interrupted;
    const { timeout, "storage-class": storageClass } = call.switches;
    const limitMs = timeout === undefined ? undefined : readTime("timeout", timeout);
    const object = clusterOf(answers, where, storageClass);
    const { name, namespace } = object.metadata;
    return carryOut(call, {
      ...{ object, progressOf: clusterProgress, limitMs, cancel: deletion(object.kind, object.metadata) },
      next: () => [
        `Applications: ${names.service(name)}.${namespace}.svc:3306, with the login in Secret ${names.appSecret(name)}`,
        `You: kubectl porpoise sql ${name} -n ${namespace}`,
      ],
    });
  },
});

/** Returns undefined if the user aborts. */
async function answersOf(call: CreateCall): Promise<Answers | undefined> {
  const { switches, world } = call;
  const isAsked = world.inputIsTerminal && !switches.yes && !switches["dry-run"];
  const given: Partial<Answers> = { ...switches, name: call.words[0] };
  const answers: Partial<Record<Question, string>> = {};
  for (const question of Object.keys(QUESTIONS) as Question[]) {
    const { asks, standard } = QUESTIONS[question];
    const said = given[question] ?? (isAsked ? await world.ask(`${asks} [${standard}]: `) : "");
    if (said === undefined) return undefined;
    answers[question] = said.trim() || standard;
  }
  return answers as Answers;
}

/** A dry run must work without a kubeconfig. */
async function namespaceOf(call: CreateCall): Promise<string> {
  if (call.common.namespace !== undefined) return call.common.namespace;
  if (!call.switches["dry-run"]) return (await call.connect()).namespace;
  return call.connect().then(
    ({ namespace }) => namespace,
    () => "default",
  );
}
