import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { verb } from "../frame/verb";

export const upgrade = verb({
  name: "upgrade",
  help: "Go to another version of MySQL, and back if the first instance does not start with it",
  words: [{ name: "CLUSTER" }, { name: "VERSION" }],
  switches: {
    check: { type: "boolean", help: "only list what that version no longer has and the cluster uses" },
    image: {
      type: "string",
      value: "IMAGE",
      help: "of that version, for a cluster with an image of its own",
    },
    ...TIMING,
    ...ACT,
  },
  more: `
kubectl porpoise upgrade shop 9.7 --check
kubectl porpoise upgrade shop 9.7.5 --image=registry.example.com/mysql:9.7.5`,
  async run(call) {
    const [name, version = ""] = call.words;
    const { check, image } = call.switches;
    const cluster = await clusterNamed(call, name);
    const how = { version, ...(image !== undefined && { image }), ...(check && { checkOnly: true }) };
    const details = { type: "upgrade", upgrade: how, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});
