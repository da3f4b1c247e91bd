import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { verb } from "../frame/verb";

export const start = verb({
  name: "start",
  help: "Start a stopped cluster",
  words: [{ name: "CLUSTER", optional: true }],
  switches: { ...TIMING, ...ACT },
  examples: `
# Start the cluster shop
kubectl porpoise start shop`,
  async run(call) {
    const cluster = await clusterNamed(call, call.words[0]);
    const details = { type: "start", ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
