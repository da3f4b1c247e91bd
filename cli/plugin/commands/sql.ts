import { resolveClusterArgument } from "../framework/clusters";
import { buildKubectlConnectionFlags, runKubectl } from "../framework/kubectl";
import type { FlagDefinitions } from "../framework/flags";
import { defineCommand } from "../framework/command";
import { ACCOUNT_FLAG, connectWithAccount } from "../sql/account";
import { buildMysqlClientCommand, selectSqlSessionTarget } from "../sql/session";

const FLAGS = {
  ...ACCOUNT_FLAG,
  replica: { type: "boolean", help: "Connect to a replica instead of the primary." },
  instance: { type: "string", valueName: "INSTANCE", help: "Connect to this instance, for example shop-2." },
} as const satisfies FlagDefinitions;

export const sqlCommand = defineCommand({
  name: "sql",
  help: "Open a mysql client in the cluster",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
  trailingArgsName: "MYSQL_ARGS...",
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
    const { account, connectedCall } = await connectWithAccount(call);
    const cluster = await resolveClusterArgument(connectedCall, call.args[0]);
    const { replica, instance } = call.flags;
    const session = selectSqlSessionTarget(cluster, { account, replica, instance });
    const { namespace } = cluster.metadata;
    if (call.output.format !== undefined) {
      const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: session.pod, namespace } };
      return call.output.show(pod, () => [`${session.pod}   ${session.instance}   ${session.role}`]);
    }
    const terminal =
      call.host.inputIsTerminal && call.host.out.isTerminal ? ["--stdin", "--tty"] : ["--stdin"];
    const flags = await buildKubectlConnectionFlags(connectedCall);
    const exec = ["exec", ...flags, `--namespace=${namespace}`, ...terminal];
    return runKubectl(call.host, [
      ...[...exec, session.pod, "--container=mysql", "--"],
      ...buildMysqlClientCommand(session, call.trailingArgs),
    ]);
  },
});
