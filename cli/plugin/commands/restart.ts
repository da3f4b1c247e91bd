import { findClusterByInstances } from "../actions/instances";
import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { resolveClusterArgument, listClustersInScope } from "../framework/clusters";
import { defineCommand, type CommandInvocation } from "../framework/command";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";

const FLAGS = {
  force: {
    type: "boolean",
    help: "Proceed even if other instances are not ready, as long as quorum is kept.",
  },
  ...OPERATION_FLAGS,
} as const;

export const restartCommand = defineCommand({
  name: "restart",
  help: "Perform a rolling restart of a cluster or selected instances",
  args: [
    { name: "CLUSTER", optional: true },
    { name: "INSTANCE", optional: true, repeatable: true },
  ],
  flags: FLAGS,
  description: ["Instances restart one at a time. The primary restarts last, after a switchover."],
  examples: `
# Restart all instances of the cluster shop
kubectl porpoise restart shop
# Restart two instances
kubectl porpoise restart shop-1 shop-2
# Schedule a restart for the next maintenance window
kubectl porpoise restart shop --at=window --no-wait`,
  async run(call) {
    const { cluster, instances } = await resolveRestartTargets(call);
    const { force } = call.flags;
    const some = instances.length > 0 && { restart: { instances } };
    return runOperation(call, cluster, { type: "restart", ...some, force });
  },
});

/** Treats the first argument as a cluster if one has that name, and otherwise as an instance. */
async function resolveRestartTargets(
  call: CommandInvocation<typeof FLAGS>,
): Promise<{ readonly cluster: MySQLCluster; readonly instances: readonly string[] }> {
  const [first, ...others] = call.args;
  if (first === undefined) return { cluster: await resolveClusterArgument(call, undefined), instances: [] };
  const isCluster = (await listClustersInScope(call)).some(({ metadata }) => metadata.name === first);
  if (isCluster) return { cluster: await resolveClusterArgument(call, first), instances: others };
  return { cluster: await findClusterByInstances(call, call.args), instances: call.args };
}
