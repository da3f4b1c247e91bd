import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { verb } from "../frame/verb";

export const verify = verb({
  name: "verify",
  help: "Compare the data of all instances, while clients write",
  words: [{ name: "CLUSTER", optional: true }],
  switches: {
    database: { type: "string", value: "NAME", multiple: true, help: "only this one; may be repeated" },
    ...TIMING,
    ...ACT,
  },
  more: `
kubectl porpoise verify shop --timeout=12h
kubectl porpoise verify shop --database=orders`,
  async run(call) {
    const cluster = await clusterNamed(call, call.words[0]);
    const { database } = call.switches;
    const some = database.length > 0 && { verify: { databases: [...database] } };
    const details = { type: "verify", ...some, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
