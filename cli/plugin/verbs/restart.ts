import { ACT, carryOut } from "../acts/act";
import { clusterWith } from "../acts/instances";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed, clustersOf } from "../frame/clusters";
import { verb, type Call } from "../frame/verb";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";

const SWITCHES = {
  force: {
    type: "boolean",
    help: "Proceed even if other instances are not ready, as long as quorum is kept.",
  },
  ...TIMING,
  ...ACT,
} as const;

export const restart = verb({
  name: "restart",
  help: "Perform a rolling restart of a cluster or selected instances",
  words: [
    { name: "CLUSTER", optional: true },
    { name: "INSTANCE", optional: true, many: true },
  ],
  switches: SWITCHES,
  description: ["Instances restart one at a time. The primary restarts last, after a switchover."],
  examples: `
# Restart all instances of the cluster shop
kubectl porpoise restart shop
# Restart two instances
kubectl porpoise restart shop-1 shop-2
# Schedule a restart for the next maintenance window
kubectl porpoise restart shop --at=window --no-wait`,
  async run(call) {
    const { cluster, instances } = await meant(call);
    const { force } = call.switches;
    const some = instances.length > 0 && { restart: { instances } };
    const details = { type: "restart", ...some, force, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});

/** Treats the first argument as a cluster if one has that name, and otherwise as an instance. */
async function meant(
  call: Call<typeof SWITCHES>,
): Promise<{ readonly cluster: MySQLCluster; readonly instances: readonly string[] }> {
  const [first, ...others] = call.words;
  if (first === undefined) return { cluster: await clusterNamed(call, undefined), instances: [] };
  const isCluster = (await clustersOf(call)).some(({ metadata }) => metadata.name === first);
  if (isCluster) return { cluster: await clusterNamed(call, first), instances: others };
  return { cluster: await clusterWith(call, call.words), instances: call.words };
}
