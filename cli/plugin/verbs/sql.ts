import { clusterNamed } from "../frame/clusters";
import { connectionFlags, runKubectl } from "../frame/kubectl";
import type { CommonSwitches, Switches } from "../frame/switches";
import { verb, type Call } from "../frame/verb";
import { ACCOUNTS, clientCommand, sessionOf, type Account } from "../sql/session";

const isAccount = (name: string | undefined): name is Account =>
  (ACCOUNTS as readonly (string | undefined)[]).includes(name);

const SWITCHES = {
  account: {
    type: "string",
    short: "u",
    value: "ACCOUNT",
    choices: ACCOUNTS,
    help: "whose login; app if absent",
  },
  replica: { type: "boolean", help: "on a replica instead of the primary" },
  instance: { type: "string", value: "INSTANCE", help: "on this one, as shop-2" },
} as const satisfies Switches;

export const sql = verb({
  name: "sql",
  help: "Open a mysql client in the cluster",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  rest: "words for mysql, as -e 'SELECT 1'",
  more: `
kubectl porpoise sql shop                          as the application, on the primary
kubectl porpoise sql shop --as root                as MySQL's root
kubectl porpoise sql shop --replica -- -e 'SELECT count(*) FROM orders'
kubectl porpoise sql shop < changes.sql

--as root and --as app mean MySQL's account, unless --account names that: any other --as is Kubernetes' user.
With -o it prints the pod that it would use, and connects to nobody.`,
  async run(call) {
    const { account, common } = whoIs(call);
    // Connect with the adjusted flags, so that a MySQL account in --as is not impersonated in Kubernetes.
    const connection = await call.world.connect(common, (text) => call.output.note(text));
    const connected = { ...call, common, connect: async () => connection };
    const cluster = await clusterNamed(connected, call.words[0]);
    const { replica, instance } = call.switches;
    const session = sessionOf(cluster, { account, replica, instance });
    const { namespace } = cluster.metadata;
    if (call.output.format !== undefined) {
      const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: session.pod, namespace } };
      return call.output.show(pod, () => [`${session.pod}   ${session.instance}   ${session.role}`]);
    }
    const terminal =
      call.world.inputIsTerminal && call.world.out.isTerminal ? ["--stdin", "--tty"] : ["--stdin"];
    const exec = ["exec", ...(await connectionFlags(connected)), `--namespace=${namespace}`, ...terminal];
    return runKubectl(call.world, [
      ...[...exec, session.pod, "--container=mysql", "--"],
      ...clientCommand(session, call.rest),
    ]);
  },
});

function whoIs({ switches, common }: Call<typeof SWITCHES>): {
  readonly account: Account;
  readonly common: CommonSwitches;
} {
  if (isAccount(switches.account)) return { account: switches.account, common };
  return isAccount(common.as)
    ? { account: common.as, common: { ...common, as: undefined } }
    : { account: "app", common };
}
