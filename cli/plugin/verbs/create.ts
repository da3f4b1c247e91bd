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
  instances: {
    type: "string",
    value: "NUMBER",
    defaultText: QUESTIONS.instances.defaultValue,
    help: "Number of MySQL instances. Three tolerate the loss of one.",
  },
  storage: {
    type: "string",
    value: "SIZE",
    defaultText: QUESTIONS.storage.defaultValue,
    help: "Volume size per instance.",
  },
  "storage-class": {
    type: "string",
    value: "NAME",
    help: "StorageClass of the volumes. If omitted, the default StorageClass is used.",
  },
  memory: {
    type: "string",
    value: "SIZE",
    defaultText: QUESTIONS.memory.defaultValue,
    help: "Memory per instance.",
  },
  cpu: {
    type: "string",
    value: "NUMBER",
    defaultText: QUESTIONS.cpu.defaultValue,
    help: "CPU request per instance.",
  },
  database: {
    type: "string",
    value: "NAME",
    defaultText: QUESTIONS.database.defaultValue,
    help: "Name of the initial database.",
  },
  timeout: {
    type: "string",
    value: "DURATION",
    help: "How long to wait for the cluster to accept writes. By default there is no limit.",
  },
  yes: { ...YES.yes, help: "Do not prompt. Omitted flags use their defaults." },
  ...ACT,
} as const;

type CreateCall = Call<typeof SWITCHES>;

export const create = verb({
  name: "create",
  help: "Create a MySQL cluster",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  description: [
    "Prompts for the settings that are not on the command line. With --yes, with --dry-run or without a terminal, omitted flags use their defaults.",
  ],
  examples: `
# Create a cluster interactively
kubectl porpoise create
# Create the cluster shop with the default settings
kubectl porpoise create shop --yes
# Write a manifest without creating the cluster
kubectl porpoise create shop --memory=16Gi --storage=200Gi --dry-run > shop.yaml`,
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
      object,
      progressOf: clusterProgress,
      limitMs,
      cancel: deletion(object.kind, object.metadata),
      next: () => [
        `Applications connect to ${names.service(name)}.${namespace}.svc:3306 with the credentials in Secret ${names.appSecret(name)}`,
        `To open a MySQL client, run: kubectl porpoise sql ${name} -n ${namespace}`,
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
    const { label, defaultValue } = QUESTIONS[question];
    const said = given[question] ?? (isAsked ? await world.ask(`${label} [${defaultValue}]: `) : "");
    if (said === undefined) return undefined;
    answers[question] = said.trim() || defaultValue;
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
