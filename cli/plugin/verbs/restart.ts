import { ACT, carryOut } from "../acts/act";
import { clusterWith } from "../acts/instances";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed, clustersOf } from "../frame/clusters";
import { verb, type Call } from "../frame/verb";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";

const SWITCHES = {
  force: { type: "boolean", help: "also while others do not serve, as long as a majority remains" },
  ...TIMING,
  ...ACT,
} as const;

export const restart = verb({
  name: "restart",
  help: "Restart a cluster or some of its instances, one by one",
  words: [
    { name: "CLUSTER", optional: true },
    { name: "INSTANCE", optional: true, many: true },
  ],
  switches: SWITCHES,
  more: `
kubectl porpoise restart shop             all pods, the primary's last, after a switchover
kubectl porpoise restart shop-1 shop-2    these alone`,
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
