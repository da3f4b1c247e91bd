import { ACT, carryOut } from "../acts/act";
import { clusterWith } from "../acts/instances";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { verb } from "../frame/verb";

export const failover = verb({
  name: "failover",
  help: "Get a primary where the members elect none",
  words: [{ name: "INSTANCE" }],
  switches: {
    "accept-data-loss": { type: "boolean", help: "give up commits that only missing members hold" },
    ...TIMING,
    ...ACT,
  },
  more: `
kubectl porpoise failover shop-1                       says what may be lost, and does nothing if that is anything
kubectl porpoise failover shop-1 --accept-data-loss
"recover" asks all members, and proposes the best one.`,
  async run(call) {
    const [to = ""] = call.words;
    const cluster = await clusterWith(call, [to]);
    const { "accept-data-loss": acceptDataLoss } = call.switches;
    const how = { to, ...(acceptDataLoss && { acceptDataLoss }) };
    const details = { type: "failover", failover: how, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
