import { ACT, carryOut } from "../acts/act";
import { clusterWith } from "../acts/instances";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { verb } from "../frame/verb";

export const rebuild = verb({
  name: "rebuild",
  help: "Give an instance an empty volume, and the data anew",
  words: [{ name: "INSTANCE" }],
  switches: {
    from: {
      type: "string",
      value: "SOURCE",
      choices: ["clone", "backup"],
      help: "another instance, or the last backup; clone if absent",
    },
    "accept-loss": { type: "boolean", help: "also if nobody else has all of its data" },
    force: { type: "boolean", help: "also while others do not serve, as long as a majority remains" },
    ...TIMING,
    ...ACT,
  },
  more: `
kubectl porpoise rebuild shop-2
kubectl porpoise rebuild shop-2 --from=backup --timeout=12h    spares the others a large copy`,
  async run(call) {
    const instances = [...call.words];
    const cluster = await clusterWith(call, instances);
    const { from, force, "accept-loss": acceptLoss } = call.switches;
    const how = { ...(from === "backup" && { from }), ...(acceptLoss && { acceptLoss }) } as const;
    const details = {
      type: "rebuild",
      rebuild: { instances, ...how },
      force,
      ...readTiming(call.switches),
    } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
