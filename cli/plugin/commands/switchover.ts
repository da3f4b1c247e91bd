import { ACTION_FLAGS, createResourceAndWait } from "../actions/runAction";
import {
  buildOperationAction,
  buildOperationResource,
  readTimingFlags,
  OPERATION_TIMING_FLAGS,
} from "../actions/operations";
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
    ...OPERATION_TIMING_FLAGS,
    ...ACTION_FLAGS,
  },
  examples: `
# Switch over to the most up-to-date replica
kubectl porpoise switchover shop
# Make shop-2 the primary
kubectl porpoise switchover shop --to=shop-2`,
  async run(call) {
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const { to } = call.flags;
    const details = {
      type: "switchover",
      ...(to !== undefined && { switchover: { to } }),
      ...readTimingFlags(call.flags),
    } as const;
    return createResourceAndWait(
      call,
      buildOperationAction(buildOperationResource(cluster, details, call.host.nowMs())),
    );
  },
});
