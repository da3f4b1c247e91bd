import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { verb } from "../frame/verb";

export const switchover = verb({
  name: "switchover",
  help: "Make another instance the primary without losing commits",
  words: [{ name: "CLUSTER", optional: true }],
  switches: {
    to: {
      type: "string",
      value: "INSTANCE",
      help: "Instance to promote. Defaults to the most up-to-date replica.",
    },
    ...TIMING,
    ...ACT,
  },
  examples: `
# Switch over to the most up-to-date replica
kubectl porpoise switchover shop
# Make shop-2 the primary
kubectl porpoise switchover shop --to=shop-2`,
  async run(call) {
    const cluster = await clusterNamed(call, call.words[0]);
    const { to } = call.switches;
    const details = {
      type: "switchover",
      ...(to !== undefined && { switchover: { to } }),
      ...readTiming(call.switches),
    } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
