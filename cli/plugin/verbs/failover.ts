import { ACT, carryOut } from "../acts/act";
import { clusterWith } from "../acts/instances";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { verb } from "../frame/verb";

export const failover = verb({
  name: "failover",
  help: "Fail over manually when no primary is elected",
  words: [{ name: "INSTANCE" }],
  switches: {
    "accept-data-loss": {
      type: "boolean",
      help: "Proceed even if commits that exist only on unreachable members are lost.",
    },
    ...TIMING,
    ...ACT,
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
    const [to = ""] = call.words;
    const cluster = await clusterWith(call, [to]);
    const { "accept-data-loss": acceptDataLoss } = call.switches;
    const how = { to, ...(acceptDataLoss && { acceptDataLoss }) };
    const details = { type: "failover", failover: how, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
