import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { verb } from "../frame/verb";

export const verify = verb({
  name: "verify",
  help: "Check that all instances have the same data",
  words: [{ name: "CLUSTER", optional: true }],
  switches: {
    database: { type: "string", value: "NAME", multiple: true, help: "Compare only this database." },
    ...TIMING,
    ...ACT,
  },
  description: ["Applications can keep writing during the comparison."],
  examples: `
# Compare all databases of the cluster shop, allowing up to 12 hours
kubectl porpoise verify shop --timeout=12h
# Compare one database
kubectl porpoise verify shop --database=orders`,
  async run(call) {
    const cluster = await clusterNamed(call, call.words[0]);
    const { database } = call.switches;
    const some = database.length > 0 && { verify: { databases: [...database] } };
    const details = { type: "verify", ...some, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
