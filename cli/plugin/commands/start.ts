import { ACTION_FLAGS, createResourceAndWait } from "../actions/runAction";
import {
  buildOperationAction,
  buildOperationResource,
  readTimingFlags,
  OPERATION_TIMING_FLAGS,
} from "../actions/operations";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand } from "../framework/command";

export const startClusterCommand = defineCommand({
  name: "start",
  help: "Start a stopped cluster",
  args: [{ name: "CLUSTER", optional: true }],
  flags: { ...OPERATION_TIMING_FLAGS, ...ACTION_FLAGS },
  examples: `
# Start the cluster shop
kubectl porpoise start shop`,
  async run(call) {
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const details = { type: "start", ...readTimingFlags(call.flags) } as const;
    return createResourceAndWait(
      call,
      buildOperationAction(buildOperationResource(cluster, details, call.host.nowMs())),
    );
  },
});
