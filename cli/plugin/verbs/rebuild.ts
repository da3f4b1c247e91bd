import { ACT, carryOut } from "../acts/act";
import { clusterWith } from "../acts/instances";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { verb } from "../frame/verb";

export const rebuild = verb({
  name: "rebuild",
  help: "Delete an instance's volume and restore its data onto a new one",
  words: [{ name: "INSTANCE" }],
  switches: {
    from: {
      type: "string",
      value: "SOURCE",
      choices: ["clone", "backup"],
      defaultText: "clone",
      help: "Whether to clone another instance or restore the latest backup.",
    },
    "accept-loss": {
      type: "boolean",
      help: "Proceed even if the instance has data that no other member has.",
    },
    force: {
      type: "boolean",
      help: "Proceed even if other instances are not ready, as long as quorum is kept.",
    },
    ...TIMING,
    ...ACT,
  },
  examples: `
# Rebuild shop-2 by cloning another instance
kubectl porpoise rebuild shop-2
# Rebuild it from the latest backup, to avoid load on the other instances
kubectl porpoise rebuild shop-2 --from=backup --timeout=12h`,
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
