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
    defaultText: "app",
    help: "MySQL account to log in as.",
  },
  replica: { type: "boolean", help: "Connect to a replica instead of the primary." },
  instance: { type: "string", value: "INSTANCE", help: "Connect to this instance, for example shop-2." },
} as const satisfies Switches;

export const sql = verb({
  name: "sql",
  help: "Open a mysql client in the cluster",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  rest: "MYSQL_ARGS...",
  description: [
    "Arguments after -- are passed to mysql. With -o, the command prints the selected pod instead of connecting.",
    "Unless --account is given, --as=root and --as=app select the MySQL account. Any other --as value impersonates a Kubernetes user.",
  ],
  examples: `
# Connect to the primary of shop with the application account
kubectl porpoise sql shop
# Connect as root
kubectl porpoise sql shop --as root
# Run a query on a replica
kubectl porpoise sql shop --replica -- -e 'SELECT count(*) FROM orders'
# Run a script
kubectl porpoise sql shop < changes.sql`,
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
