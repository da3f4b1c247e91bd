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
  words: [{ name: "CLUSTER", optional: true }],
  switches: { ...OPERATION_TIMING_FLAGS, ...ACTION_FLAGS },
  examples: `
# Start the cluster shop
kubectl porpoise start shop`,
  async run(call) {
    const cluster = await resolveClusterArgument(call, call.words[0]);
    const details = { type: "start", ...readTimingFlags(call.switches) } as const;
    return createResourceAndWait(
      call,
      buildOperationAction(buildOperationResource(cluster, details, call.world.nowMs())),
    );
  },
});
