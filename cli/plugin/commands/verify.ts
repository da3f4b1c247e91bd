import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand } from "../framework/command";

export const verifyCommand = defineCommand({
  name: "verify",
  help: "Check that all instances have the same data",
  args: [{ name: "CLUSTER", optional: true }],
  flags: {
    database: { type: "string", valueName: "NAME", multiple: true, help: "Compare only this database." },
    ...OPERATION_FLAGS,
  },
  description: ["Applications can keep writing during the comparison."],
  examples: `
# Compare all databases of the cluster shop, allowing up to 12 hours
kubectl porpoise verify shop --timeout=12h
# Compare one database
kubectl porpoise verify shop --database=orders`,
  async run(call) {
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const { database } = call.flags;
    const some = database.length > 0 && { verify: { databases: [...database] } };
    return runOperation(call, cluster, { type: "verify", ...some });
  },
});
