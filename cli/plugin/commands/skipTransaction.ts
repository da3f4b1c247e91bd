import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand } from "../framework/command";

export const skipTransactionCommand = defineCommand({
  name: "skip",
  help: "Skip or replace the transaction that has stopped a migration",
  args: [{ name: "CLUSTER" }, { name: "GTID" }],
  flags: {
    "replace-with": {
      type: "string",
      valueName: "SQL",
      multiple: true,
      help: "Run this statement instead of the transaction.",
    },
    ...OPERATION_FLAGS,
  },
  description: ["The cluster's Stalled condition shows the GTID and the error."],
  examples: `
# Skip a transaction
kubectl porpoise skip shop 3e11fa47-71ca-11e1-9e33-c80aa9429562:23
# Run another statement in its place
kubectl porpoise skip shop 3e11fa47-71ca-11e1-9e33-c80aa9429562:23 --replace-with='DROP TABLE a.b'`,
  async run(call) {
    const [name, gtid = ""] = call.args;
    const cluster = await resolveClusterArgument(call, name);
    const { "replace-with": replaceWith } = call.flags;
    const skip = { gtid, ...(replaceWith.length > 0 && { replaceWith }) };
    return runOperation(call, cluster, { type: "skip", skip });
  },
});
