import { ACT, carryOut } from "../acts/act";
import { clusterWith } from "../acts/instances";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { verb } from "../frame/verb";

const INSTANCES = [{ name: "INSTANCE", many: true }] as const;

export const fence = verb({
  name: "fence",
  help: "Switch mysqld off on some instances; their pods keep running",
  words: INSTANCES,
  switches: {
    force: { type: "boolean", help: "also if no majority remains and writes stop" },
    ...TIMING,
    ...ACT,
  },
  more: `
kubectl porpoise fence shop-2
kubectl exec -it shop-2-0 -c mysql -- sh     its files are in /data/mysql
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
  help: "Start mysqld again where it was fenced",
  words: INSTANCES,
  switches: { ...TIMING, ...ACT },
  async run(call) {
    const instances = [...call.words];
    const cluster = await clusterWith(call, instances);
    const details = { type: "unfence", unfence: { instances }, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
