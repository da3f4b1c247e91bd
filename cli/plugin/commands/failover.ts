import { findClusterByInstances } from "../actions/instances";
import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { defineCommand } from "../framework/command";

export const failoverCommand = defineCommand({
  name: "failover",
  help: "Fail over manually when no primary is elected",
  args: [{ name: "INSTANCE" }],
  flags: {
    "accept-data-loss": {
      type: "boolean",
      help: "Proceed even if commits that exist only on other members are lost.",
    },
    ...OPERATION_FLAGS,
  },
  description: [
    'If commits could be lost, the command reports this and changes nothing unless you pass --accept-data-loss. To find the most up-to-date member after quorum loss, use "kubectl porpoise recover".',
  ],
  examples: `
# Fail over only if no commits can be lost
kubectl porpoise failover shop-1
# Make shop-1 the primary even if commits are lost
kubectl porpoise failover shop-1 --accept-data-loss`,
  async run(call) {
    const [to = ""] = call.args;
    const cluster = await findClusterByInstances(call, [to]);
    const { "accept-data-loss": acceptDataLoss } = call.flags;
    const options = { to, ...(acceptDataLoss && { acceptDataLoss }) };
    return runOperation(call, cluster, { type: "failover", failover: options });
  },
});
