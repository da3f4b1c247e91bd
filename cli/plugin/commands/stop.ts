import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand } from "../framework/command";

export const stopClusterCommand = defineCommand({
  name: "stop",
  help: "Stop a cluster, keeping its volumes, Secrets and Services",
  args: [{ name: "CLUSTER" }],
  flags: OPERATION_FLAGS,
  examples: `
# Stop all pods of the cluster shop
kubectl porpoise stop shop`,
  async run(call) {
    const cluster = await resolveClusterArgument(call, call.args[0]);
    return runOperation(call, cluster, { type: "stop" });
  },
});
