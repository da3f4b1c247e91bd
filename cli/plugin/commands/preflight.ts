import { randomBytes } from "node:crypto";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { toObjectRef } from "../../../lib/kube/objects";
import { printKubeContextOnce } from "../actions/confirm";
import { formatKubectlDelete } from "../actions/names";
import { SHORT_WAIT_LIMIT_MS, waitForCompletion } from "../actions/waitForCompletion";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand, type CommandInvocation } from "../framework/command";
import { CLI_EXIT_CODES, CliError, createUsageError, toCliError } from "../framework/errors";
import { buildCheckCluster, getCheckProgress, readMigrationManifest } from "../preflight/checkCluster";
import { formatMigrationReport, readMigrationReport } from "../preflight/report";

const FLAGS = {
  filename: {
    type: "string",
    short: "f",
    valueName: "FILE",
    help: "Manifest of the MySQLCluster to check, or - for standard input.",
  },
  "wait-timeout": {
    type: "string",
    valueName: "DURATION",
    defaultText: "30m",
    help: "Abandon the check after this long.",
  },
} as const;

type PreflightCall = CommandInvocation<typeof FLAGS>;

export const preflightCommand = defineCommand({
  name: "preflight",
  help: "Check whether an external database can be migrated",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
  description: [
    "With -f, a temporary cluster without instances or volumes checks the source that the manifest names. It creates the source's schema on the target MySQL version, without any rows, and reports all problems with their fixes. The source is not changed.",
    "With the name of a cluster, the command prints the report of that cluster's own check. The exit code is 1 if the report lists a problem.",
  ],
  examples: `
# Check the source before creating the cluster
kubectl porpoise preflight -f shop.yaml
# Show why the migration of the cluster shop has not started
kubectl porpoise preflight shop`,
  async run(call) {
    const { filename } = call.flags;
    const [name] = call.args;
    if ((filename === undefined) === (name === undefined))
      throw createUsageError("specify either a manifest with -f or the name of a cluster");
    return filename === undefined
      ? printReport(call, await resolveClusterArgument(call, name))
      : checkManifest(call, readMigrationManifest(filename));
  },
});

async function checkManifest(call: PreflightCall, manifest: MySQLCluster): Promise<number> {
  const { api, namespace: current } = await call.connect();
  const { namespace = current } = manifest.metadata;
  if (namespace !== (call.globalFlags.namespace ?? namespace))
    throw createUsageError(`the manifest's namespace is ${namespace}, but -n specifies ${current}`);
  const cluster = buildCheckCluster(manifest, { namespace, suffix: randomBytes(3).toString("hex") });
  await printKubeContextOnce(call);
  if (!(await api.create(cluster)))
    throw new CliError(`MySQLCluster ${cluster.metadata.name} already exists; try again`);
  try {
    const ended = await waitForCompletion(call, cluster, {
      getProgress: getCheckProgress,
      timeoutMs: SHORT_WAIT_LIMIT_MS,
    });
    return ended ? await printReport(call, ended.finalObject ?? cluster) : CLI_EXIT_CODES.interrupted;
  } finally {
    await api
      .delete(toObjectRef(cluster))
      .then(() => call.output.printNotice(`Deleted the temporary cluster ${cluster.metadata.name}.`))
      .catch((error: unknown) =>
        call.output.printNotice(
          `${toCliError(error).message}. To remove the temporary cluster, run: ${formatKubectlDelete(cluster.kind, cluster.metadata)}`,
        ),
      );
  }
}

async function printReport(call: PreflightCall, cluster: MySQLCluster): Promise<number> {
  const report = await readMigrationReport((await call.connect()).api, cluster);
  if (!report)
    throw new CliError(
      cluster.status?.bootstrapError ??
        `MySQLCluster ${cluster.metadata.name} has no preflight report; a report exists from the end of the check until the data has been copied`,
    );
  call.output.show(report, () => formatMigrationReport(report, cluster.spec));
  return report.problems.length === 0 ? CLI_EXIT_CODES.done : CLI_EXIT_CODES.failed;
}
