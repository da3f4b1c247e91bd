import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { verb } from "../frame/verb";

export const stop = verb({
  name: "stop",
  help: "Stop a cluster, keeping its volumes, Secrets and Services",
  words: [{ name: "CLUSTER" }],
  switches: { ...TIMING, ...ACT },
  examples: `
# Stop all pods of the cluster shop
kubectl porpoise stop shop`,
  async run(call) {
    const cluster = await clusterNamed(call, call.words[0]);
    const details = { type: "stop", ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
