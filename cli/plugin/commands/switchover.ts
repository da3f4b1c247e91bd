import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand } from "../framework/command";

export const switchoverCommand = defineCommand({
  name: "switchover",
  help: "Make another instance the primary without losing commits",
  args: [{ name: "CLUSTER", optional: true }],
  flags: {
    to: {
      type: "string",
      valueName: "INSTANCE",
      help: "Instance to promote. Defaults to the most up-to-date replica.",
    },
    ...OPERATION_FLAGS,
  },
  examples: `
# Switch over to the most up-to-date replica
kubectl porpoise switchover shop
# Make shop-2 the primary
kubectl porpoise switchover shop --to=shop-2`,
  async run(call) {
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const { to } = call.flags;
    return runOperation(call, cluster, {
      type: "switchover",
      ...(to !== undefined && { switchover: { to } }),
    });
  },
});
