import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { verb } from "../frame/verb";

export const stop = verb({
  name: "stop",
  help: "Take a cluster's pods away; volumes, Secrets and Services stay",
  words: [{ name: "CLUSTER" }],
  switches: { ...TIMING, ...ACT },
  async run(call) {
    const cluster = await clusterNamed(call, call.words[0]);
    const details = { type: "stop", ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
