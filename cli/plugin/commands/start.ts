import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand } from "../framework/command";

export const startClusterCommand = defineCommand({
  name: "start",
  help: "Start a stopped cluster",
  args: [{ name: "CLUSTER", optional: true }],
  flags: OPERATION_FLAGS,
  examples: `
# Start the cluster shop
kubectl porpoise start shop`,
  async run(call) {
    const cluster = await resolveClusterArgument(call, call.args[0]);
    return runOperation(call, cluster, { type: "start" });
  },
});
