import { findClusterByInstances } from "../actions/instances";
import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { defineCommand } from "../framework/command";

const INSTANCES = [{ name: "INSTANCE", repeatable: true }] as const;

export const fenceCommand = defineCommand({
  name: "fence",
  help: "Stop mysqld on instances while keeping their pods running",
  args: INSTANCES,
  flags: {
    force: { type: "boolean", help: "Proceed even if the cluster loses quorum and stops accepting writes." },
    ...OPERATION_FLAGS,
  },
  examples: `
# Stop mysqld on shop-2
kubectl porpoise fence shop-2
# Inspect its data files in /data/mysql
kubectl exec -it shop-2-0 -c mysql -- sh
# Start mysqld again
kubectl porpoise unfence shop-2`,
  async run(call) {
    const instances = [...call.args];
    const cluster = await findClusterByInstances(call, instances);
    const { force } = call.flags;
    return runOperation(call, cluster, { type: "fence", fence: { instances }, force });
  },
});

export const unfenceCommand = defineCommand({
  name: "unfence",
  help: "Start mysqld on fenced instances",
  args: INSTANCES,
  flags: OPERATION_FLAGS,
  examples: `
# Return shop-2 to service
kubectl porpoise unfence shop-2`,
  async run(call) {
    const instances = [...call.args];
    const cluster = await findClusterByInstances(call, instances);
    return runOperation(call, cluster, { type: "unfence", unfence: { instances } });
  },
});
