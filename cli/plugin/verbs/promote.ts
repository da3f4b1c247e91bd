import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { verb } from "../frame/verb";

export const promote = verb({
  name: "promote",
  help: "Let a cluster with replicaOf take the writes",
  words: [{ name: "CLUSTER", optional: true }],
  switches: {
    forced: { type: "boolean", help: "the cluster that it follows is lost" },
    "accept-data-loss": { type: "boolean", help: "with --forced: give up commits that have not arrived" },
    check: { type: "boolean", help: "of a server outside: say whether it could be done, and do nothing" },
    ...TIMING,
    ...ACT,
  },
  more: `
kubectl porpoise promote shop                                  the two change places; nothing is lost
kubectl porpoise promote shop --forced                         says what may be lost, and does nothing
kubectl porpoise promote shop --forced --accept-data-loss`,
  async run(call) {
    const cluster = await clusterNamed(call, call.words[0]);
    const { forced, check, "accept-data-loss": acceptDataLoss } = call.switches;
    const how = {
      mode: forced ? "forced" : "planned",
      ...(acceptDataLoss && { acceptDataLoss }),
      ...(check && { checkOnly: true }),
    } as const;
    const details = { type: "promote", promote: how, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
