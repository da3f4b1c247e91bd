import { ACT, carryOut } from "../acts/act";
import { clusterWith } from "../acts/instances";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { verb } from "../frame/verb";

const INSTANCES = [{ name: "INSTANCE", many: true }] as const;

export const fence = verb({
  name: "fence",
  help: "Stop mysqld on instances while keeping their pods running",
  words: INSTANCES,
  switches: {
    force: { type: "boolean", help: "Proceed even if the cluster loses quorum and stops accepting writes." },
    ...TIMING,
    ...ACT,
  },
  examples: `
# Stop mysqld on shop-2
kubectl porpoise fence shop-2
# Inspect its data files in /data/mysql
kubectl exec -it shop-2-0 -c mysql -- sh
# Start mysqld again
kubectl porpoise unfence shop-2`,
  async run(call) {
    const instances = [...call.words];
    const cluster = await clusterWith(call, instances);
    const { force } = call.switches;
    const details = { type: "fence", fence: { instances }, force, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});

export const unfence = verb({
  name: "unfence",
  help: "Start mysqld on fenced instances",
  words: INSTANCES,
  switches: { ...TIMING, ...ACT },
  examples: `
# Return shop-2 to service
kubectl porpoise unfence shop-2`,
  async run(call) {
    const instances = [...call.words];
    const cluster = await clusterWith(call, instances);
    const details = { type: "unfence", unfence: { instances }, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
